"""The steps that run the README's commands with random weights, also with little VRAM."""

import filecmp
import shutil
from typing import Any

from .inputs import INPUTS, MODELS
from .published import LQ, TRUTH, require_finite
from .runner import Runner, StepFailed

# The trainer does not time its first ten steps, nor those whose samples it prefetched at the start: here two more.
STAGE1_STEPS = 14
STAGE1 = "{work}/stage1/run"
DATA = (f"--set data.train={INPUTS}/train --set loss.lpips_trunk={INPUTS}/weights/vgg16-397923af.safetensors "
        f"--set loss.lpips_linear={INPUTS}/weights/LPIPS_v0.1_vgg-a78928a0.safetensors "
        f"--set loss.raft={INPUTS}/weights/raft-things.safetensors")


def train(run: Runner, config: str, steps: int, options: str) -> Any:
    # Without an EMA, the two checkpoints of a resumed run fit on a disk of 60 GB.
    report = run.call_for_json(f"{{bin}}/oasis-train --config {config} {DATA} --set train.steps={steps} --set optimizer.ema=off "
                               f"--set train.keep_last=1 --set projector_init_samples=8 --no-advice {options}")
    require_finite({"loss": report["loss"]})
    if report["skipped"]:
        raise StepFailed(f"{report['skipped']} of {steps} steps had a gradient that was not finite")
    return report


def stage1(run: Runner, options: str) -> None:
    timed = train(run, "stage1.yaml", STAGE1_STEPS, f"--out {STAGE1} --set start={MODELS}/global {options}")["timed"]
    if timed["steps"] == 0:
        raise StepFailed("the trainer timed no step")
    # The trainer flushes its log just before it saves, and renames the checkpoint's folder when that is complete.
    checkpoint = run.folder / f"run/checkpoints/step-{STAGE1_STEPS:08}"
    saving = checkpoint.stat().st_ctime - (run.folder / "run/log.csv").stat().st_mtime
    step, waited = timed["seconds"] / timed["steps"], timed["waited"] / timed["seconds"]
    run.add_figures(step_seconds=step, waited_fraction=waited, checkpoint_seconds=saving)
    size = sum(file.stat().st_size for file in checkpoint.iterdir()) / 1e9
    run.notes.append(f"{step:.3g} s per step, {waited:.0%} of it waiting for data; a checkpoint of {size:.3g} GB took {saving:.1f} s")


def resume(run: Runner, options: str) -> None:
    train(run, "stage1.yaml", STAGE1_STEPS + 1, f"--out {STAGE1} --set start={MODELS}/global --resume auto {options}")
    run.find(r"resuming from step \d+")
    shutil.rmtree(run.work / "stage1/run/checkpoints")  # Stage 2 needs their disk space.


def stage2(run: Runner, options: str) -> None:
    train(run, "stage2.yaml", 2, f"--out {{folder}}/run --set start={STAGE1}/model {options}")
    shutil.rmtree(run.folder / "run")


def route(run: Runner) -> None:
    report = run.call_for_json(f"{{bin}}/oasis-route --model {STAGE1}/model --videos {INPUTS}/train --out {{folder}}/routing --offline")
    run.notes.append("heads: " + require_finite(report["heads"]))


def score(run: Runner, options: str = "") -> None:
    run.call(f"{{bin}}/oasis-infer {LQ} {{folder}}/out.mp4 --model {STAGE1}/model --offline --device {{device}} {options}")
    report = run.call_for_json(f"{{bin}}/oasis-eval {{folder}}/out.mp4 {TRUTH} --metrics psnr,lpips,dover,ewarp --offline "
                               f"--weights {INPUTS}/weights --unchecked-weights {options}")
    require_finite(report["means"])


def upscale(run: Runner, model: str, options: str = "", launcher: str = "") -> None:
    report = run.call_for_json(f"{launcher} {{bin}}/oasis-infer {INPUTS}/clip.mp4 {{folder}}/out.mp4 --model {MODELS}/{model} "
                               f"--offline --no-reuse {options}")
    run.notes.append(", ".join(f"{stage} {seconds:.3g} s" for stage, seconds in report["seconds"].items()))
    if run.device != "cpu":
        plan = run.find(r"plan: .*\(weights ([\d.]+) GB\).*")
        run.notes.append(plan[0])
        run.add_figures(weights_bytes=float(plan[1]) * 1e9)


def with_free_vram(gigabytes: float) -> str:
    return f"{{python}} scripts/checks/ballast.py {gigabytes}"


def upscale_in_8_gb(run: Runner) -> None:
    upscale(run, "routed", "--frames 0:33", with_free_vram(8))
    if any("out of memory" in note for note in run.notes):
        raise StepFailed("the first memory plan did not fit")


def train_in_24_gb(run: Runner) -> None:
    report = run.call_for_json(f"{with_free_vram(24)} {{bin}}/oasis-train --config stage1.yaml {DATA} --out {{folder}}/run --dry-run "
                               f"--set start={MODELS}/routed --set projector_init=keep --set batch.global=2 --set data.ahead=8")
    run.notes += [run.find("memory plan: .*")[0], f"its tensors took {report['peak_bytes'] / 1e9:.1f} GB"]


def same_bits(run: Runner) -> None:
    """Only reports, since PyTorch does not promise that a GPU repeats its results."""
    for name in ("first", "second"):
        run.call(f"{{bin}}/oasis-train --config mini-stage2.yaml --out {{folder}}/{name} --set start=oasis-mini --set train.steps=5 "
                 "--set data.threads=1 --no-advice --device {device}")
        run.call(f"{{bin}}/oasis-infer {LQ} {{folder}}/{name}/out.y4m --model oasis-small-v3 --frames 0:9 --offline --device {{device}}")
    for what, file in (("trained weights", "model/dit.safetensors"), ("upscaled frames", "out.y4m")):
        is_same = filecmp.cmp(run.folder / "first" / file, run.folder / "second" / file, shallow=False)
        run.notes.append(f"the {what} of two equal runs {'have the same bits' if is_same else 'differ'}")
