"""Ordinary PyTorch habits in losses, critics and datasets. test_habits.py trains with each row of `HABITS`."""

import copy
import os
import zipfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import cv2
import torch
import torch.nn.functional as F
from torch import Tensor, nn
from torch.nn.utils.parametrizations import spectral_norm
from torch.utils.checkpoint import checkpoint
from torch.utils.data import Dataset, Subset, TensorDataset, random_split

import oasis_vsr as ov
from plain_loop import TIMESTEP
from support import write_clip


def layers() -> nn.Sequential:
    # A linear layer saves other tensors if it is frozen, which the non-reentrant `checkpoint` notices.
    return nn.Sequential(nn.Conv2d(3, 4, 8, 8), nn.Flatten(2), nn.Linear(64, 8), nn.GELU(), nn.Linear(8, 8))


def backbone() -> nn.Module:
    return nn.Sequential(layers(), nn.BatchNorm1d(4), nn.Dropout(0.5)).eval().requires_grad_(False)


class Checkpointed(nn.Module):
    """Checkpoints all layers but the first, whose output requires a gradient, as the reentrant form needs."""

    def __init__(self, reentrant: bool, network: nn.Sequential | None = None) -> None:
        super().__init__()
        self.reentrant, self.network = reentrant, network or layers()

    def forward(self, images: Tensor) -> Any:
        return checkpoint(self.network[1:], self.network[0](images), use_reentrant=self.reentrant)


class Gan(ov.Critic):
    def __init__(self, body: nn.Module | None = None) -> None:
        super().__init__()
        self.body, self.head = body or layers(), nn.Linear(8, 1)

    def forward(self, clip: Tensor) -> Any:
        return self.head(self.body(ov.images(clip)))

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        return F.softplus(-self.forward(inputs.video)).mean()

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        return F.softplus(-self.forward(inputs.hq)).mean() + F.softplus(self.forward(inputs.video)).mean()


class Features(nn.Module):
    def __init__(self, network: nn.Module) -> None:
        super().__init__()
        self.network = network

    def forward(self, inputs: ov.LossInputs) -> Tensor:
        return 100 * F.mse_loss(self.network(ov.images(inputs.video)), self.network(ov.images(inputs.hq)))


class R1(Gan):
    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        real = inputs.hq.detach().requires_grad_()
        (gradient,) = torch.autograd.grad(self.forward(real).sum(), real, create_graph=True)
        return super().critic_loss(inputs) + gradient.square().sum()


class Clipped(Gan):
    """Clips its weights before it uses them, as WGAN does."""

    def forward(self, clip: Tensor) -> Any:
        for parameter in self.parameters():
            parameter.data.clamp_(-0.05, 0.05)
        return super().forward(clip)


class Autocast(Gan):
    def forward(self, clip: Tensor) -> Any:
        with torch.autocast("cpu", torch.bfloat16):
            return super().forward(clip).float()


class Toggling(Gan):
    """Freezes itself for the model's loss, as most GAN code does."""

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        self.requires_grad_(False)
        return super().model_loss(inputs)

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        self.requires_grad_(True)
        return super().critic_loss(inputs)


class SwitchingModes(Gan):
    def __init__(self) -> None:
        super().__init__(Checkpointed(True, layers().append(nn.BatchNorm1d(4))))

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        self.eval()
        return 10 * super().model_loss(inputs)

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        self.train()
        return super().critic_loss(inputs)


class Averaged(Gan):
    """Gives the model the features of a moving average of its body."""

    def __init__(self) -> None:
        super().__init__()
        self.average = Features(copy.deepcopy(self.body)).requires_grad_(False)
        self.step = -1

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        if self.step != inputs.step:  # once in a step, on any number of ranks
            self.step = inputs.step
            for average, parameter in zip(self.average.parameters(), self.body.parameters(), strict=True):
                average.data.lerp_(parameter.data, 0.5)
        return self.average.forward(inputs)


class LateGan(Gan):
    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        return super().critic_loss(inputs) if inputs.step > 0 else torch.tensor(0.0)


class Balanced(nn.Module):
    mean: Tensor

    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("mean", torch.ones(()))

    def forward(self, inputs: ov.LossInputs) -> Tensor:
        error = F.mse_loss(inputs.video, inputs.hq)
        self.mean.data.lerp_(error.detach(), 0.5)
        return error / self.mean.clone()


class InParts(ov.Critic):
    """Returns dicts, with a part that has no gradient."""

    def __init__(self) -> None:
        super().__init__()
        self.gan = Gan()

    def model_loss(self, inputs: ov.LossInputs) -> dict[str, Tensor]:
        return {"fooling": self.gan.model_loss(inputs), "l1": F.l1_loss(inputs.video, inputs.hq), "one": torch.ones(())}

    def critic_loss(self, inputs: ov.LossInputs) -> dict[str, Tensor]:
        return {"real": F.softplus(-self.gan(inputs.hq)).mean(), "fake": F.softplus(self.gan(inputs.video)).mean()}


def late(inputs: ov.LossInputs) -> Tensor:
    return F.mse_loss(inputs.video, inputs.hq) if inputs.step > 0 else torch.tensor(0.0)


def checkpointed_velocity(reentrant: bool, inputs: ov.LossInputs) -> Tensor:
    velocity: Tensor = checkpoint(inputs.velocity, inputs.latent, torch.tensor([TIMESTEP]), use_reentrant=reentrant)
    return velocity.square().mean() + (inputs.latent - 1).square().mean()


def sharing(body: nn.Module) -> dict[str, Any]:
    return {"gan": Gan(body), "features": Features(body)}


def with_spectral_norm() -> dict[str, Any]:
    body = layers()
    spectral_norm(body[0])
    torch.nn.utils.spectral_norm(body[2])
    return {"gan": Gan(body)}


def with_unused_parameter() -> dict[str, Any]:
    critic = Gan()
    critic.spare = nn.Linear(2, 2)
    return {"gan": critic}


# Each row makes the result of a user's function `losses`. The frames are 64x64.
HABITS: dict[str, Callable[[], dict[str, Any]]] = {
    "checkpoint_in_critic": lambda: {"gan": Gan(Checkpointed(False))},
    "reentrant_in_critic": lambda: {"gan": Gan(Checkpointed(True))},
    "checkpoint_in_frozen_loss": lambda: {"features": Features(Checkpointed(False))},
    "reentrant_in_frozen_loss": lambda: {"features": Features(Checkpointed(True))},
    "checkpoint_around_velocity": lambda: {"own": partial(checkpointed_velocity, False)},
    "reentrant_around_velocity": lambda: {"own": partial(checkpointed_velocity, True)},
    "frozen_backbone": lambda: {"gan": Gan(backbone())},
    "shared_frozen_backbone": lambda: sharing(backbone()),
    "feature_matching": lambda: sharing(layers()),
    "spectral_norm": with_spectral_norm,
    "r1": lambda: {"gan": R1()},
    "weight_clipping": lambda: {"gan": Clipped()},
    "critic_that_switches_modes": lambda: {"gan": SwitchingModes()},
    "moving_average_of_critic": lambda: {"gan": Averaged()},
    "unused_parameter": with_unused_parameter,
    "autocast": lambda: {"gan": Autocast()},
    "critic_that_freezes_itself": lambda: {"gan": Toggling()},
    "dict_of_losses": lambda: {"gan": InParts()},
    "running_mean": lambda: {"balanced": Balanced()},
    "warm_up": lambda: {"late": late},
    "warm_up_of_critic": lambda: {"gan": LateGan()},
}


def clips(count: int, side: int) -> Tensor:
    """Different clips `[count, 5, 3, side, side]` in [0, 1], which are the same in every call."""
    return torch.rand(count, 5, 3, side, side, generator=torch.Generator().manual_seed(side))


class Pairs(Dataset[Any]):
    """Four items, which `form` makes from views of the LQ and HQ clips that the dataset keeps."""

    def __init__(self, form: Callable[[Tensor, Tensor], Any]) -> None:
        self.form, self.lq, self.hq = form, clips(4, 16), clips(4, 64)

    def __len__(self) -> int:
        return 4

    def __getitem__(self, index: int) -> Any:
        return self.form(self.lq[index], self.hq[index])


class OpenedLazily(Dataset[Any]):
    """Opens its file in the first `__getitem__` of each process, as datasets in LMDB or HDF5 do."""

    def __init__(self) -> None:
        Path("clips.raw").write_bytes((255 * clips(4, 64)).byte().numpy().tobytes())
        self.file: int | None = None
        self.owner = 0

    def __len__(self) -> int:
        return 4

    def __getitem__(self, index: int) -> Any:
        if self.file is None:
            self.file, self.owner = os.open("clips.raw", os.O_RDONLY), os.getpid()
        assert self.owner == os.getpid()
        size = 5 * 3 * 64 * 64
        hq = torch.frombuffer(bytearray(os.pread(self.file, size, index * size)), dtype=torch.uint8).view(5, 3, 64, 64)
        return hq[..., ::4, ::4], hq


class InArchive(Dataset[Any]):
    """Keeps a ZIP file open."""

    def __init__(self) -> None:
        with zipfile.ZipFile("clips.zip", "w") as archive:
            for index, clip in enumerate(clips(4, 64)):
                archive.writestr(str(index), (255 * clip).byte().numpy().tobytes())
        self.archive = zipfile.ZipFile("clips.zip")

    def __len__(self) -> int:
        return 4

    def __getitem__(self, index: int) -> Any:
        hq = torch.frombuffer(bytearray(self.archive.read(str(index))), dtype=torch.uint8).view(5, 3, 64, 64)
        return hq[..., ::4, ::4], hq


class InVideo(Dataset[Any]):
    """Keeps a video open. Its decoder has threads, which a forked worker would lack."""

    def __init__(self) -> None:
        Path("clips.mkv").unlink(missing_ok=True)
        write_clip(Path("clips.mkv"), (255 * clips(4, 64)).byte().flatten(0, 1))
        self.video = cv2.VideoCapture("clips.mkv", cv2.CAP_FFMPEG, [cv2.CAP_PROP_N_THREADS, 2])

    def __len__(self) -> int:
        return 4

    def __getitem__(self, index: int) -> Any:
        self.video.set(cv2.CAP_PROP_POS_FRAMES, 5 * index)
        hq = torch.stack([torch.from_numpy(self.video.read()[1]) for _ in range(5)]).permute(0, 3, 1, 2)
        return hq[..., ::4, ::4], hq


def split_and_joined() -> Dataset[Any]:
    first, _ = random_split(TensorDataset(clips(6, 16), clips(6, 64)), [2, 4], torch.Generator().manual_seed(0))
    return first + Subset(Pairs(lambda lq, hq: (1 - lq, 1 - hq)), [3, 0])


# Each row makes the result of a user's function `dataset`, with four items. test_dataset.py trains on them.
DATASET_HABITS: dict[str, Callable[[], Dataset[Any]]] = {
    "mapping_of_basicsr": lambda: Pairs(lambda lq, hq: {"lq": lq, "gt": hq, "key": "000/00000000"}),
    "images": lambda: Pairs(lambda lq, hq: (lq[0], hq[0])),
    "images_and_clips": lambda: Subset(Pairs(lambda lq, hq: (lq[1], hq[1])) + Pairs(lambda *pair: pair), [0, 1, 4, 5]),
    "numpy_float64": lambda: Pairs(lambda lq, hq: [lq.double().numpy(), hq.double().numpy()]),
    "transposed_views": lambda: Pairs(lambda lq, hq: (lq.mT, hq.mT)),
    "noise_beyond_the_range": lambda: Pairs(lambda lq, hq: (1.2 * lq - 0.1, hq)),
    "degrade_in_the_dataset": lambda: Pairs(lambda _, hq: (ov.degrade(hq, "light", seed=0), hq)),
    "file_opened_lazily": OpenedLazily,
    "archive_kept_open": InArchive,
    "video_kept_open": InVideo,
    "split_and_joined": split_and_joined,
}


def curriculum(step: int) -> Any:
    """Its input loses contrast with each step."""
    return {"lq": clips(1, 16)[0] / (1 + step), "gt": clips(1, 64)[0]}


def with_mask(step: int) -> Any:
    return curriculum(0) | {"mask": clips(1 + step, 64)[step, :, :1].numpy() > 0.5, "name": "long" * (1 + step)}


def masked(inputs: ov.LossInputs) -> Tensor:
    error: Tensor = (inputs.video - inputs.hq).square() * inputs.extra["mask"].transpose(1, 2)
    return len(inputs.extra["name"][0]) * error.mean()


# Each row has a function that makes a dataset's only item for a step, and the losses besides the pixel loss.
# test_habits.py trains with them.
ITEM_HABITS: dict[str, tuple[Callable[[int], Any], dict[str, Any]]] = {
    "curriculum": (curriculum, {}),
    "mask_in_the_item": (with_mask, {"masked": masked}),
}
