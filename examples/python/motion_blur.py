"""oasis-train with motion blur as a degradation operator. examples/recipe has the same operator in C++.

    python motion_blur.py --config mini-stage1.yaml --set degradation=../recipe/motion1.yaml --preview 4
"""

import torch.nn.functional as F
from torch import Tensor

import oasis_vsr as ov


def motion_blur(frames: list[Tensor], draws: ov.Draws) -> list[Tensor]:
    """Averages each frame along a horizontal or vertical line."""
    blurred = []
    for t, frame in enumerate(frames):
        radius = int(draws.number("length", t) / 2)
        x, y = (radius, 0) if draws.choice("direction", t) == "horizontal" else (0, radius)
        padded = F.pad(frame, (x, x, y, y), mode="replicate")
        blurred.append(F.avg_pool2d(padded, (2 * y + 1, 2 * x + 1), stride=1))
    return blurred


ov.register_operator("motion_blur", motion_blur, length=ov.Range(1, 15), direction=ov.Choice(horizontal=3, vertical=1))

if __name__ == "__main__":
    ov.train_main()
