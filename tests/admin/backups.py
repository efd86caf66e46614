# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands snapshot and restore.  Other programs than remusctl read what is saved."""
import gzip
import json
import re
import shutil
import subprocess
import tarfile
from dataclasses import dataclass
from pathlib import Path

from model import DISK_BYTES, difference, paths_in
from nodes import Violation


@dataclass
class Saved:
    kind: str  # image, directory, archive or stream
    file: Path
    disks: dict  # by path
    names: dict  # of each path's file


# ---- snapshot ----

def read_archive(w, directory):
    found, names = {}, {}
    for entry in json.loads((directory / "archive.json").read_text())["files"]:
        if "format" not in entry:
            continue
        image = directory / entry["name"]
        if entry["overlay"]:
            image = w.lab.dir / "joined"
            subprocess.run(["qemu-img", "convert", "-f", "qcow2", directory / entry["name"], image],
                           check=True)
        found[entry["path"]], names[entry["path"]] = image.read_bytes(), entry["name"]
    return found, names


def read_saved(w, kind, file, path):
    if kind == "image":
        return {path: file.read_bytes()}, {}
    if kind == "directory":
        names = {p: name for name, p in re.findall(r"done: \S*/(\S+) is (\S+)", w.printed)}
        return {p: (file / name).read_bytes() for p, name in names.items()}, names
    if kind == "archive":
        return read_archive(w, file)
    shutil.rmtree(w.lab.dir / "unpacked", ignore_errors=True)
    with tarfile.open(file) as tar:
        tar.extractall(w.lab.dir / "unpacked")
    return read_archive(w, w.lab.dir / "unpacked")


def take(w, host, kind, file, words):
    must = w.is_whole() and (w.primary or not any(h.remusd for h in w.hosts))
    if kind == "directory":
        file.mkdir()
    if kind != "stream":
        return w.type(host, "snapshot", file, *words, changes=[file], must=must,
                      stdout=subprocess.PIPE)
    with (w.lab.dir / "stream").open("wb") as stream:
        is_done = w.type(host, "snapshot", "-", must=must, stdout=stream)
    return is_done and (w.lab.dir / "stream").rename(file)


def snapshot(w):
    host, file = w.any_host(), w.lab.share / w.new_name()
    kind = w.rng.choice(("image", "directory", "archive", "archive", "archive", "stream"))
    archives = [s.file for s in w.saved if s.kind == "archive"]
    path = w.rng.choice(w.plugged)
    words = {"image": ["--disk", path], "archive": ["--full"]}.get(kind, [])
    if kind == "archive" and archives and w.rng.random() < 0.7:
        words = ["--since", w.rng.choice(archives[-2:])]
    if w.saved and w.rng.random() < 0.05:
        if w.type(host, "snapshot", w.rng.choice(w.saved).file, "--full"):
            raise Violation("a snapshot replaces another", "")
        return
    if not take(w, host, kind, file, words):
        return
    found, names = read_saved(w, kind, file, path)
    paths = [path] if kind == "image" else w.plugged if w.primary else paths_in(
        host.conf.read_text())
    # A restore on the other one of two nodes counts from the next boot on.
    for disks in [w.disks] + ([] if w.primary else [w.disks | d for d in w.since_stop]):
        differs = difference(found, {p: disks[p].data for p in paths})
        if not differs:
            w.saved.append(Saved(kind, file, {p: disks[p] for p in paths}, names))
            return
    raise Violation("a snapshot has other data", differs)


# ---- restore ----

def damage(w, saved, file):
    shutil.copytree(saved.file, file)
    index = json.loads((file / "archive.json").read_text())
    entry = w.rng.choice([e for e in index["files"] if "format" in e])
    how = w.rng.choice(("entry", "key", "byte", "file"))
    if how == "entry":
        index["files"].remove(entry)
    elif how == "key":
        del entry[w.rng.choice(("name", "format", "overlay", "path"))]
    elif how == "byte":
        data = bytearray((file / entry["name"]).read_bytes())
        data[w.rng.randrange(len(data))] ^= 1
        (file / entry["name"]).write_bytes(data)
    else:
        (file / entry["name"]).unlink()
    (file / "archive.json").write_text(json.dumps(index))
    return f"an archive with a damaged {how}"


def make_other_file(w, file):
    """Its kind.  Sizes are multiples of a sector, as those of images are."""
    data, archives = w.rng.randbytes(DISK_BYTES), [s for s in w.saved if s.kind == "archive"]
    kind = w.rng.choice(("gzip", "tar", "qcow2", "vmdk", "text", "empty", "missing", "directory")
                        + ("damaged",) * 4 * bool(archives))
    if kind == "damaged":
        return damage(w, w.rng.choice(archives), file)
    if kind == "gzip":
        file.write_bytes(gzip.compress(data).ljust(2 * DISK_BYTES, b"\0"))
    elif kind == "tar":
        with tarfile.open(file, "w") as tar:
            tar.add(w.hosts[0].conf, "etc/some.conf")
    elif kind in ("qcow2", "vmdk"):
        subprocess.run(["qemu-img", "create", "-q", "-f", kind, file, str(DISK_BYTES)], check=True)
    elif kind in ("text", "empty"):
        file.write_text("remember to..\n\n\n" * 256 * (kind == "text"))
    elif kind == "directory":
        file.mkdir()
    return kind


def restore_other_file(w):
    file, host = w.lab.share / w.new_name(), w.any_host()
    kind = make_other_file(w, file)
    words = [] if file.is_dir() else ["--disk", w.rng.choice(w.plugged)]
    if w.type(host, "restore", file, *words, changes=w.disks):
        raise Violation("a restore takes what is no image or archive", kind)


def own_places(w, saved, chosen, paths):
    """Each saved disk's place.  It must be that disk, or a blank one."""
    places = {}
    for path in chosen:
        disk = saved.disks[path]
        fit = [p for p in paths if w.disks[p].origins & disk.origins]
        blank = [p for p in paths if not any(w.disks[p].data)]
        if path in fit + blank:
            places[path] = [path]
        elif saved.kind == "directory" and fit + blank:
            places[path] = fit + blank
        else:
            raise Violation("a restore overwrites another disk", f"the VM no longer has {path}")
    return places


def overwritten(w, saved, places):
    """Where several places are right, the files tell which one it took."""
    for path, fit in places.items():
        disk = saved.disks[path]
        took = [p for p in fit for h in w.hosts if h.file(p).exists()
                and h.file(p).read_bytes() == w.disks[p].filled_from(disk).data]
        to = (took or fit)[0]
        w.disks[to] = w.disks[to].filled_from(disk)
    w.since_stop.append(dict(w.disks))


def restore_beside(w, host, saved):
    path, file = w.rng.choice(list(saved.disks)), w.lab.share / w.new_name()
    if (w.type(host, "restore", saved.file, "--map", f"{saved.names[path]}={file}", changes=[file])
            and file.read_bytes() != saved.disks[path].data):
        raise Violation("a new file has other data", str(file))


def restore(w):
    if not w.saved or w.rng.random() < 0.2 or w.sizes_differ():
        restore_other_file(w)
        return
    host, saved = w.any_host(), w.rng.choice(w.saved)
    paths, chosen = paths_in(host.conf.read_text()), list(saved.disks)
    how = w.rng.choice(("whole",) * 6 + ("one", "map", "beside", "dry"))
    words, places, options = [saved.file], None, {}
    if saved.kind == "image":
        places = {chosen[0]: [w.rng.choice([p for p in chosen if p in paths] * 4 + paths)]}
        words += ["--disk", places[chosen[0]][0]]
    elif how == "beside":
        restore_beside(w, host, saved)
        return
    elif how == "one" and saved.kind == "archive":
        chosen = [w.rng.choice(chosen)]
        words = [saved.file / saved.names[chosen[0]]]
    elif how == "map":
        places = {p: [to] for p, to in zip(w.rng.sample(chosen, len(chosen)), paths)}
        for path in chosen:
            words += ["--map", f"{saved.names[path]}={places.get(path, ['none'])[0]}"]
    elif saved.kind == "stream" and w.rng.random() < 0.5:
        words, options = ["-"], {"stdin": saved.file.open("rb")}
    for away in (h.name for h in w.hosts if not h.pid and h is not w.last
                 and w.rng.random() < 0.7):
        words += ["--without", away]
    if how == "dry":
        w.type(host, "restore", *words, "--dry-run", **options)
        return
    is_plain = (saved.kind in ("archive", "stream") and how == "whole"
                and all(len(d.origins) == 1 for d in saved.disks.values())
                and {p: d.origins for p, d in saved.disks.items()}
                == {p: w.disks[p].origins for p in paths})
    if w.edited:  # the node that has the disks goes by its own file
        paths = sorted({p for h in w.hosts for p in paths_in(h.conf.read_text())})
    named = [to for fit in places.values() for to in fit] if places else paths
    if not w.type(host, "restore", *words, changes=named,
                  must=is_plain and w.is_whole() and not w.primary, **options):
        return
    if w.primary:
        raise Violation("a restore is done beside a running guest", "")
    w.is_restored |= all(h.pid for h in w.hosts)
    overwritten(w, saved, places or own_places(w, saved, chosen, paths))
