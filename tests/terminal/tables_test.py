"""Tables fit the terminal, and have the same numbers as through a pipe."""

import re

from pane import PaneTest

NUMBER = r"(?<!\S)[-+]?\d+\.\d+%?(?![^\s;,])"


class Tables(PaneTest):
    def assert_fits(self, command: str, first: str, columns: int) -> list[str]:
        """Checks the rows with numbers, from the first match of `first`."""
        def table(text: str) -> list[str]:
            rows = re.split(f"(?={first})", text, maxsplit=1, flags=re.MULTILINE)[1].splitlines()
            return [row.rstrip() for row in rows if re.search(NUMBER, row) and re.search(r"\S  +\S", row)]

        def numbers(rows: list[str]) -> list[str]:
            return sorted(re.findall(NUMBER, "\n".join(rows)))

        piped = table(self.call(command))
        self.assertGreater(max(map(len, piped)), columns)
        self.open(columns)
        self.run_in_pane(command)
        shown = table(self.screen("-J"))
        self.assertLessEqual(max(map(len, shown)), columns, self.screen())
        self.assertEqual(numbers(shown), numbers(piped))
        return piped

    def scores(self) -> str:
        for name in ("a", "東京の夜景-a-clip-with-a-name-that-is-longer-than-half-a-row"):
            self.make_clip(f"hq/{name}.mkv", "64x64", 3)
            self.call(f"mkdir -p out && ffmpeg -v error -i hq/{name}.mkv -vf boxblur=1 -c:v ffv1 out/{name}.mkv")
        return "oasis-eval out hq --device cpu --threads 1"

    def test_scores(self) -> None:
        command = self.scores()
        piped = self.assert_fits(command, "^Scores", 80)
        self.run_in_pane(f"{command} > scores.txt")  # Only standard error is a terminal.
        self.assertIn(piped[-1], (self.folder / "scores.txt").read_text())

    def test_comparison(self) -> None:
        command = self.scores()
        self.call(f"{command} --json a.json --name a && {command} --json b.json --name b")
        self.assert_fits("oasis-eval --compare a.json b.json", "^method", 50)

    def test_memory_plan(self) -> None:
        self.assert_fits("mkdir -p clips && oasis-train --config finetune.yaml --set data.train=clips --plan --device cpu "
                         "--set data.width=384 --set data.height=384 --set train.recompute=off", "plan GB", 80)

    def test_benchmark(self) -> None:
        self.assert_fits("oasis-bench train-step --model oasis-mini --plan --device cpu", "plan GB", 80)

    def test_routing(self) -> None:
        self.make_clip("videos/a.mkv", "64x64", 5)
        self.assert_fits("oasis-route --model oasis-mini --videos videos --frames 5 --validate videos --out routing "
                         "--device cpu --precision fp32", "^validation on", 60)
