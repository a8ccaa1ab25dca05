"""Scores frames with IQA-PyTorch for oasis-eval, which passes this text to `python3 -c`.

The arguments are DEVICE, THREADS, and "download" or "offline". Descriptor 3 is a socket. A request
is a line of JSON that names a metric and lists frames, followed by their pixels. The reply is a line
of JSON: a score, the metric's description if there were no frames, or an error with an exit code.
The file must parse under Python 3.6, so that it can ask for a newer one.
"""
import sys

if not getattr(sys.flags, "safe_path", False):
    del sys.path[0]  # Before Python 3.11, -c always adds the working directory.

import functools
import json
import logging
import math
import os
import select
import shlex
import socket
import threading
import traceback
from typing import Any

FAILED, REFUSED, OUT_OF_MEMORY = 1, 2, 4
UNSUPPORTED = {
    "FID": "it scores whole sets, not images",
    "InceptionScore": "it scores whole sets, not images",
    "CLIPScore": "it needs captions",
    "fgresq_pair": "it ranks two images, and gives no single score",
}
# CLIP needs pkg_resources, which setuptools 82 has dropped. Q-Align needs icecream without declaring it.
PACKAGES = "pyiqa 'setuptools<82' icecream"
# After pip has installed OASIS, activating another environment does not change this Python.
INSTALL = (f"run {shlex.quote(sys.executable)} -m pip install {PACKAGES}" if os.environ.get("OASIS_LAUNCHER_PYTHON")
           else f"in a virtual environment, run pip install {PACKAGES}")


class Refusal(Exception):
    """The user must change the command or the installation."""


class DownloadBlocked(OSError):
    """Libraries take an OSError for a missing network, and then use their caches."""


def block_network(event: str, arguments: Any) -> None:
    if event == "socket.getaddrinfo" or (event == "socket.connect" and arguments[0].family != socket.AF_UNIX):
        raise DownloadBlocked("downloads are not allowed")


def exit_with_parent(connection: socket.socket) -> None:
    hangup = select.poll()
    hangup.register(connection, select.POLLHUP)
    hangup.poll()
    os._exit(0)


@functools.lru_cache(maxsize=None)
def load(name: str, device: str, threads: int) -> Any:
    if sys.version_info < (3, 8):
        raise Refusal(f"{sys.executable} is older than Python 3.8; put a newer python3 on the PATH")
    try:
        import pyiqa
        import torch
        from pyiqa.default_model_configs import DEFAULT_CONFIGS
    except ImportError as error:
        raise Refusal(f"{sys.executable} cannot import pyiqa ({error}); {INSTALL}. "
                      "The licence of pyiqa is non-commercial") from error
    known = {key.lower(): key for key in DEFAULT_CONFIGS}
    if name not in known:
        raise Refusal(f"pyiqa {pyiqa.__version__} has no such metric; pyiqa.list_models() lists them")
    reason = UNSUPPORTED.get(name) or UNSUPPORTED.get(DEFAULT_CONFIGS[known[name]]["metric_opts"]["type"])
    if reason:
        raise Refusal(f"{reason}; run pyiqa itself for this metric")
    if device != "cpu" and not torch.cuda.is_available():
        raise Refusal(f"the torch of {sys.executable} cannot use {device}; pass --device cpu")
    if device.startswith("cuda:"):
        torch.cuda.set_device(device)  # Some metrics call .cuda(), which would mean GPU 0.
    torch.set_num_threads(threads)
    return pyiqa.create_metric(known[name], device=torch.device(device))


def describe(metric: Any, name: str) -> "dict[str, Any]":
    return {
        "version": sys.modules["pyiqa"].__version__,
        "needs_reference": metric.metric_mode == "FR",
        "higher_is_better": not metric.lower_better and name != "dmm",  # pyiqa misdeclares this distance.
    }


def score(metric: Any, shape: "list[int]", frames: "list[bytearray]") -> "dict[str, Any]":
    import torch

    def as_image(pixels: bytearray) -> Any:
        if len(pixels) == math.prod(shape):
            return torch.frombuffer(pixels, dtype=torch.uint8).view(1, *shape).float() / 255
        return torch.frombuffer(pixels, dtype=torch.float32).view(1, *shape)

    torch.manual_seed(0)  # A metric that draws random numbers must not depend on earlier clips.
    return {"score": repr(float(metric(*map(as_image, frames))))}  # JSON has no NaN or infinity.


def explain(error: Exception, has_frames: bool) -> "dict[str, Any]":
    if isinstance(error, Refusal):
        return {"code": REFUSED, "error": str(error)}
    if isinstance(error, ImportError):
        advice = INSTALL if "pkg_resources" in str(error) or "icecream" in str(error) else "install it"
        return {"code": REFUSED, "error": f"{sys.executable} lacks a package ({error}); {advice}"}
    causes = traceback.format_exc()  # Libraries wrap these errors in their own.
    if "download" not in sys.argv and any(
            name in causes for name in ("DownloadBlocked", "OfflineModeIsEnabled", "LocalEntryNotFoundError")):
        return {"code": REFUSED, "error": "its weights are not in pyiqa's cache; pass --download-weights, without --offline"}
    lacks_memory = any(text in causes for text in ("MemoryError", "out of memory", "allocate memory", "bad_alloc"))
    if "unable to find an engine" in causes:  # torch also says so if cuDNN's workspace does not fit.
        lacks_memory = lacks_memory or sys.modules["torch"].cuda.memory_stats().get("num_ooms", 0) > 0
    summary = f"pyiqa raised {type(error).__name__}: {error}".splitlines()[0]
    from_system = isinstance(error, OSError) or any(text in str(error) for text in ("CUDA", "CUBLAS", "CUDNN", "cuDNN"))
    if has_frames and not lacks_memory and not from_system:
        return {"score": "nan", "error": summary}  # The caller decides whether a flat frame explains it.
    return {"code": OUT_OF_MEMORY if lacks_memory else FAILED, "error": summary}


def serve(device: str, threads: str, network: str) -> None:
    connection = socket.socket(fileno=3)
    connection.set_inheritable(False)
    threading.Thread(target=exit_with_parent, args=(connection,), daemon=True).start()
    logging.disable(logging.INFO)
    if network == "offline" and hasattr(sys, "addaudithook"):
        os.environ["HF_HUB_OFFLINE"] = "1"
        sys.addaudithook(block_network)
    requests = connection.makefile("rb")
    for line in requests:
        request = json.loads(line)
        frames = [bytearray(requests.read(size)) for size in request["bytes"]]
        try:
            metric = load(request["metric"], device, int(threads))
            reply = score(metric, request["shape"], frames) if frames else describe(metric, request["metric"])
        except Exception as error:
            reply = explain(error, bool(frames))
        connection.sendall(json.dumps(reply, ensure_ascii=False).encode(errors="replace") + b"\n")


if __name__ == "__main__":
    serve(*sys.argv[1:])
