"""Reads what a case has written, and measures how two such results differ."""

import array
import base64
import math
import operator
import re
import subprocess
from pathlib import Path

from safetensors_io import read_tensors

Results = dict[str, list[float]]

TIMES = re.compile("seconds|time|memory|bytes|_gb|wait|per_second")


def pixels(path: Path) -> list[float]:
    """All samples in the file's own format, as 8-bit code values."""
    probe = "ffprobe -v error -select_streams v -show_entries stream=pix_fmt -of csv=p=0".split()
    form = subprocess.check_output([*probe, path], text=True).strip(", \n").replace("be", "le")
    decode = ["ffmpeg", "-nostdin", "-v", "error", "-i", str(path), "-f", "rawvideo", "-pix_fmt", form, "-"]
    raw = subprocess.check_output(decode)
    if not form.endswith("le"):
        return list(raw)
    unit = 2 ** (min(16, int(form[-4:-2])) - 8)
    return [word / unit for word in array.array("H", raw)]


def page_pixels(page: Path) -> list[float]:
    """Returns the grey pixel values of the JPEG images embedded in an HTML page."""
    images = re.findall(r"data:image/jpeg;base64,([\w+/=]+)", page.read_text())
    decode = "ffmpeg -v error -f jpeg_pipe -i - -f rawvideo -pix_fmt gray -".split()
    return list(subprocess.check_output(decode, input=b"".join(map(base64.b64decode, images))))


def numbers(path: Path) -> list[float]:
    rows = [line.split(",") for line in path.read_text().splitlines()[1:] if not TIMES.search(line)]
    return [float(cell) for row in rows for cell in row if re.fullmatch(r"-?(nan|inf|[\d.]+(e[-+]?\d+)?)", cell)]


def read_results(folder: Path) -> Results:
    found: Results = {"pixels": [], "numbers": [], "weights": [], "gradients": []}
    for path in sorted([*folder.glob("out.*"), *folder.glob("out/*"), *folder.glob("out/model/*"),
                        *folder.glob("start/projector.*")]):
        if path.suffix in (".mkv", ".mp4") or path.name == "out.png":
            found["pixels"] += pixels(path)
        elif path.name == "out.html":
            found["pixels"] += page_pixels(path)
        elif path.suffix == ".csv":
            found["numbers"] += numbers(path)
        elif path.suffix == ".safetensors":
            for _, (_, values) in sorted(read_tensors(path).items()):
                found["weights"] += values
    for path in folder.glob("validation.json"):
        found["numbers"] += map(float, re.findall(r'change": ([^,\s]+)', path.read_text()))
    for path in sorted(folder.glob("out/checkpoints/*/optimizer-*.safetensors")):
        found["gradients"] += read_tensors(path)["exp_avg"][1]
    return {kind: values for kind, values in found.items() if values}


def differences(cpu: Results, gpu: Results) -> dict[str, float]:
    """The measures that cases.txt describes."""
    if not cpu or {kind: len(cpu[kind]) for kind in cpu} != {kind: len(gpu[kind]) for kind in gpu}:
        raise RuntimeError("the results are missing or differ in size")
    measures: dict[str, float] = {}
    for kind in cpu:
        if kind in ("weights", "gradients"):  # millions of values; a NaN fails every limit
            measures[kind] = math.dist(cpu[kind], gpu[kind]) / math.hypot(*cpu[kind])
        elif kind == "pixels":  # decoded from integers, so never NaN
            measures["max"] = max(map(abs, map(operator.sub, cpu[kind], gpu[kind])))
            measures["rms"] = math.dist(cpu[kind], gpu[kind]) / math.sqrt(len(cpu[kind]))
        else:
            errors = [0 if a == b else math.inf if math.isnan(a - b) else abs(a - b) for a, b in zip(cpu[kind], gpu[kind])]
            measures[kind] = max(error and error / (abs(a) + 1e-4) for error, a in zip(errors, cpu[kind]))
    return measures


def report_rows(folder: Path, table: str) -> list[tuple[float, str]]:
    """Number and label of the rows of one table, in the mock's reports of a run."""
    rows = [line.split("\t") for report in folder.glob("reports/*") for line in report.read_text().splitlines()]
    return [(float(row[1]), row[2]) for row in rows if row[0] == table]
