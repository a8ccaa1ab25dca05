"""Stand-ins for pyiqa and torch that start at once. Python imports this file from PYTHONPATH.

Every metric scores a frame by its width. FAULT names what goes wrong with frames 32 pixels wide.
FLAT does so for frames whose first and middle pixels are black.
"""
import functools
import os
import signal
import socket
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any


class Image:
    def __init__(self, pixels: bytearray) -> None:
        self.is_black = pixels[0] == pixels[len(pixels) // 2] == 0

    def view(self, *shape: int) -> "Image":
        self.width = shape[-1]
        return self

    def float(self) -> "Image":
        return self

    def __truediv__(self, _: int) -> "Image":
        return self


class Metric:
    def __init__(self, name: str, device: str) -> None:
        print("pyiqa prints to standard output", flush=True)
        self.lower_better = name != "dmm"
        self.metric_mode = "FR" if name == "paired" else "NR"
        if name == "clipiqa":
            raise ModuleNotFoundError("No module named 'pkg_resources'")
        if name == "downloads":
            with socket.create_server(("127.0.0.1", 0)) as server:
                socket.create_connection(server.getsockname()).close()

    def __call__(self, *images: Image) -> float:
        assert len(images) == (2 if self.metric_mode == "FR" else 1)
        fault = os.environ.get("FAULT") if images[0].width == 32 else None
        if images[0].is_black:
            fault = os.environ.get("FLAT", fault)
        if fault == "nan":
            return float("nan")
        if fault == "error":
            raise RuntimeError("linalg.svd: the algorithm failed to converge")
        if fault == "gpu":
            raise RuntimeError("CUDA error: an illegal memory access")
        if fault == "death":
            os.kill(os.getpid(), signal.SIGKILL)
        if fault == "memory":
            raise MemoryError
        if fault in ("workspace", "engine"):
            raise RuntimeError("GET was unable to find an engine to execute this computation")
        if fault == "hang":
            Path("pid.part").write_text(str(os.getpid()))
            os.rename("pid.part", "pid")
            signal.pause()
        return images[0].width


TYPES = {"paired": "", "Blind": "", "downloads": "", "fid": "FID", "inception_score": "InceptionScore",
         "dmm": "DMM", "fgresq_pair": "FGResQ", "clipiqa": "CLIPIQA"}
MODULES: "dict[str, Any]" = {
    "torch": SimpleNamespace(device=str, set_num_threads=int, manual_seed=int, uint8=None,
                             frombuffer=lambda pixels, dtype: Image(pixels),
                             cuda=SimpleNamespace(
                                 memory_stats=lambda: {"num_ooms": int(os.environ.get("FAULT") == "workspace")})),
    "pyiqa": SimpleNamespace(__version__=os.environ.get("PYIQA_VERSION", "1.0"), create_metric=Metric),
    "pyiqa.default_model_configs": SimpleNamespace(
        DEFAULT_CONFIGS={name: {"metric_opts": {"type": kind}} for name, kind in TYPES.items()}),
}
if os.environ.get("FAULT") == "missing":
    MODULES["pyiqa"] = None
if os.environ.get("FAULT") == "python3.8":
    del functools.cache
if os.environ.get("FAULT") == "python3.7":
    vars(sys)["version_info"] = (3, 7, 0)
sys.modules.update(MODULES)
