"""One tile of oasis-small-v2 against its architecture in PyTorch and OpenVINO, with random weights and global heads."""
import argparse

import diffusers
import openvino
import torch
from torch import nn

from peers.timing import compare_sides, openvino_settings, time_oasis
from peers.tuning import torch_dtype
from peers.wan import PEER

FRAMES, SIDE = 9, 96


class SmallOasis(nn.Module):
    """oasis-small-v2 in PyTorch. Omitting the fixed linear steps, latent basis and bicubic skip favours the peer."""

    def __init__(self) -> None:
        super().__init__()
        self.projector = nn.Conv3d(3, 48, (4, 2, 2), stride=(4, 2, 2))
        self.dit = diffusers.WanTransformer3DModel(num_attention_heads=6, attention_head_dim=32, num_layers=4, ffn_dim=768,
                                                   in_channels=48, out_channels=48, text_dim=8, freq_dim=64)
        hidden = [layer for width in [3] + [48] * 8 for layer in (nn.Conv2d(width, 48, 3, padding=1), nn.LeakyReLU(0.1, True))]
        self.decoder = nn.Sequential(*hidden, nn.Conv2d(48, 48, 3, padding=1), nn.PixelShuffle(4))
        self.decoder.to(memory_format=torch.channels_last)

    def forward(self, padded: torch.Tensor) -> torch.Tensor:
        latent = self.projector(padded)
        latent = latent - 0.799 * self.dit(latent, torch.tensor([799]), latent.new_zeros(1, 1, 8), return_dict=False)[0]
        return self.decoder(latent.reshape(-1, 3, SIDE, SIDE)[-FRAMES:])


@torch.no_grad()
def compare_bundled(options: argparse.Namespace) -> None:
    dtype, settings = torch_dtype(options), openvino_settings(options)
    network, clip = SmallOasis().eval(), torch.rand(1, 3, FRAMES + 3, SIDE, SIDE)
    compiled = openvino.compile_model(openvino.convert_model(network, example_input=clip, input=list(clip.shape)), "CPU", settings)
    network.to(dtype)
    peers = {PEER: lambda: network(clip.to(dtype)), "OpenVINO": lambda: compiled(clip.numpy(), share_outputs=True)}
    arguments = ["model", "--model", "oasis-small-v2", "--frames", FRAMES, "--width", SIDE, "--height", SIDE, "--repeat", 1]
    workload = f"oasis-small-v2, {FRAMES} frames of {SIDE}x{SIDE}"
    compare_sides(workload, lambda: time_oasis(options, arguments, "stages", "all"), peers)
