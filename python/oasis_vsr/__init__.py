"""OASIS for PyTorch: routed attention, degradations, metrics and video super-resolution models.

The implementation is the C++ library of the OASIS programs. See docs/python.md.
"""

from . import diffusers, metrics
from ._attention import attention
from ._degrade import degrade
from ._library import VERSION
from ._network import Network, load
from ._upscale import Upscaler, upscale

__version__ = VERSION
__all__ = ["Network", "Upscaler", "attention", "degrade", "diffusers", "load", "metrics", "upscale"]
