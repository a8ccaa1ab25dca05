"""random_networks.py FOLDER: writes VGG-16, AlexNet, LPIPS, RAFT and DOVER with random weights, under their published names."""

import random
import runpy
import sys
from pathlib import Path

MOCK = Path(__file__).resolve().parents[2] / "tests/mock_cuda"
sys.path.insert(1, str(MOCK / "values"))
import fixtures  # noqa: E402


def main() -> None:
    folder = Path(sys.argv[1])
    fixtures.make_metric_weights(MOCK.parents[1], folder, "dover")  # all but the two of the training loss
    random.seed(0)
    shapes = runpy.run_path(str(MOCK / "zero_weights"))["networks"]()
    for name in ("vgg16-397923af", "LPIPS_v0.1_vgg-a78928a0"):
        fixtures.write_tensors(folder / f"weights/{name}.safetensors", fixtures.random_network(shapes[name], 1))


if __name__ == "__main__":
    main()
