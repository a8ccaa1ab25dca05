"""Reads and writes the float tensors of safetensors files with Python's standard library."""

import array
import json
import pathlib
import struct

Tensors = dict[str, tuple[list[int], array.array]]


def read_safetensors(path: pathlib.Path) -> tuple[dict, bytes]:
    data = path.read_bytes()
    (size,) = struct.unpack_from("<Q", data)
    return json.loads(data[8 : 8 + size]), data[8 + size :]


def read_tensors(path: pathlib.Path) -> Tensors:
    """The fp32 and bf16 tensors of a safetensors file."""
    header, data = read_safetensors(path)
    tensors = {}
    for name, entry in header.items():
        if entry.get("dtype") not in ("F32", "BF16"):
            continue
        raw = data[slice(*entry["data_offsets"])]
        if entry["dtype"] == "BF16":
            wide = bytearray(2 * len(raw))
            wide[2::4], wide[3::4] = raw[::2], raw[1::2]
            raw = bytes(wide)
        tensors[name] = entry["shape"], array.array("f", raw)
    return tensors


def write_tensors(path: pathlib.Path, tensors: Tensors) -> None:
    header, end = {}, 0
    for name, (shape, values) in tensors.items():
        header[name] = {"dtype": "F32", "shape": shape, "data_offsets": [end, end := end + 4 * len(values)]}
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    path.write_bytes(struct.pack("<Q", len(text)) + text + b"".join(values.tobytes() for _, values in tensors.values()))
