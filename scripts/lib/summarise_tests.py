"""Prints how many test cases passed, failed and were skipped, and why they were skipped, and names the slowest.

    summarise_tests.py FOLDER...

Each folder holds CTest's `ctest.junit` and a `NAME.xml` from GoogleTest for each CTest test NAME that runs such a
program. Any other CTest test counts as one case.
"""

import re
import sys
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple, Optional
from xml.etree import ElementTree

NAMES_SHOWN = 3
SLOWEST_SHOWN = 20


class Case(NamedTuple):
    name: str
    outcome: str  # passed, failed or skipped
    reason: str = ""
    seconds: float = 0


def case_of(element: ElementTree.Element, name: str) -> Case:
    seconds = float(element.get("time", 0))
    if element.find("failure") is not None:
        return Case(name, "failed", seconds=seconds)
    skipped = element.find("skipped")
    if skipped is not None:
        # The first line of GoogleTest's message is the source location.
        message = re.sub(r"\A\S.*:\d+(\n|\Z)", "", skipped.get("message", ""))
        if message.startswith("SKIP_RETURN_CODE"):  # CTest's generic message; the reason is in the test's output
            message = element.findtext("system-out") or message
        return Case(name, "skipped", " ".join(message.split()) or "no reason given")
    if element.get("status") in ("notrun", "disabled"):
        return Case(name, "skipped", "disabled")
    return Case(name, "passed", seconds=seconds)


def elements_in(report: Path) -> Optional[list[ElementTree.Element]]:
    try:
        return list(ElementTree.parse(report).iter("testcase"))
    except (OSError, ElementTree.ParseError):
        return None


def cases_in(folder: Path) -> list[Case]:
    by_test: dict[str, list[Case]] = {}
    for report in sorted(folder.glob("*.xml")):
        elements = elements_in(report)
        if elements is None:
            by_test[report.stem] = [Case(report.stem, "failed")]
        else:
            by_test[report.stem] = [case_of(e, f"{e.get('classname')}.{e.get('name')}") for e in elements]
    tests = elements_in(folder / "ctest.junit")
    if tests is None:
        print(f"{folder} has no report from CTest: only GoogleTest's cases are counted")
    for element in tests or []:
        whole = case_of(element, element.get("name", ""))
        cases = by_test.setdefault(whole.name, [whole])
        # A program can crash after it has written its report.
        if whole.outcome == "failed" and all(case.outcome != "failed" for case in cases):
            cases.append(whole)
    return [case for cases in by_test.values() for case in cases]


def some_of(names: list[str]) -> str:
    return ", ".join(sorted(names)[:NAMES_SHOWN] + ["..."] * (len(names) > NAMES_SHOWN))


def main(folders: list[str]) -> None:
    cases = [case for folder in folders for case in cases_in(Path(folder))]
    slowest = sorted((case for case in cases if case.seconds > 0), key=lambda case: -case.seconds)[:SLOWEST_SHOWN]
    if slowest:
        print(f"The {len(slowest)} slowest cases:")
    for case in slowest:
        print(f"  {case.seconds:5.1f} s  {case.name}")
    counts = Counter(case.outcome for case in cases)
    print(f"{counts['passed']} cases passed, {counts['skipped']} skipped, {counts['failed']} failed")
    by_reason: dict[str, list[str]] = defaultdict(list)
    for case in cases:
        if case.outcome == "skipped":
            by_reason[case.reason].append(case.name)
    for reason, names in sorted(by_reason.items()):
        print(f"  {len(names)} skipped: {reason} ({some_of(names)})")
    if counts["failed"]:
        print(f"  {counts['failed']} failed: {some_of([case.name for case in cases if case.outcome == 'failed'])}")


if __name__ == "__main__":
    main(sys.argv[1:])
