"""The table at the top of the report: OASIS beside its peers."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, Optional

METHOD = "The peers for upscaling and training run global heads. Beside them, OASIS runs routed heads unless the row says otherwise."
# The steps that time a peer eagerly and compiled. FlexAttention is meant only to be compiled.
DIFFUSERS, PYTORCH_STEP, FLEX = ("diffusers-eager", "diffusers"), ("pytorch-step", "pytorch-step-compiled"), ("", "flex")

Figure = Callable[[Any], float]  # reads a step's JSON


class Row(NamedTuple):
    work: str
    step: str
    ours: Figure
    peer_steps: tuple[str, str] = ("", "")
    theirs: Optional[Figure] = None


def seconds(table: str, *names: str) -> Figure:
    """The sum of the median times of the named rows."""
    def figure(run: Any) -> float:
        medians = {row["name"]: row["median_seconds"] for row in run[table]}
        return float(sum(medians[name] for name in names))
    return figure


def peak_gb(run: Any, weights: float) -> float:
    return float(weights + max(row["peak_bytes"] for row in run["stages"] if row["name"] in ("dit", "decode"))) / 1e9


def busy_percent(run: Any) -> float:
    """oasis-infer times these stages with CUDA events. Its wall time excludes loading."""
    return float(100 * sum(run["seconds"][stage] for stage in ("project", "dit", "decode")) / run["seconds"]["wall"])


def compared_rows(runs: Mapping[str, Any]) -> list[Row]:
    return [
        Row("upscaling with Wan's decoder, s", "routed", seconds("stages", "all"), DIFFUSERS, seconds("stages", "dit", "decode")),
        Row("its peak VRAM, GB", "routed", lambda run: peak_gb(run, runs["upscale"]["weights_bytes"]),
            DIFFUSERS, lambda run: peak_gb(run, run["weights_bytes"])),
        Row("upscaling with global heads, s", "global", seconds("stages", "all"), DIFFUSERS, seconds("stages", "dit", "decode")),
        Row("upscaling with TAEHV, s", "light", seconds("stages", "all"), DIFFUSERS, seconds("stages", "dit", "taehv")),
        Row("oasis-infer, % of the time in the model", "upscale", busy_percent),
        Row("a step of stage1.yaml, s", "stage1", lambda run: run["step_seconds"], PYTORCH_STEP, seconds("stages", "step")),
        Row("a step with the EMA, timed part by part, s", "train-step", lambda run: run["step_seconds"],
            PYTORCH_STEP, seconds("stages", "step")),
        Row("window attention, s", "attention", seconds("kinds", "window"), FLEX, seconds("kinds", "forward")),
        Row("window attention with backward, s", "attention", seconds("kinds", "window", "window backward"),
            FLEX, seconds("kinds", "with backward")),
    ]


def summarise(runs: Mapping[str, Any], sizes: Mapping[str, str], mocked: bool = False) -> list[str]:
    """Returns the lines of a Markdown table. `runs` has the JSON of the steps that passed; a dash marks what they lack."""
    def read(figure: Optional[Figure], step: str) -> Optional[float]:
        try:
            return figure(runs[step]) if figure else None
        except KeyError:
            return None

    def line(work: str, size: str, ours: Optional[float], *peers: Optional[float]) -> str:
        values = [ours, *(value for theirs in peers for value in (theirs, ours and theirs and theirs / ours))]
        cells = (f"{value:.3g}" if value else "-" for value in values)
        return f"| {work} | {size} | {' | '.join(cells)} |"

    lines = [line(row.work, sizes[row.step], read(row.ours, row.step),
                  *(read(row.theirs, peer) if sizes.get(peer) == sizes[row.step] else None for peer in row.peer_steps))
             for row in compared_rows(runs) if row.step in sizes]
    lines += [line(f"{row['name']} beside its fallback, s", "", row["fused_seconds"], row["plain_seconds"], None)
              for row in runs.get("kernel-times", {}).get("kernels", []) if row.get("fused_seconds")]
    header = f"| {'MOCKED ' * mocked}work | size | OASIS | eager peer | eager / OASIS | compiled peer | compiled / OASIS |"
    return ["", header, "|---|---|--:|--:|--:|--:|--:|", *lines, "", METHOD, ""] if lines else []
