"""oasis-train with a GAN loss. The discriminator is a U-Net with spectral normalisation, which judges every pixel.

    python discriminator.py --config mini-stage2.yaml --set optimizer.critic_lr=1e-4 --set custom.width=16
"""

from collections.abc import Mapping
from typing import Any

import torch.nn.functional as F
from torch import Tensor, nn
from torch.nn.utils.parametrizations import spectral_norm

import oasis_vsr as ov


def block(channels_in: int, channels_out: int, stride: int = 1) -> nn.Module:
    return nn.Sequential(spectral_norm(nn.Conv2d(channels_in, channels_out, 3, stride, 1)), nn.LeakyReLU(0.2))


class Gan(ov.Critic):
    def __init__(self, width: int, weight: float) -> None:
        super().__init__()
        self.weight = weight
        self.first = block(3, width)
        self.down = nn.ModuleList([block(width, 2 * width, stride=2), block(2 * width, 4 * width, stride=2)])
        self.up = nn.ModuleList([block(4 * width, 2 * width), block(2 * width, width)])
        self.last = nn.Conv2d(width, 1, 3, padding=1)

    def forward(self, clip: Tensor) -> Tensor:
        """Returns a logit for each pixel, which is high where the clip looks real."""
        x = self.first(ov.images(clip))
        skips = []
        for layer in self.down:
            skips.append(x)
            x = layer(x)
        for layer, skip in zip(self.up, reversed(skips)):
            x = skip + layer(F.interpolate(x, size=skip.shape[-2:], mode="bilinear"))
        return self.last(x)

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        return self.weight * F.softplus(-self(inputs.video)).mean()

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        return F.softplus(-self(inputs.hq)).mean() + F.softplus(self(inputs.video)).mean()


def losses(settings: Mapping[str, Any]) -> dict[str, nn.Module]:
    return {"gan": Gan(settings.get("width", 64), settings.get("weight", 0.01))}


if __name__ == "__main__":
    ov.train_main(losses=losses)
