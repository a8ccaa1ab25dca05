"""oasis-train with a critic that has a buffer. It only opens the stored run; edit it when the API changes."""

import torch
from torch import Tensor, nn

import oasis_vsr as ov


class Anchored(ov.Critic):
    """Its losses depend on a running mean of its scores, so a resume without that buffer gives other values."""

    mean: Tensor

    def __init__(self) -> None:
        super().__init__()
        self.score = nn.Conv2d(3, 1, 1)
        self.register_buffer("mean", torch.zeros(()))

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        return (self.score(ov.images(inputs.video)) - self.mean).square().mean()

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        real = self.score(ov.images(inputs.hq)).mean()
        self.mean.lerp_(real.detach(), 0.5)
        return (real - 1).square() + self.score(ov.images(inputs.video)).square().mean()


if __name__ == "__main__":
    ov.train_main(losses=lambda settings: {"anchored": Anchored()})
