#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""lint_keys.py c|sh TOP FILE... <COMMON - prints "KEY FILE" for each FILE below TOP.

The key changes whenever a linter's verdict on the file may change.  It is a digest of the standard
input, where the caller puts the linter's version, options and configuration, and of the names and
contents of the file and of all that it includes or sources, directly or not.

The search for those errs on the side of too many: conditions and search paths are ignored, and a
name stands for every file in the tree that has its last component.

LINT_NAMES in the environment lists identifiers that the linter treats specially.  Only those that
occur in the files count, so that a new function in one header does not change all keys.
"""
import functools
import hashlib
import os
import re
import sys
from pathlib import Path

NAMING_LINE = {
    "c": re.compile(rb"^.*(?:#\s*include|__has_include).*$", re.M),
    "sh": re.compile(rb"^.*(?:(?:^|[\s;&|({!])(?:\.|source)\s|source=).*$", re.M),
}
COMPUTED_INCLUDE = re.compile(rb'^\s*#\s*include\s*[^\s"<]', re.M)


def files_by_name(top: Path) -> dict[bytes, list[Path]]:
    found: dict[bytes, list[Path]] = {}
    for folder, subfolders, names in os.walk(top):
        if Path(folder) == top:
            subfolders[:] = [s for s in subfolders if not s.startswith(("build", ".git"))]
        for name in names:
            if Path(folder, name).is_file():
                found.setdefault(os.fsencode(name), []).append(Path(folder, name))
    return found


def main(language: str, top: Path, files: list[str]) -> None:
    common = hashlib.sha256(sys.stdin.buffer.read()).digest()
    special = set(os.environb.get(b"LINT_NAMES", b"").split())
    by_name = files_by_name(top)

    @functools.cache
    def named_in(path: Path) -> list[Path]:
        text = path.read_bytes().replace(b"\\\n", b"")
        words = set(re.findall(rb"[\w.@+-]+", b" ".join(NAMING_LINE[language].findall(text))))
        if language == "c" and COMPUTED_INCLUDE.search(text):
            words = set(by_name)
        return [other for word in words for other in by_name.get(word, [])]

    @functools.cache
    def digest(path: Path) -> bytes:
        text = path.read_bytes()
        used = sorted(special.intersection(re.findall(rb"\w+", text))) if special else []
        parts = [bytes(path.relative_to(top)), b" ".join(used), text]
        return hashlib.sha256(b"\0".join(parts)).digest()

    for name in files:
        inputs, todo = set(), [top / name]
        while todo:
            path = todo.pop()
            if path not in inputs:
                inputs.add(path)
                todo += named_in(path)
        parts = [common, digest(top / name), *sorted(map(digest, inputs))]
        print(hashlib.sha256(b"".join(parts)).hexdigest(), name)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), sys.argv[3:])
