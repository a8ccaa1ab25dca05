#!/usr/bin/env python3
"""Stores byte-identical files of the releases once. Each release's SHA256SUMS lists all of its files."""

import argparse
import hashlib
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent


def listed_files() -> dict[Path, str]:
    """Maps the path of every file of every release to its SHA-256."""
    return {
        sums.parent / line[66:]: line[:64]
        for sums in sorted(HERE.glob("*/SHA256SUMS"))
        for line in sums.read_text().splitlines()
    }


def stored_copies(files: dict[Path, str]) -> dict[str, Path]:
    """Maps each hash to the first stored file that has it. Exits if a file was changed or has no stored copy."""
    stored: dict[str, Path] = {}
    for path, digest in files.items():
        if path.exists():
            if hashlib.sha256(path.read_bytes()).hexdigest() != digest:
                sys.exit(f"error: {path} does not match its SHA256SUMS. Restore it from Git.")
            stored.setdefault(digest, path)
    for path, digest in files.items():
        if digest not in stored:
            sys.exit(f"error: no release holds a copy of {path}. Restore the deleted file from Git.")
    return stored


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("prune", help="delete all but one copy of each file")
    commands.add_parser("restore", help="write each whole release to FOLDER/COMMIT").add_argument("folder", type=Path)
    options = parser.parse_args()
    files = listed_files()
    stored = stored_copies(files)
    if options.command == "prune":
        for path in files.keys() - stored.values():
            path.unlink(missing_ok=True)
        return
    if options.folder.resolve().is_relative_to(HERE):
        parser.error(f"restore into a folder outside {HERE}")
    for sums in HERE.glob("*/SHA256SUMS"):
        shutil.rmtree(options.folder / sums.parent.name, ignore_errors=True)
        shutil.copytree(sums.parent, options.folder / sums.parent.name)
    for path, digest in files.items():
        copy = options.folder / path.relative_to(HERE)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(stored[digest], copy)


if __name__ == "__main__":
    main()
