"""Reads what a case has written, and measures how two such results differ."""

import array
import base64
import math
import operator
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from safetensors_io import read_tensors

Results = dict[str, array.array]

TIMES = re.compile("seconds|time|memory|bytes|_gb|wait|per_second")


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
    found: Results = {"pixels": array.array("f"), "numbers": array.array("d"), "weights": array.array("f"),
                      "gradients": array.array("f")}
    for path in sorted([*folder.glob("out.*"), *folder.glob("out/*"), *folder.glob("out/model/*"),
                        *folder.glob("start/projector.*")]):
        if path.suffix in (".mkv", ".mp4") or path.name == "out.png":
            found["pixels"].fromlist(pixels(path))
        elif path.name == "out.html":
            found["pixels"].fromlist(page_pixels(path))
        elif path.suffix == ".csv":
            found["numbers"].fromlist(numbers(path))
        elif path.suffix == ".safetensors":
            for _, (_, values) in sorted(read_tensors(path).items()):
                found["weights"] += values
    for path in folder.glob("validation.json"):
        found["numbers"].extend(map(float, re.findall(r'change": ([^,\s]+)', path.read_text())))
    for path in sorted(folder.glob("out/checkpoints/*/optimizer-*.safetensors")):
        found["gradients"] += read_tensors(path)["exp_avg"][1]
    return {kind: values for kind, values in found.items() if values}


def slices(values: array.array) -> Iterator[tuple[float, ...]]:
    """Yields the values in parts, since millions of Python floats at once take much time and memory."""
    return (tuple(values[first : first + 4096]) for first in range(0, len(values), 4096))


def differences(cpu: Results, gpu: Results) -> dict[str, float]:
    """The measures that cases.txt describes."""
    if not cpu or {kind: len(cpu[kind]) for kind in cpu} != {kind: len(gpu[kind]) for kind in gpu}:
        raise RuntimeError("the results are missing or differ in size")
    measures: dict[str, float] = {}
    for kind in cpu:
        if kind in ("weights", "gradients"):  # a NaN fails every limit
            parts = [(math.dist(a, b), math.hypot(*a)) for a, b in zip(slices(cpu[kind]), slices(gpu[kind]))]
            distance, norm = (math.hypot(*column) for column in zip(*parts))
            measures[kind] = distance / norm
        elif kind == "pixels":  # decoded from integers, so never NaN
            changes = list(map(operator.sub, cpu[kind], gpu[kind]))
            measures["max"] = max(map(abs, changes))
            measures["rms"] = math.hypot(*changes) / math.sqrt(len(changes))
        else:
            errors = [0 if a == b else math.inf if math.isnan(a - b) else abs(a - b) for a, b in zip(cpu[kind], gpu[kind])]
            measures[kind] = max(error and error / (abs(a) + 1e-4) for error, a in zip(errors, cpu[kind]))
    return measures


def report_rows(folder: Path, table: str) -> list[tuple[float, str]]:
    """Number and label of the rows of one table, in the mock's reports of a run."""
    rows = [line.split("\t") for report in folder.glob("reports/*") for line in report.read_text().splitlines()]
    return [(float(row[1]), row[2]) for row in rows if row[0] == table]
