"""make_scores.py VGG CLIP > scores.json: the scores of the reference packages, for check.py.

VGG and CLIP are timm's files, whose URLs are in models/catalogue.yaml. Needs: pip install lpips DISTS-pytorch pyiqa
"""

import json
import sys
import tempfile
from importlib import import_module, metadata
from pathlib import Path
from unittest import mock

import DISTS_pytorch
import lpips
import torch
import torchvision
from frames import write_pairs
from safetensors.torch import load_file


def main() -> None:
    torch.set_grad_enabled(False)
    vgg = torchvision.models.vgg16()
    vgg.features.load_state_dict({name.removeprefix("features."): tensor for name, tensor in load_file(sys.argv[1]).items()
                                  if name.startswith("features.")})
    with mock.patch("torchvision.models.vgg16", return_value=vgg):  # keeps the packages from downloading VGG-16
        perceptual = lpips.LPIPS(net="vgg", verbose=False)
        dists = DISTS_pytorch.DISTS(load_weights=False)
    head = torch.load(Path(DISTS_pytorch.__file__).with_name("weights.pt"))
    dists.alpha.data, dists.beta.data = head["alpha"], head["beta"]
    clipiqa_arch = import_module("pyiqa.archs.clipiqa_arch")
    clip = import_module("pyiqa.archs.clip_model").build_model(load_file(sys.argv[2])).float()
    with mock.patch.object(clipiqa_arch, "load", return_value=clip):
        clipiqa = clipiqa_arch.CLIPIQA()
    # These are the prompts of the protocol "plain".
    clipiqa.prompt_pairs = clipiqa_arch.clip.tokenize(["Good photo.", "Bad photo."])

    scores = {}
    with tempfile.TemporaryDirectory() as folder:
        write_pairs(Path(folder))
        for name in sorted(path.name for path in Path(folder, "output").iterdir()):
            output, reference = (torchvision.io.decode_image(f"{folder}/{side}/{name}/0.png")[None] / 255
                                 for side in ("output", "reference"))
            scores[name] = {"lpips_vgg": perceptual(output, reference, normalize=True).item(),
                            "dists": dists(output, reference).item(), "clipiqa": clipiqa(output).item()}
    versions = {name: metadata.version(name) for name in ("lpips", "DISTS-pytorch", "pyiqa", "torch")}
    print(json.dumps({"versions": versions, "scores": scores}, indent=1))


if __name__ == "__main__":
    main()
