"""Reads the manual's Markdown: code blocks, headings and links."""

from __future__ import annotations

import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

FENCE = re.compile(
    r"(?:^ *<!-- not run: (?P<reason>[^\n]+?) -->\n)?"
    r"^ *```(?P<language>[^\n]*)\n(?P<code>.*?)^ *```$",
    re.MULTILINE | re.DOTALL,
)


@dataclass(frozen=True)
class Block:
    line: int
    language: str
    code: str
    not_run: str | None  # the reason given in `<!-- not run: REASON -->`

    @property
    def file_name(self) -> str | None:
        """The name in the first line of a YAML block, such as `# groups.yaml`."""
        match = re.match(r"# ([\w-]+\.yaml)\n", self.code)
        return match[1] if match and self.language == "yaml" else None


class Page:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.name = path.relative_to(ROOT).as_posix()
        text = path.read_text(encoding="utf-8")
        self.blocks = [
            Block(text.count("\n", 0, m.start("code")), m["language"], m["code"], m["reason"])
            for m in FENCE.finditer(text)
        ]
        self.prose = FENCE.sub("", text)

    def headings(self) -> list[str]:
        return re.findall(r"^#+ +(.+)$", self.prose, re.MULTILINE)

    def anchors(self) -> set[str]:
        """The anchors that GitHub derives from the headings."""
        return {re.sub(r"[^\w\- ]", "", h.lower()).replace(" ", "-") for h in self.headings()}

    def links(self) -> list[str]:
        """Targets of links and images within the repository."""
        targets = re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", self.prose))
        return [target for target in targets if not re.match(r"[a-z]+:", target)]

    def table_names(self, columns: int) -> set[str]:
        """The code spans in the first `columns` columns of all tables."""
        rows = [line.split("|")[1:] for line in self.prose.splitlines() if line.startswith("|")]
        cells = [cell for row in rows for cell in row[:columns]]
        return {name for cell in cells for name in re.findall(r"`([^`]+)`", cell)}


def project_files(pattern: str) -> list[Path]:
    """The files that match, except those that a Git checkout does not track."""
    others = subprocess.run(["git", "ls-files", "-z", "--others", f":(glob){pattern}"], cwd=ROOT, capture_output=True,
                            text=True, check=True).stdout if (ROOT / ".git").exists() else ""
    return sorted(set(ROOT.glob(pattern)) - {ROOT / name for name in others.split("\0")})


def pages() -> list[Page]:
    patterns = ["*.md", "docs/*.md", "models/*/README.md", "samples/README.md",
                *(f"{folder}/README.md" for folder in ("configs", "kernels", "models", "scripts"))]
    return [Page(path) for pattern in patterns for path in project_files(pattern)]
