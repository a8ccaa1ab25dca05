"""Every pattern of tests/quick.txt matches a case, so that no renamed case leaves or joins the quick tests unnoticed.

    check_quick_list.py BIN      BIN: the folder of the test programs
"""

import fnmatch
import functools
import subprocess
import sys
from pathlib import Path

LIST = Path(__file__).resolve().parents[1] / "quick.txt"


@functools.cache
def cases_of(program: Path) -> list[str]:
    cases, suite = [], ""
    for line in subprocess.check_output([program, "--gtest_list_tests"], text=True).splitlines():
        name = line.partition("#")[0].strip()
        if line.startswith(" "):
            cases.append(suite + name)
        else:
            suite = name
    return cases


def main(programs: Path) -> int:
    status = 0
    for number, line in enumerate(LIST.read_text().splitlines(), 1):
        words = line.partition("#")[0].split()
        for pattern in words[1:]:
            if pattern == "*" and (programs / words[0]).exists():  # Listing a program's cases takes half a second.
                continue
            if not fnmatch.filter(cases_of(programs / words[0]), pattern.removeprefix("-")):
                print(f"{LIST}:{number}: {pattern} matches no case of {words[0]}; update or remove it")
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
