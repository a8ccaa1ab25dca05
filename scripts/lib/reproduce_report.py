"""Writes the report.md of scripts/reproduce from whatever it has finished: `reproduce_report.py WORK_FOLDER EXIT_CODE`."""

from __future__ import annotations

import contextlib
import json
import os
import platform
import re
import shlex
import subprocess
import sys
from collections import Counter
from datetime import timedelta
from pathlib import Path

from reproduce_data import read_json, read_text
from reproduce_facts import final_model_key, hours
from reproduce_stages import Stage, stages

ROOT = Path(__file__).resolve().parents[2]


def output_of(*command: str | Path) -> str:
    try:
        return subprocess.run(command, capture_output=True, text=True, check=True, timeout=30).stdout.strip()
    except (OSError, subprocess.SubprocessError):
        return ""


def table(header: list[str], rows: list[list[str]]) -> str:
    lines = [header, ["---"] * len(header), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |" for line in lines)


def machine(_: Path) -> str:
    names = re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())  # ARM CPUs have none
    cpu = names[0] if names else platform.machine()
    ram = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    gpus = output_of("nvidia-smi", "--query-gpu=name,memory.total,driver_version", "--format=csv,noheader")
    return (f"- Commit: {output_of('git', '-C', ROOT, 'describe', '--always', '--dirty', '--abbrev=12') or 'unknown'}\n"
            f"- Host: {len(os.sched_getaffinity(0))} CPUs ({cpu}), {ram / 1e9:.0f} GB of RAM, {platform.platform()}\n"
            f"- GPUs: {'; '.join(gpus.splitlines()) or 'none'}")


def commands(work: Path) -> str:
    rows = []
    for line in read_text(work / "commands.tsv").strip().splitlines():
        command, *end = line.split("\t")
        rows.append([f"`{command}`", *([str(timedelta(seconds=int(end[0]))), end[1]] if end else ["", "interrupted"])])
    return table(["Command", "Time", "Exit code"], rows)


def projector(work: Path) -> str:
    with (Stage(work, "1").output / "start/projector.safetensors").open("rb") as file:
        metadata = json.loads(file.read(int.from_bytes(file.read(8), "little"))).get("__metadata__", {})
    return f"R² of the fit: {float(metadata['r2']):.3f}" if "r2" in metadata else "It was not fitted."


def heads(work: Path) -> str:
    output = Stage(work, "1").output
    routed = output / "head_map.yaml"
    layers = read_text(routed if routed.exists() else output / "model/head_map.yaml").partition("\nlayers:")[2]
    counts = Counter(re.findall(r"[\[,] *[\"']?([a-z]\w*)", re.sub(r"#.*|\(.*?\)", "", layers)))
    return ", ".join(f"{count} {name} ({count / sum(counts.values()):.0%})" for name, count in sorted(counts.items()))


def validation(work: Path) -> str:
    keys = ["metric", "start", "final", "verdict"]
    finished = [stage for stage in stages(work) if not stage.trains]
    rows = [[stage.number, *(f"{comparison[key]:.4f}" if isinstance(comparison[key], float) else str(comparison[key]) for key in keys),
             stage.recommended] for stage in finished if (comparison := stage.result["comparison"])]
    parts = [table(["stage", *keys, "recommended"], rows) if rows else "No stage has ended with a comparison."]
    parts += [f"**{stage.recommended} is over 2 dB below bicubic on the validation clips.**"
              for stage in finished if stage.result.get("below_bicubic")]
    return "\n\n".join(parts)


def scores(work: Path) -> str:
    if any(stage.trains for stage in stages(work)) or read_text(work / "oasis.key").strip() != final_model_key(work):
        return "Not reached."
    ours = read_json(work / "oasis.json")
    bicubic = read_json(work / "bicubic.json") if (work / "bicubic.json").exists() else {}
    baselines = {each.get("set"): each for each in bicubic.get("sets", [bicubic])}
    parts = [f"To use this model: `oasis-infer in.mp4 out.mp4 --model {shlex.quote(Stage(work, '2').recommended)}`"]
    for result in ours.get("sets", [ours]):
        columns = [metric for metric in result["metrics"] if metric["key"] in result["means"]]
        methods = [(each["method"], each["means"]) for each in (result, baselines.get(result.get("set"))) if each]
        methods += [(f"{row['method']} (published)", row["values"]) for row in result["published"]]
        rows = [[name, *(f"{float(values[column['key']]):.{column['decimals']}f}" if column["key"] in values else ""
                         for column in columns)] for name, values in methods]
        notes = [f"protocol {result['protocol']}", *result.get("notes", []), *result["warnings"], *result["deviations"]]
        notes += [f"{each['method']}: the mean of {column['label']} covers only {count} of {len(each['clips'])} clips"
                  for each in (result, baselines.get(result.get("set"), {})) for column in columns
                  if 0 < (count := each.get("mean_clips", {}).get(column["key"], 0)) < len(each["clips"])]
        notes += [f"{metric['key']} was not computed: {metric['reason']}" for metric in result["missing"]]
        notes += [f"published {column['label']}: {row['warnings'][column['key']]} ({row['source']})"
                  for row in result["published"] for column in columns if column["key"] in row["warnings"]]
        notes += [column["definition"] for column in columns if column["key"] == "dover_no_antialias"]
        parts.append(table([result.get("set", "sample clip"), *(column["label"] for column in columns)], rows))
        parts.append("\n".join(f"- {note}" for note in dict.fromkeys(notes)))
    return "\n\n".join(parts)


def messages(work: Path) -> list[str]:
    """Lists this call's warnings and errors, and then what the stages warned of in earlier calls."""
    lines = {line: line for line in read_text(work / "messages.txt").splitlines()}
    for number in "12":
        with contextlib.suppress(FileNotFoundError, json.JSONDecodeError):
            for line in re.findall("^warning: .*", read_text(Stage(work, number).output / "reproduce.log"), re.MULTILINE):
                lines.setdefault(line, f"Earlier in stage {number}, {line}")
    return list(lines.values())


def main(work: Path, status: int) -> None:
    parts = [f"# {work.name}", f"**Stopped with exit code {status}.**" if status else "Ended with exit code 0."]
    parts += messages(work)
    if status and (work / "failure.txt").exists():
        parts += ["The failed command's output ended with:", f"```text\n{read_text(work / 'failure.txt').strip()}\n```"]
    parts.append(f"The output of all commands is in {work / 'log.txt'}.")
    sections = {"Scores": scores, "Validation": validation, "Projector": projector, "Attention heads": heads,
                "Estimates from the rehearsal": hours, "Machine": machine, "Commands": commands}
    for title, section in sections.items():
        try:
            text = section(work)
        except (FileNotFoundError, json.JSONDecodeError):  # An interrupted program may leave an empty file.
            text = "Not reached."
        parts += [f"## {title}", text]
    (work / "report.md").write_text("\n\n".join(parts) + "\n", encoding="utf-8", errors="backslashreplace")
    print(f"[reproduce] the report is in {work / 'report.md'}")


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
