"""Stand-ins for pyiqa and torch that start at once. Python imports this file from PYTHONPATH.

Every metric scores a frame by its width. FAULT names what goes wrong with frames 32 pixels wide.
"""
import os
import signal
import socket
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any


class Image:
    def view(self, *shape: int) -> "Image":
        self.width = shape[-1]
        return self

    def float(self) -> "Image":
        return self

    def __truediv__(self, _: int) -> "Image":
        return self


class Metric:
    lower_better = True

    def __init__(self, name: str, device: str) -> None:
        print("pyiqa prints to standard output", flush=True)
        self.metric_mode = "FR" if name == "paired" else "NR"
        if name == "downloads":
            with socket.create_server(("127.0.0.1", 0)) as server:
                socket.create_connection(server.getsockname()).close()

    def __call__(self, *images: Image) -> int:
        assert len(images) == (2 if self.metric_mode == "FR" else 1)
        fault = os.environ.get("FAULT") if images[0].width == 32 else None
        if fault == "death":
            os.kill(os.getpid(), signal.SIGKILL)
        if fault == "memory":
            raise MemoryError
        if fault == "hang":
            Path("pid.part").write_text(str(os.getpid()))
            os.rename("pid.part", "pid")
            signal.pause()
        return images[0].width


TYPES = {"paired": "", "Blind": "", "downloads": "", "fid": "FID", "inception_score": "InceptionScore"}
MODULES: dict[str, Any] = {
    "torch": SimpleNamespace(device=str, set_num_threads=int, manual_seed=int, uint8=None,
                             frombuffer=lambda pixels, dtype: Image()),
    "pyiqa": SimpleNamespace(__version__=os.environ.get("PYIQA_VERSION", "1.0"), create_metric=Metric),
    "pyiqa.default_model_configs": SimpleNamespace(
        DEFAULT_CONFIGS={name: {"metric_opts": {"type": kind}} for name, kind in TYPES.items()}),
}
if os.environ.get("FAULT") == "missing":
    MODULES["pyiqa"] = None
sys.modules.update(MODULES)
