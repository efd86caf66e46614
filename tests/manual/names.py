# SPDX-License-Identifier: GPL-2.0-or-later
"""names.py SOURCES REMUSCTL HTML - whatever the manual and the messages name exists.

Pages, headings, commands, options, keys, tables of RESULTS, and the links of the HTML manual.
"""
import functools
import re
import subprocess
import sys
from pathlib import Path

top, remusctl, html = (Path(argument) for argument in sys.argv[1:])
pages = {path.name: path.read_text() for path in top.glob("man/*.[1-8]")}
results = (top / "tests/bench/RESULTS").read_text()
HEADING = r"(?:\b([A-Z][A-Z0-9' _-]{3,})\W?\s+in\s+)?"
PAGE = r"\b((?:remus|ocf_remus|fence_clientprobe)[\w.-]*)\(([1-8])\)"
# Of corosync and Pacemaker.
FOREIGN = {"two_node", "wait_for_all", "pcmk_off_timeout", "expected_up", "trace_ra"}


def output(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def rendered(page):
    text = output("mandoc", "-T", "ascii", "-O", "width=1000", top / "man" / page)
    return re.sub(".\b", "", text)


def sources():
    """With adjacent string literals, and the lines of a comment, joined."""
    for pattern in ("src/**/*.[ch]", "src/**/*.in", "fence/**/*.[ch]", "agents/vm*",
                    "agents/remus-alert"):
        for path in top.glob(pattern):
            text = re.sub(r'"\s*\n\s*"', "", path.read_text())
            yield str(path.relative_to(top)), re.sub(r'" \\\n\s*"|\n\s*[*#] ', " ", text)


manual = {page: rendered(page) for page in pages}
manual.update(README=(top / "README").read_text(), RESULTS=results)


def pages_are_listed():
    installed = (top / "man/Makefile.inc").read_text().split()
    indexed = {".".join(found) for found in re.findall(PAGE, manual["remus-ha.7"])}
    for page in pages:
        if f"man/{page}" not in installed:
            yield "man/Makefile.inc", f"does not install {page}"
        if page not in indexed and page != "remus-ha.7":
            yield "remus-ha.7", f"does not lead to {page}"


def references_exist():
    for where, text in [*manual.items(), *sources()]:
        for heading, *name in re.findall(HEADING + PAGE, text):
            page = ".".join(name)
            if page not in pages:
                yield where, f"there is no page {page}"
            elif heading and heading.strip("' ") not in manual[page]:
                yield where, f"{page} has no heading {heading}"


@functools.cache
def options_of(command):
    usage = output(remusctl, command, "--help") + output(remusctl, "help")
    return set(re.findall(r"--[a-z][a-z-]*", usage))


def commands_exist():
    commands = re.findall(r"^  ([a-z]{2,}) ", output(remusctl, "help"), re.M)
    for where, text in manual.items():
        # In quotes or after a prompt it is a command; elsewhere it may be a sentence's subject.
        for typed, command, rest in re.findall(
                r"([`']|[#$|] )?remusctl ([a-z]+)((?: +(?!remusctl)[^\s'`|;&#]+)*)",
                text.replace("\\\n", " ")):
            if command in commands:
                for option in set(re.findall(r" (--[a-z][a-z-]*)", rest)) - options_of(command):
                    yield where, f"remusctl {command} has no option {option}"
            elif typed:
                yield where, f"remusctl has no command {command}"
    reference = manual["remusctl.8"] + manual["remus-import.7"] + manual["remus-metrics.8"]
    for command in commands:
        for option in options_of(command):
            if option not in reference:
                yield "remusctl.8", f"does not explain {command} {option}"


def keys_exist():
    tables = ("src/config/vm_config_keys.c", "fence/witness/witness_config_keys.c")
    keys = {key for table in tables
            for key in re.findall(r'^\t{ "([a-z_]+)"', (top / table).read_text(), re.M)}
    words = {word for _, text in sources() for word in re.findall(r"\w+", text)}
    for page, text in pages.items():
        for key in set(re.findall(r'\b(?:Ql|Ic|Dl) "?([a-z_]+) = ', text)) - keys - {"key"}:
            yield page, f"there is no key {key}"
        for name in set(re.findall(r"\bIc (?!remus_)([a-z]+_[a-z_]+)\b", text)) - words - FOREIGN:
            yield page, f"no program knows {name}"


def tables_exist():
    tables = re.findall(r"^== (\w+)", results, re.M)
    for where, text in manual.items():
        for cited in re.findall(r"\b[Tt]ables? ((?:`\w+'(?:, | and )?)+)", text):
            for table in set(re.findall(r"`(\w+)", cited)) - set(tables):
                yield where, f"RESULTS has no table {table}"
        for table in re.findall(r"tests/bench/run ([a-z_]+)", text):
            if not (top / f"tests/bench/table_{table}.sh").exists():
                yield where, f"tests/bench/run has no table {table}"


def links_lead_somewhere():
    for name in ("index", "RESULTS", *pages):
        text = (html / f"{name}.html").read_text()
        for link in set(re.findall(r'href="(?!https?:)([^"]+)"', text)):
            if not (f'id="{link[1:]}"' in text if link[0] == "#" else (html / link).exists()):
                yield f"{name}.html", f"the link {link} is broken"


faults = sorted({fault for check in (pages_are_listed, references_exist, commands_exist, keys_exist,
                                     tables_exist, links_lead_somewhere) for fault in check()})
for where, what in faults:
    print(f"{where}: {what}")
sys.exit(bool(faults))
