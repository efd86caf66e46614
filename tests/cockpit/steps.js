// SPDX-License-Identifier: GPL-2.0-or-later
// steps.js - what the user does, in this order.  The cluster's own tools confirm each effect.

import assert from "node:assert/strict";
import { DESKTOP, SLOW } from "./visitor.js";

/** @import { Lab } from "./lab.js" */
/** @import { Visitor } from "./visitor.js" */
/** @typedef {{ url: string, user: string, password: string }} Login */
/** @typedef {(user: Visitor, lab: Lab, login: Login) => Promise<void>} Step */

const ALL_WELL = "All 2 running VMs would survive the loss of any one host";
const SHOWN_WITHIN_MS = 3000;
const WAIT = "crm_resource --wait";
const FOLLOWER = "^remusctl list --overview --follow";

/** @param {Lab} lab @param {string} vm @returns {Promise<{ node: string, peer: string, state: string }>} */
async function status(lab, vm) {
  return JSON.parse(await lab.run("remusctl", "status", vm, "--cluster", "--json"));
}

/**
 * How long after the start of `fault` the page first showed each text in the element of that name.
 * The page takes the time itself, so that the test's own delays do not count.
 * @param {Visitor} user @param {[string, string][]} wanted @param {() => Promise<unknown>} fault
 */
async function delaysMs(user, wanted, fault) {
  const watch = await user.root.evaluateHandle((html, pairs) => ({
    times: Promise.all(pairs.map(([name, text]) => new Promise((resolve, reject) => {
      const isShown = () => new RegExp(text).test(html.querySelector(`[aria-label="${name}"]`)?.textContent ?? "");
      if (isShown()) throw new Error(`${name} shows ${text} before the fault`);
      new MutationObserver(() => isShown() && resolve(Date.now()))
        .observe(html, { subtree: true, childList: true, characterData: true });
      setTimeout(() => reject(new Error(`${name} does not show ${text}`)), 60000);
    }))),
  }), wanted);
  const began = Date.now();
  await fault();
  return (await watch.evaluate(({ times }) => times)).map(at => Number(at) - began);
}

/** @param {number[]} delays */
function assertPrompt(delays) {
  console.log(`    shown after ${delays.join(" and ")} ms`);
  assert.ok(Math.max(...delays) <= SHOWN_WITHIN_MS * SLOW, `shown after ${delays} ms`);
}

/** @type {Step} */
async function withoutAdministrativeAccess(user, _, login) {
  const { page } = user;
  assert.equal(new URL(login.url).hostname, "127.0.0.1");
  await page.goto(login.url);
  await page.locator("#login-user-input").fill(login.user);
  await page.locator("#login-password-input").fill(login.password);
  await page.locator("#login-button").click();
  await user.seesVerdict("Administrative access is needed");
  assert.equal(await user.frame.getByRole("button").count(), 0);
  await user.shot("no-access");
  await page.getByRole("button", { name: "Limited access" }).click();
  await page.getByRole("dialog").locator("input[type=password]").fill(login.password);
  await page.getByRole("button", { name: "Authenticate" }).click();
}

/** @type {Step} */
async function overview(user, lab) {
  await user.seesVerdict("vm1 would survive the loss of any one host");
  const { node, peer } = await status(lab, "vm1");
  await user.chip(node, "vm1", "guest").waitFor();
  await user.chip(peer, "vm1", "replica").waitFor();
  for (const host of ["alpha", "beta", "gamma"]) {
    await user.region(`Host ${host}`).filter({ hasText: /Online.*WitnessResponds/ }).waitFor();
  }
  assert.match(await lab.run("remusctl", "list", "--overview"), new RegExp(`VM vm1: \\w+, runs on ${node}`));
}

/** @type {Step} */
async function adopt(user, lab) {
  await user.click("Protect a domain");
  await user.dialog.getByLabel("Domain").waitFor();
  assert.equal(await user.dialog.getByRole("button", { name: "Protect" }).count(), 0, "it is offered before the dry run");
  await user.confirms("Dry run", "remusctl adopt web --dry-run");
  assert.match(await user.outcome(), /nothing was changed/);
  assert.equal(await lab.run("virsh", "domstate", "web"), "running");
  await assert.rejects(status(lab, "web"));
  await user.shot("dry-run");
  assert.match(await user.completes("Protect", "remusctl adopt web"), /done: protected/);
  await user.seesVerdict(ALL_WELL);
  assert.equal(await lab.run("virsh", "list", "--all", "--name"), "");
  await user.chip("gamma", "web", "guest").waitFor();
}

/** @type {Step} */
async function moveByKeyboard(user, lab) {
  const { keyboard } = user.page;
  const { peer } = await status(lab, "web");
  await user.row("web").getByRole("button", { name: "Move" }).waitFor();
  await user.row("web").getByRole("link").focus();
  await keyboard.press("Tab");
  await keyboard.press("Enter");
  assert.equal(await user.dialog.getByLabel("Command").textContent(), `remusctl move web --to ${peer}`);
  await user.shot("move");
  await keyboard.press("Escape");
  await user.dialog.waitFor({ state: "hidden" });
  assert.equal(await user.frame.locator(":focus").getAttribute("aria-label"), "Move: web");
}

/** @type {Step} */
async function move(user, lab) {
  const { peer } = await status(lab, "web");
  await user.click("Move: web");
  await user.confirms("Move", `remusctl move web --to ${peer}`);
  await user.closes(); // the job goes on, and stays on the page
  await user.click("Show: Move web");
  assert.match(await user.outcome(), /done: protected/);
  await user.closes();
  assert.equal((await status(lab, "web")).node, peer);
  await user.chip(peer, "web", "guest").waitFor();
}

/** @type {Step} */
async function archive(user, lab) {
  const odd = "/run/<img src=x> $(a) 'b'";
  await user.opens("web");
  await user.region("Disks").getByText("/var/lib/libvirt/images/web.img").waitFor();
  await user.region("Events").getByText("Planned switchover").waitFor();
  await user.region("Archives").getByText("No archives are scheduled").waitFor();
  await user.region("Recoveries").getByText("No program in the guest").waitFor();
  await user.region("Display and serial console").getByText("remusctl console web").waitFor();

  await user.click("Archive now");
  await user.dialog.getByRole("textbox").fill("--help");
  assert.ok(await user.dialog.getByRole("button", { name: "Archive" }).isDisabled());
  await user.dialog.getByRole("textbox").fill(`${odd}/below`);
  await user.dialog.getByRole("button", { name: "Archive" }).click();
  assert.match(await user.outcome(/^Failed$/), /remusctl: .*<img src=x>.*No such file/);
  assert.equal(await user.frame.locator("img").count(), 0);
  await user.shot("failed");
  await user.closes();

  await user.click("Archive now");
  await user.dialog.getByRole("textbox").fill(odd);
  await user.completes("Archive", "remusctl snapshot web '/run/<img src=x> $(a) '\\''b'\\''' --full");
  assert.match(await lab.run("ls", odd), /archive\.json.*web\.disk0/s);
}

/** @type {Step} */
async function darkAndOnPhone(user) {
  const { page } = user;
  const background = () => user.frame.locator("body").evaluate(body => getComputedStyle(body).backgroundColor);
  await page.setViewportSize({ width: 360, height: 740 });
  await user.fitsWidth();
  await user.shot("vm-phone");
  await user.goesBack();
  await user.seesVerdict(ALL_WELL);
  await user.fitsWidth();
  await user.shot("overview-phone");
  await page.setViewportSize(DESKTOP);
  await user.shot("overview");
  const light = await background();
  await page.emulateMedia({ colorScheme: "dark" });
  await user.frame.locator("html.dark").waitFor();
  assert.notEqual(await background(), light);
  await user.shot("overview-dark");
  await page.emulateMedia({ colorScheme: "light" });
}

/** @type {Step} */
async function silenceIsUnknown(user, lab) {
  const pid = await lab.run("pgrep", "--oldest", "--full", FOLLOWER);
  await user.seesVerdict(ALL_WELL);
  await lab.run("kill", "-STOP", pid);
  await user.verdict.getByText("This host does not respond").waitFor({ timeout: 2 * SHOWN_WITHIN_MS * SLOW });
  assert.equal(await user.frame.getByText("Protected", { exact: true }).count(), 0);
  await user.shot("unknown");
  await lab.run("kill", "-KILL", pid);
  await user.seesVerdict(ALL_WELL);
}

/** @type {Step} */
async function pulledCord(user, lab) {
  const { node, peer } = await status(lab, "vm1");
  await user.seesVerdict(ALL_WELL);
  assertPrompt(await delaysMs(user, [["Verdict", "would not survive|is unknown"], [`Host ${node}`, "Unknown|Lost"]],
    () => lab.type(`pull ${node}`, /is dead/)));
  await user.chip(peer, "vm1", "guest").waitFor();
  assert.equal(await user.chip(node, "vm1", "guest").count(), 0);
  await user.row("vm1").filter({ hasText: new RegExp(`Not protected.*Why.*Since\\d.*Next step.*stonith confirm ${node}`) }).waitFor();
  await user.region(`Host ${node}`).getByText("Lost, not fenced").waitFor();
  await user.shot("failover");
}

/** @type {Step} */
async function repair(user, lab) {
  await lab.type("plug", /All hosts are on/);
  await user.seesVerdict(ALL_WELL);
}

/** @type {Step} */
async function history(user) {
  await user.opens("vm1");
  await user.region("Events").getByText("Failover: the guest resumed here").waitFor();
  for (const name of ["Checkpoint pause", "Added latency", "Replication traffic", "Time unprotected"]) {
    const figure = user.frame.getByRole("figure", { name });
    await figure.filter({ hasText: /up to (?!0 )/ }).waitFor();
    assert.match(await figure.locator("path:not(.grid)").first().getAttribute("d") ?? "", /^M[\d. MLHVz]+$/);
  }
  await user.page.setViewportSize({ ...DESKTOP, height: 1500 });
  await user.shot("vm");
  await user.page.setViewportSize(DESKTOP);
  await user.goesBack();
}

/** @type {Step} */
async function drain(user, lab) {
  const { node } = await status(lab, "vm1");
  await user.click(`Drain: ${node}`);
  await user.completes("Drain", `pcs node standby ${node}\n${WAIT}`);
  await user.region(`Host ${node}`).filter({ hasText: /In standby.*GuestsnoneReplicasnone/ }).waitFor();
  assert.notEqual((await status(lab, "vm1")).node, node);
  await user.click(`End drain: ${node}`);
  await user.completes("End drain", `pcs node unstandby ${node}\n${WAIT}`);
  await user.region(`Host ${node}`).getByText("Online").waitFor();
  await user.seesVerdict(ALL_WELL);
}

/** @type {Step} */
async function shutDownAndStart(user, lab) {
  await user.opens("vm1");
  await user.click("Shut down");
  await user.completes("Shut down", `pcs resource disable vm1\n${WAIT}`);
  await user.seesVerdict("Shut off");
  await assert.rejects(status(lab, "vm1"));
  await user.click("Start");
  await user.completes("Start", `pcs resource enable vm1\n${WAIT}`);
  await user.seesVerdict("Protected");
  await user.goesBack();
}

/** Pacemaker accepts the order, and has no host for the VM. @type {Step} */
async function startInVain(user, lab) {
  await lab.run("pcs", "resource", "disable", "vm1", "--wait");
  await lab.run("pcs", "constraint", "location", "vm1-clone", "rule", "id=nowhere", "score=-INFINITY", "defined", "#uname");
  await user.click("Start: vm1");
  await user.confirms("Start", `pcs resource enable vm1\n${WAIT}`);
  await user.outcome(/^Failed$/);
  await user.dialog.getByRole("alert").getByText("vm1 is enabled, but does not run").waitFor();
  await user.closes();
  await lab.run("pcs", "constraint", "delete", "location-vm1-clone");
  await user.seesVerdict(ALL_WELL);
}

/** adopt has left changes for the next boot. @type {Step} */
async function restart(user) {
  await user.opens("web");
  await user.region("Pending changes").getByRole("table").waitFor();
  await user.click("Restart");
  await user.completes("Restart", "remusctl restart web");
  await user.region("Pending changes").getByText("No change waits").waitFor();
  await user.goesBack();
}

/** @type {Step} */
async function doctor(user) {
  await user.click("Check this host");
  assert.match(await user.outcome(/Done|Failed/), /^# remusctl doctor\n.*^ok +qemu/ms);
  await user.shot("doctor");
  await user.closes();
}

/** @type {Step} */
async function hiddenPageAsksNothing(user, lab) {
  const pid = await lab.run("pgrep", "--oldest", "--full", FOLLOWER);
  await user.page.getByText("Accounts", { exact: true }).click();
  await lab.run("tail", `--pid=${pid}`, "--follow", "/dev/null");
  await user.page.getByText("Protected VMs", { exact: true }).click();
  await user.seesVerdict(ALL_WELL);
}

export const STEPS = [withoutAdministrativeAccess, overview, adopt, moveByKeyboard, move, archive, darkAndOnPhone,
  silenceIsUnknown, pulledCord];
export const LONG_STEPS = [repair, history, drain, shutDownAndStart, startInVain, restart, doctor,
  hiddenPageAsksNothing];
