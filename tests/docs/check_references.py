"""Checks the manual's links, the sources' citations of it, and its tables of configuration keys."""

from __future__ import annotations

import re
import unittest
from collections.abc import Iterator
from pathlib import Path

from manual import ROOT, Page, pages, project_files

CITING_FOLDERS = ["src", "include", "kernels", "tools", "scripts", "configs", "examples", "cmake", "python"]

# A key is read as `node.number("key"...)` or through a helper, as `read(node, "key"...)`.
KEY_READ = re.compile(
    r'(?:\.(?:has|child|texts?|numbers?|integers?|boolean|choice(?:<[\w:]+>)?|items|item_rows)\('
    r'|\((?:node|root|entry|block), )"(\w+)"'
    r'|\{"(\w+)", &'  # a list of keys and the members they fill
)


def citing_sources() -> Iterator[tuple[str, str]]:
    for folder in CITING_FOLDERS:
        for path in project_files(f"{folder}/**/*"):
            if path.is_file():
                yield path.relative_to(ROOT).as_posix(), path.read_text("utf-8", errors="ignore")


def keys_read_by(source: Path, sections: set[str]) -> set[str]:
    """Returns the keys that a parser reads. Keys read within a section are named `section.key`."""
    keys = set()
    # These files read nothing but their own section, also in helper functions.
    of_file = {f"{name}_section": f"{name}." for name in ("data", "loss", "optimizer")}.get(source.stem, "")
    prefix, end = of_file, "}"
    for line in source.read_text(encoding="utf-8").splitlines():
        section = re.search(r'^(?:\S.*|  void )\bread_(\w+)\(| node = root\.child\("(\w+)"\)', line)
        if section and (name := section[1] or section[2]) in sections:
            prefix, end = f"{name}.", "  }" if line.startswith("  void ") else "}"
        elif line == end:
            prefix = of_file
        else:
            keys |= {prefix + (match[1] or match[2]) for match in KEY_READ.finditer(line)}
    return keys - sections


class References(unittest.TestCase):
    maxDiff = None

    def test_links_and_anchors_exist(self) -> None:
        broken = []
        for page in pages():
            for link in page.links():
                name, _, anchor = link.partition("#")
                target = (page.path.parent / name).resolve() if name else page.path
                if not target.exists() or (anchor and anchor not in Page(target).anchors()):
                    broken.append(f"{page.name}: {link}")
        self.assertEqual(broken, [])

    def test_named_files_exist(self) -> None:
        named = re.compile(r"`((?:src|include|kernels|tools|tests|scripts|configs)/[\w./-]*)[` ]")
        missing = [
            f"{page.name}: {name}"
            for page in pages()
            if page.name != "CHANGELOG.md"  # the changelog also names paths that no longer exist
            for name in named.findall(page.prose)
            if not (ROOT / name).exists()
        ]
        self.assertEqual(missing, [])

    def test_readme_lists_every_page(self) -> None:
        listed = {link.partition("#")[0] for link in Page(ROOT / "README.md").links()}
        self.assertEqual({p.name for p in pages() if p.name.startswith("docs/")} - listed, set())

    def test_sources_cite_existing_pages_and_sections(self) -> None:
        citation = re.compile(r'(?<![\w/])(docs/[\w-]+\.md)(?:#([\w-]+)|`?, \\?"([^"\\\n]+)\\?")?')
        broken = []
        for name, text in citing_sources():
            for path, anchor, heading in citation.findall(text):
                page = Page(ROOT / path) if (ROOT / path).exists() else None
                if (page is None or (anchor and anchor not in page.anchors())
                        or (heading and heading not in page.headings())):
                    broken.append(f"{name}: {path} {anchor}{heading}")
        self.assertEqual(broken, [])

    def test_recipe_page_quotes_its_example(self) -> None:
        # tests/install.cmake builds and runs the example. The page shows its lines in order, with omissions.
        example = ROOT / "examples/recipe"
        for block in Page(ROOT / "docs/changing-the-recipe.md").blocks:
            files = {"cpp": "main.cpp", "cmake": "CMakeLists.txt", "python": "../python/motion_blur.py"}
            name = files.get(block.language, block.file_name)
            if name is None or block.not_run or (block.language == "yaml" and not name.startswith("motion")):
                continue
            lines = (line.partition(" # ")[0] for line in (example / name).read_text("utf-8").splitlines())
            self.assertEqual([line for line in block.code.splitlines() if line not in lines], [])

    def test_architecture_names_every_source_folder(self) -> None:
        names = Page(ROOT / "docs/architecture.md").table_names(3)
        folders = [*ROOT.glob("src/*/"), *ROOT.glob("src/*/*/")]
        missing = [f for f in folders if f.is_dir() and not {f.name, f"{f.name}/"} & names]
        self.assertEqual(missing, [])

    def test_training_keys_are_documented(self) -> None:
        documented = Page(ROOT / "docs/configuration.md").table_names(1)
        sections = {key.partition(".")[0] for key in documented if "." in key}
        sources = [ROOT / "src/train/train_config.cpp", ROOT / "src/trainable/model_recipe.cpp",
                   *ROOT.glob("src/train/config/*_section.cpp"),
                   *ROOT.glob("src/train/kinds/*.cpp")]
        read = {key for source in sources for key in keys_read_by(source, sections)}
        # The first is the section itself, and the second is explained with the groups.
        self.assertEqual(read - {"evaluation.evaluation", "optimizer.match"}, documented)

    def test_degradation_keys_are_documented(self) -> None:
        documented = Page(ROOT / "docs/degradations.md").table_names(2)
        read = keys_read_by(ROOT / "src/degrade/read_options.cpp", {"usm", "temporal"})
        self.assertIn("temporal.reach", read)
        # These four are the file's structure, which the page explains in prose.
        self.assertEqual(read - documented - {"degradation", "prob", "range", "step"}, set())

    def test_protocol_keys_are_documented(self) -> None:
        # A protocol file must contain every key, so any one of them lists all.
        text = (ROOT / "configs/protocols/plain.yaml").read_text(encoding="utf-8")
        keys = {
            f"{section}.{key}"
            for section, body in re.findall(r"^(\w+):\n((?: +.*\n)+)", text, re.MULTILINE)
            for key in re.findall(r"^ +(\w+):", body, re.MULTILINE)
        }
        documented = Page(ROOT / "docs/metrics.md").table_names(1)
        self.assertEqual(keys, {name for name in documented if "." in name})


if __name__ == "__main__":
    unittest.main()
