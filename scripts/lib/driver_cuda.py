"""Prints the newest CUDA version that the driver library supports, such as 13000 for 13.0, or fails if there is none.

With --initialise, the version is followed by the status of cuInit.
"""

import ctypes
import sys

library = ctypes.CDLL("libcuda.so.1")
version = ctypes.c_int()
if library.cuDriverGetVersion(ctypes.byref(version)) != 0 or version.value <= 0:
    sys.exit("libcuda.so.1 reports no version")
print(version.value, flush=True)
if "--initialise" in sys.argv:
    print(library.cuInit(0))
