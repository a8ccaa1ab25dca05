"""OASIS for PyTorch: routed attention, degradations, metrics, video super-resolution models and their trainer.

The implementation is the C++ library of the OASIS programs. See docs/python.md.
"""

from . import _adapter_cost, diffusers, metrics  # noqa: F401 (importing _adapter_cost registers its callback)
from ._adapter import Adapter, DitSizes, TokenGrid, register_adapter
from ._attention import attention
from ._custom_metrics import register_metric
from ._dataset import current_step
from ._degrade import degrade
from ._library import VERSION
from ._losses import Critic, LossInputs, images
from ._main import main
from ._network import Network, load
from ._operators import Choice, Draws, Range, register_operator
from ._training import StepInfo, TrainingResult, train, train_main
from ._upscale import Upscaler, upscale

__version__ = VERSION
__all__ = [
    "Adapter",
    "Choice",
    "Critic",
    "DitSizes",
    "Draws",
    "LossInputs",
    "Network",
    "Range",
    "StepInfo",
    "TokenGrid",
    "TrainingResult",
    "Upscaler",
    "attention",
    "current_step",
    "degrade",
    "diffusers",
    "images",
    "load",
    "main",
    "metrics",
    "register_adapter",
    "register_metric",
    "register_operator",
    "train",
    "train_main",
    "upscale",
]
