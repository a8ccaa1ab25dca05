"""Reads what a case has written, and measures how two such results differ."""

import array
import base64
import dataclasses
import math
import operator
import re
import subprocess
from pathlib import Path
from typing import Optional

from trained_tensors import Errors, Measure, Trained, distance, joined_tensors, norm, read_trained

TIMES = re.compile("seconds|time|memory|bytes|_gb|wait|per_second")


@dataclasses.dataclass
class Results:
    values: dict[str, array.array]  # "pixels", "numbers" and "weights", if the case has them
    trained: Trained

    def sizes(self) -> dict[object, int]:
        return {key: len(values) for key, values in [*self.values.items(), *self.trained.tensors.items()]}


def pixels(path: Path) -> list[float]:
    """All samples in the file's own format, as 8-bit code values."""
    done = subprocess.run(["ffmpeg", "-nostdin", "-i", path, "-f", "rawvideo", "-"], capture_output=True, check=True)
    form = re.findall(rb"Video: rawvideo[^,]*, (\w+)", done.stderr)[-1].decode()
    if not form.endswith(("le", "be")):
        return list(done.stdout)
    words = array.array("H", done.stdout)
    if form.endswith("be"):
        words.byteswap()
    unit = 2 ** (min(16, int(form[-4:-2])) - 8)
    return [word / unit for word in words]


def page_pixels(page: Path) -> list[float]:
    """Returns the grey pixel values of the JPEG images embedded in an HTML page."""
    images = re.findall(r"data:image/jpeg;base64,([\w+/=]+)", page.read_text())
    decode = "ffmpeg -v error -f jpeg_pipe -i - -f rawvideo -pix_fmt gray -".split()
    return list(subprocess.check_output(decode, input=b"".join(map(base64.b64decode, images))))


def numbers(path: Path) -> list[float]:
    rows = [line.split(",") for line in path.read_text().splitlines()[1:] if not TIMES.search(line)]
    return [float(cell) for row in rows for cell in row if re.fullmatch(r"-?(nan|inf|[\d.]+(e[-+]?\d+)?)", cell)]


def read_results(folder: Path) -> Results:
    found: dict[str, array.array] = {"pixels": array.array("f"), "numbers": array.array("d"), "weights": array.array("f")}
    for path in sorted([*folder.glob("out.*"), *folder.glob("out/*")]):
        if path.suffix in (".mkv", ".mp4") or path.name == "out.png":
            found["pixels"].fromlist(pixels(path))
        elif path.name == "out.html":
            found["pixels"].fromlist(page_pixels(path))
        elif path.suffix == ".csv":
            found["numbers"].fromlist(numbers(path))
    for path in folder.glob("start/projector.safetensors"):
        found["weights"] += joined_tensors(path)
    for path in folder.glob("validation.json"):
        found["numbers"].extend(map(float, re.findall(r'change": ([^,\s]+)', path.read_text())))
    return Results({kind: values for kind, values in found.items() if values}, read_trained(folder))


def differences(cpu: Results, gpu: Results, noise: Optional[Errors] = None) -> dict[str, Measure]:
    """The measures that cases.txt describes."""
    if not cpu.values or cpu.sizes() != gpu.sizes():
        raise RuntimeError("the results are missing or differ in size")
    measures: dict[str, Measure] = {}
    for kind, expected in cpu.values.items():
        found = gpu.values[kind]
        if kind == "weights":  # a NaN fails every limit
            measures[kind] = Measure(distance(expected, found) / norm(expected))
        elif kind == "pixels":  # decoded from integers, so never NaN
            changes = list(map(operator.sub, expected, found))
            measures["max"] = Measure(max(map(abs, changes)))
            measures["rms"] = Measure(math.hypot(*changes) / math.sqrt(len(changes)))
        else:
            errors = [0 if a == b else math.inf if math.isnan(a - b) else abs(a - b) for a, b in zip(expected, found)]
            measures[kind] = Measure(max(error and error / (abs(a) + 1e-4) for error, a in zip(errors, expected)))
    if cpu.trained.tensors:
        measures |= cpu.trained.measures(gpu.trained, noise or {})
    return measures


def report_rows(folder: Path, table: str) -> list[tuple[float, str]]:
    """Number and label of the rows of one table, in the mock's reports of a run."""
    rows = [line.split("\t") for report in folder.glob("reports/*") for line in report.read_text().splitlines()]
    return [(float(row[1]), row[2]) for row in rows if row[0] == table]
