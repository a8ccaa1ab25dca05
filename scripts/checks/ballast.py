"""ballast.py GB COMMAND...: runs a command as if the first GPU had only that much VRAM, and prints the most that it took."""

import ctypes
import os
import subprocess
import sys
import time


class Driver:
    def __init__(self) -> None:
        self.library = ctypes.CDLL("libcuda.so.1")
        device, context = ctypes.c_int(), ctypes.c_void_p()
        self.call("cuInit", 0)
        self.call("cuDeviceGet", ctypes.byref(device), 0)
        self.call("cuDevicePrimaryCtxRetain", ctypes.byref(context), device)
        self.call("cuCtxSetCurrent", context)

    def call(self, function: str, *arguments: object) -> None:
        if status := getattr(self.library, function)(*arguments):
            sys.exit(f"error: {function} failed with CUDA error {status}")

    def free_and_total_bytes(self) -> tuple[int, int]:
        free, total = ctypes.c_size_t(), ctypes.c_size_t()
        self.call("cuMemGetInfo_v2", ctypes.byref(free), ctypes.byref(total))
        return free.value, total.value


def main() -> int:
    driver, wanted = Driver(), int(float(sys.argv[1]) * 1e9)
    free, total = driver.free_and_total_bytes()
    if free > wanted:
        driver.call("cuMemAlloc_v2", ctypes.byref(ctypes.c_uint64()), ctypes.c_size_t(free - wanted))
    # The trainer leaves a fraction of the total VRAM unused. With this limit, that is the total of the smaller GPU.
    os.environ["PYTORCH_ALLOC_CONF"] = f"per_process_memory_fraction:{min(1, wanted / total):.6f}"
    os.environ.pop("PYTORCH_CUDA_ALLOC_CONF", None)  # an older name, which would have priority
    before = least = driver.free_and_total_bytes()[0]
    with subprocess.Popen(sys.argv[2:]) as command:
        while command.poll() is None:
            least = min(least, driver.free_and_total_bytes()[0])
            time.sleep(0.02)
    print(f"ballast: {before / 1e9:.1f} GB of VRAM were free; the command took {(before - least) / 1e9:.1f} GB, with its CUDA context")
    return command.returncode if command.returncode >= 0 else 128 - command.returncode


if __name__ == "__main__":
    sys.exit(main())
