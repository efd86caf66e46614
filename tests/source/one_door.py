#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""one_door.py TOP - every way to destroy a copy passes a check of a discard permit (S10).

A function is dangerous if it calls a primitive, or a dangerous function, before any call of
discard_allowed().  The danger ends at a function that one_door.list excuses.  It must never reach
a function that is called from outside: main(), a callback, or a member of an ops table.
"""
import collections
import pathlib
import re
import sys

# What ends a process or its loop, removes or replaces a file, or frees a guest's memory.
PRIMITIVES = """kill killpg pidfd_send_signal exit _exit abort qb_loop_stop
    unlink unlinkat remove rename renameat renameat2 truncate
    dops->kill dops->destroy qemu_files_free xen_image_free ram_free_beside receiver_free
    commit_init""".split()
# These run in the guest's QEMU or beside it, and see no copy.
OUTSIDE = ("src/guest/preload/", "src/recovery/", "src/stream/", "src/metrics/", "src/libvirt/")

NOISE = re.compile(r'/\*.*?\*/|"(?:\\.|[^"\\])*"|\'(?:\\.|[^\'\\])*\'|'
                   r'__attribute__\(\(.*?\)\)+', re.S)
FUNCTION = re.compile(r"^(\w[^;{}=#()]*?)\b(\w+)\([^;{}]*\)\s*\n\{\n(.*?)^\}", re.S | re.M)
NAME = re.compile(r"(dops->|->|\.|\b)([A-Za-z_]\w*)(\s*\()?")
Function = collections.namedtuple("Function", "file name static body")


def read(top):
    functions, tables, texts = [], {}, {}
    for path in sorted(top.glob("src/**/*.[ch]")):
        file = str(path.relative_to(top))
        texts[file] = text = NOISE.sub(" ", path.read_text())
        if file.startswith(OUTSIDE):
            continue
        functions += [Function(file, m[2], "static" in m[1] and file.endswith(".c"), m[3])
                      for m in FUNCTION.finditer(text)]
        tables[file] = " ".join(re.findall(r"=\s*\{.*?\};", FUNCTION.sub("", text), re.S))
    return functions, tables, texts


def uses(text):
    """(name, is a call, before the first check of a permit)"""
    checked = False
    for m in NAME.finditer(text):
        checked |= m[2] == "discard_allowed"
        if m[1] in ("", "dops->"):
            yield m[1] + m[2], m[3] is not None, not checked


def read_list(path):
    excused, knowing = set(), set()
    for line in path.read_text().splitlines():
        words = line.split()
        if words and words[0] in ("harmless", "knows"):
            rows = excused if words[0] == "harmless" else knowing
            rows.update((words[1], w) for w in words[2:])
    return excused, knowing


def ways_around(functions, tables, excused):
    by_name = collections.defaultdict(list)
    for f in functions:
        by_name[f.name].append(f)

    def resolve(name, file):
        own = [f for f in by_name.get(name, []) if f.file == file]
        return own or [f for f in by_name.get(name, []) if not f.static]

    callers, entries, todo = collections.defaultdict(list), set(), []
    for f in functions:
        for name, is_call, unchecked in uses(f.body):
            targets = resolve(name, f.file)
            if not is_call:
                entries.update(targets)
            elif unchecked and name in PRIMITIVES:
                todo.append((f, [name]))
            elif unchecked:
                for target in targets:
                    callers[target].append(f)
    for file, text in tables.items():
        entries.update(t for name, _, _ in uses(text) for t in resolve(name, file))

    seen, used = set(), set()
    while todo:
        f, way = todo.pop(0)
        excuses = {(f.file, f.name), (f.file, "*"), (f.file, f"{f.name}>{way[0]}")} & excused
        used |= excuses
        if excuses or f in seen:
            continue
        seen.add(f)
        way = [f.name] + way
        if f in entries or f.name == "main":
            yield f"{f.file}: no permit on the way {' > '.join(way)}"
        else:
            todo += [(caller, way) for caller in callers[f]]
    for file, name in sorted(excused - used):
        yield f"{file}: {name} needs no excuse: remove it from one_door.list"


def forgeries(functions, texts, knowing):
    for file, text in texts.items():
        if re.search(r"\b(reason_|seal_)\b", text) and \
           not re.search(r"/(discard|permit)\.[ch]$", file):
            yield f"{file}: it touches the inside of a permit"
    fact = r"\.(ordered|other_as_new|other_may_run|empty|superseded|ended|torn)\b"
    claims = re.compile(r"\b(ORDERED_END|SUPERSEDED|PRESERVED)\b|copy_facts\b.*" + fact +
                        r"\s*\|?=[^=]|\b(facts->|facts\.|known\.)\w+\s*\|?=[^=]", re.S)
    found = {(f.file, f.name) for f in functions if claims.search(f.body) and
             re.search("copy_facts|ORDERED_END|SUPERSEDED|PRESERVED", texts[f.file])}
    for file, name in sorted(found - knowing):
        yield f"{file}: {name}() states a fact for a permit: say in one_door.list what proves it"
    for file, name in sorted(knowing - found):
        yield f"{file}: {name}() states no fact: remove it from one_door.list"


def main():
    functions, tables, texts = read(pathlib.Path(sys.argv[1]))
    excused, knowing = read_list(pathlib.Path(__file__).with_suffix(".list"))
    if len(functions) < 1000:
        sys.exit(f"only {len(functions)} functions found")
    complaints = [*ways_around(functions, tables, excused), *forgeries(functions, texts, knowing)]
    for line in complaints:
        print(line)
    sys.exit(bool(complaints))


main()
