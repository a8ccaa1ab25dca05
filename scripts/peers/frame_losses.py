"""LPIPS and the warp loss of configs/stage1.yaml, on torchvision's VGG-16 and RAFT with random weights."""
import torch
import torchvision
from torch import Tensor
from torch.nn import functional

from peers.wan import with_channels_last

LPIPS_LAYERS = {3: 64, 8: 128, 15: 256, 22: 512, 29: 512}  # the channels after each layer that LPIPS compares
WARP_WEIGHT, RAFT_ITERATIONS = 0.1, 20


class FrameLosses:
    """VGG-16 computes in `dtype`, and RAFT in fp32, as in OASIS. RAFT needs frames of at least 128x128."""

    def __init__(self, dtype: torch.dtype) -> None:
        self.dtype = dtype
        self.vgg = torchvision.models.vgg16().features[:30].to(dtype).eval().requires_grad_(False)
        self.linear = {layer: 0.1 * torch.rand(1, channels, 1, 1) for layer, channels in LPIPS_LAYERS.items()}
        self.shift, self.scale = torch.tensor([[-0.030, -0.088, -0.188], [0.458, 0.448, 0.450]]).view(2, 3, 1, 1)
        self.raft = torchvision.models.optical_flow.raft_large().eval().requires_grad_(False)
        with_channels_last(self.vgg)

    def lpips(self, frames: Tensor, truth: Tensor) -> Tensor:
        a, b = (((x - self.shift) / self.scale).to(self.dtype, memory_format=torch.channels_last) for x in (frames, truth))
        distances = []
        for index, layer in enumerate(self.vgg):
            a, b = layer(a), layer(b)
            if index in self.linear:
                squares = (functional.normalize(a, eps=1e-10) - functional.normalize(b, eps=1e-10)).square()
                distances.append(squares.mean((0, 2, 3), dtype=torch.float32) @ self.linear[index].flatten())
        return torch.stack(distances).sum()

    def warp(self, frames: Tensor, truth: Tensor) -> Tensor:
        """Sums, over all pairs of neighbours and both directions, the L1 error of warping by the ground truth's flow."""
        def pairs(x: Tensor) -> tuple[Tensor, Tensor]:
            return torch.cat([x[:-1], x[1:]]), torch.cat([x[1:], x[:-1]])

        # RAFT samples with a batch of one per feature pixel. With both directions, that exceeds cuDNN's limit of 65,535.
        directions = zip(*(x.chunk(2) for x in pairs(truth)))
        flow = torch.cat([self.raft(*images, num_flow_updates=RAFT_ITERATIONS)[-1] for images in directions])
        rows, columns = (torch.arange(size, device=flow.device) for size in flow.shape[2:])
        grid = torch.stack([(flow[:, 0] + columns) / columns[-1], (flow[:, 1] + rows[:, None]) / rows[-1]], -1) * 2 - 1
        targets, sources = pairs(frames)
        warped = functional.grid_sample(sources, grid, padding_mode="border", align_corners=True)
        return len(flow) * functional.l1_loss(warped, targets)

    def __call__(self, video: Tensor, hq: Tensor) -> Tensor:
        frames, truth = video[0].transpose(0, 1), hq[0].transpose(0, 1)
        return self.lpips(frames, truth) + WARP_WEIGHT * self.warp(frames, truth)
