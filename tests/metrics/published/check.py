"""check.py BIN: oasis-eval on the published weights gives the scores of the reference packages.

Exits with 77, which CTest reports as skipped, unless scripts/test has downloaded the weights.
"""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from frames import write_pairs

TOLERANCE = 1e-4


def why_skipped() -> str:
    if "OASIS_TEST_WEIGHTS" not in os.environ:
        return "scripts/test downloads the weights of LPIPS, DISTS and CLIP-IQA"
    cache = Path(os.environ["OASIS_TEST_WEIGHTS"])
    if all((cache / "models" / name).exists() for name in ("lpips-vgg", "dists", "clip-iqa")):
        return ""
    return "the weights could not be downloaded: " + (cache / "download.log").read_text().splitlines()[-1]


def main() -> int:
    if reason := why_skipped():
        print(reason)
        return 77
    os.environ["OASIS_MODELS_DIR"] = os.environ["OASIS_TEST_WEIGHTS"] + "/models"
    passed = True
    with tempfile.TemporaryDirectory() as folder:
        write_pairs(Path(folder))
        result = subprocess.check_output(
            [f"{sys.argv[1]}/oasis-eval", "--output", "output", "--reference", "reference", "--device", "cpu",
             "--metrics", "lpips_vgg,dists,clipiqa", "--offline", "--quiet", "--json"], cwd=folder)
    ours = {clip["name"]: clip["scores"] for clip in json.loads(result)["clips"]}
    for clip, scores in json.loads(Path(__file__).with_name("scores.json").read_text())["scores"].items():
        for metric, expected in scores.items():
            print(f"{clip}: {metric} is {ours[clip][metric]:.7f}, and the reference's {expected:.7f}")
            passed &= abs(ours[clip][metric] - expected) <= TOLERANCE
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
