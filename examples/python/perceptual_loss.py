"""oasis-train with a perceptual loss on the features of a frozen VGG-19, as in ESRGAN. It needs torchvision.

    python perceptual_loss.py --config mini-stage2.yaml --set custom.weight=0.05
"""

from collections.abc import Mapping
from typing import Any

import torch
import torchvision
from torch import Tensor, nn

import oasis_vsr as ov


class Perceptual(nn.Module):
    """The L1 distance between the outputs of some layers of `features`."""

    def __init__(self, features: nn.Sequential, layers: list[int], weight: float) -> None:
        super().__init__()
        self.features = features[: max(layers) + 1]
        self.layers = layers
        self.weight = weight
        self.register_buffer("mean", torch.tensor([0.485, 0.456, 0.406]).view(3, 1, 1))
        self.register_buffer("std", torch.tensor([0.229, 0.224, 0.225]).view(3, 1, 1))

    def forward(self, inputs: ov.LossInputs) -> Tensor:
        output, target = ((ov.images(clip) - self.mean) / self.std for clip in (inputs.video, inputs.hq))
        distances = []
        for index, layer in enumerate(self.features):
            output, target = layer(output), layer(target)
            if index in self.layers:
                distances.append((output - target).abs().mean())
        return self.weight * torch.stack(distances).mean()


def losses(settings: Mapping[str, Any]) -> dict[str, nn.Module]:
    vgg = torchvision.models.vgg19(weights="IMAGENET1K_V1")
    layers = settings.get("layers", [7, 16, 25])  # conv2_2, conv3_4 and conv4_4, before their ReLUs
    return {"vgg": Perceptual(vgg.features, layers, settings.get("weight", 0.01))}


if __name__ == "__main__":
    ov.train_main(losses=losses)
