"""ballast.py GB COMMAND...: runs a command with only that much VRAM free on the first GPU, and prints the most that it took."""

import ctypes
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

    def free_bytes(self) -> int:
        free, total = ctypes.c_size_t(), ctypes.c_size_t()
        self.call("cuMemGetInfo_v2", ctypes.byref(free), ctypes.byref(total))
        return free.value


def main() -> int:
    driver = Driver()
    surplus = driver.free_bytes() - int(float(sys.argv[1]) * 1e9)
    if surplus > 0:
        driver.call("cuMemAlloc_v2", ctypes.byref(ctypes.c_uint64()), ctypes.c_size_t(surplus))
    before = least = driver.free_bytes()
    with subprocess.Popen(sys.argv[2:]) as command:
        while command.poll() is None:
            least = min(least, driver.free_bytes())
            time.sleep(0.02)
    print(f"ballast: {before / 1e9:.1f} GB of VRAM were free; the command took {(before - least) / 1e9:.1f} GB, with its CUDA context")
    return command.returncode if command.returncode >= 0 else 128 - command.returncode


if __name__ == "__main__":
    sys.exit(main())
