"""The steps of --published. No figures are published for our sample clips, so only errors and non-finite values fail."""

import json
import math
import shutil
import subprocess
from functools import partial
from pathlib import Path
from typing import Optional

from .machine import AMPERE, HUB, MODELS, TURING, Machine
from .plan import Download, Needs, Step
from .runner import Runner, StepFailed

LQ, TRUTH = "samples/test/lq/dogs.mp4", "samples/test/hq/dogs.mp4"
STAGE1 = "{bin}/oasis-train --config stage1.yaml --out {work}/{name} --set start={work}/wan --set data.threads=2 "
# The GB of models/catalogue.yaml, for a plan before oasis-models is built.
DOWNLOADS = {"2xNomosUni_span_multijpg": 0.004, "realesr-general-x4v3": 0.005, "raft": 0.021, "realesrgan-x4plus": 0.067,
             "realesrgan-x2plus": 0.067, "dover": 0.240, "lpips-alex": 0.244, "flashvsr-plus-turbo": 7.021,
             "wan2.1-t2v-1.3b": 6.184, "wan2.1-umt5": 11.362, "lpips-vgg": 0.553}
FROM_HUB = {"2xNomosUni_span_multijpg", "flashvsr-plus-turbo", "wan2.1-t2v-1.3b", "wan2.1-umt5", "lpips-vgg"}
CONVERTED = {"flashvsr-plus-turbo": 3.6}  # GB of the installed model, beside its files in the Hugging Face cache

# From the five files in dover_predictions/ of https://github.com/VQAssessment/DOVER.
TYPICAL_DOVER = "the means of DOVER's own predictions are -0.11 to -0.08 (technical) and 0.05 to 0.13 (aesthetic)"
# From docs/stage1_audit_20261105/vae_crop_summary.md of https://github.com/HaoGuo-Cyper/VSR, commit 2e243f0c.
TYPICAL_VAE = "a third party measured this VAE's round trip at 30.3 +- 2.9 dB on HQ-VSR crops, and at 25.6 dB on REDS"


def describe_downloads(sizes: dict[str, float]) -> dict[str, Download]:
    return {name: Download(size, {HUB: size, MODELS: CONVERTED.get(name, 0)} if name in FROM_HUB else {MODELS: size})
            for name, size in sizes.items()}


def missing_downloads(programs: Path) -> dict[str, Download]:
    """Returns the downloads that are not installed. Without a working build, that is assumed of all."""
    try:
        entries = json.loads(subprocess.check_output([programs / "oasis-models", "list", "--json"]))
    except (OSError, subprocess.CalledProcessError):
        return describe_downloads(DOWNLOADS)
    return describe_downloads({entry["name"]: entry["download_bytes"] / 1e9 for entry in entries
                               if entry["name"] in DOWNLOADS and not entry["folder"]})


def require_finite(figures: dict[str, Optional[float]]) -> str:
    """Returns the figures as text. In JSON, NaN is null or a string."""
    numbers = {name: math.nan if value is None else float(value) for name, value in figures.items()}
    text = ", ".join(f"{name} {value:.4g}" for name, value in numbers.items())
    if not all(map(math.isfinite, numbers.values())):
        raise StepFailed(f"missing or not finite: {text}")
    return text


def score(run: Runner, video: str, metrics: str, suffix: str = "") -> str:
    report = run.call_for_json(f"{{bin}}/oasis-eval {video} {TRUTH} --metrics {metrics} --offline --fresh", suffix)
    names = metrics.split(",") + ["dover_raw_technical", "dover_raw_aesthetic"] * (metrics == "dover")
    return require_finite({name: report["means"].get(name) for name in names})


def try_metric(run: Runner) -> None:
    run.notes.append("ground truth: " + score(run, TRUTH, run.name, ".truth"))
    run.notes.append("bicubic: " + score(run, "{work}/bicubic.mkv", run.name))
    if run.name == "dover":
        run.notes.append(TYPICAL_DOVER)


def try_model(run: Runner) -> None:
    run.call(f"{{bin}}/oasis-infer {LQ} {{work}}/{{name}}.mkv --model {{name}} --scale 4 --codec ffv1 --offline --overwrite "
             "--device {device}")
    run.notes.append(score(run, "{work}/{name}.mkv", "psnr_y,ssim_y"))
    if run.name != "bicubic":
        run.notes[-1] += "; bicubic: " + require_finite(json.loads((run.out / "bicubic.json").read_bytes())["means"])


def draw_models(run: Runner) -> None:
    """Puts one frame of the ground truth and of each upscaled video into a grid."""
    videos = {"ground-truth": TRUTH} | {video.stem: "{work}/" + video.name for video in sorted(run.work.glob("*.mkv"))}

    def draw(label: str) -> None:
        for index, (name, video) in enumerate(videos.items()):
            run.call(f"ffmpeg -v error -y -i {video} -vf trim=start_frame=4,format=rgb24{label.format(name)} -frames:v 1 {{work}}/panel{index}.png")
        run.call(f"ffmpeg -v error -y -i {{work}}/panel%d.png -vf tile=4x{math.ceil(len(videos) / 4)} -frames:v 1 {{out}}/models.png")

    try:
        draw(",pad=iw:ih+32:0:32,drawtext=x=8:y=6:fontsize=20:fontcolor=white:text={}")
    except StepFailed:
        run.notes = ["this FFmpeg cannot draw the labels"]
        draw("")
    run.notes.append("models.png shows " + ", ".join(videos))


def convert_wan(run: Runner) -> None:
    run.call("{bin}/oasis-convert wan {work}/wan")


def check_start(run: Runner) -> None:
    report = run.call_for_json(STAGE1 + "--check-start --set data.train=samples/train --set data.width=384 --set data.height=256 "
                               "--set data.margin=1 --set data.extra_frames=0 --set loss.lpips=off --set loss.warp=off --set loss.flow=off")
    run.notes += [*report["notes"], TYPICAL_VAE]


def route(run: Runner) -> None:
    try:
        report = run.call_for_json(f"{{bin}}/oasis-route --model {{work}}/wan --videos samples/train --validate {TRUTH} "
                                   "--out {work}/routing --offline")
    finally:  # The map is written before its validation.
        for file in (run.work / "routing").glob("head_map.*"):
            shutil.copy(file, run.out)
    validation = {key: report["validation"][0][key] for key in ("flops_fraction", "change", "shuffled_change")}
    run.notes += ["heads: " + require_finite(report["heads"]), "velocity: " + require_finite(validation)]


def rehearse_stage1(run: Runner, options: str = "") -> None:
    # The sample clips are smaller than the paper's crops.
    run.call("ffmpeg -v error -y -stream_loop 1 -i samples/train/city.mp4 -s 1024x576 {work}/large.mp4")
    if (run.work / "routing/head_map.yaml").exists():
        options += " --set head_map={work}/routing/head_map.yaml"
    if run.device == "cpu":
        options += " --set train.recompute=all"
    report = run.call_for_json(STAGE1 + "--dry-run --set data.train={work}/large.mp4 --set data.ahead=2 --set batch.global=1 " + options)
    run.notes.append(require_finite({"seconds per step": report["step_seconds"], "peak GB": report["peak_bytes"] / 1e9}))


def published_steps(machine: Machine) -> list[Step]:
    """Returns the steps in the order of their downloads' sizes, and then those that need the converted Wan2.1."""
    gpus, hours = (1, 1) if machine.gpus else (0, 24)

    def needs(vram_bf16: float, vram_fp32: float, ram: float) -> Needs:
        return Needs(TURING, vram_bf16 if machine.capability >= AMPERE else vram_fp32, ram, 0, gpus)

    small = needs(3, 3, 3)

    def model(name: str, wanted: Needs = small) -> Step:
        return Step(name, wanted, try_model, after=("bicubic",), downloads=(name,), hours=hours)

    def metric(name: str, weights: str) -> Step:
        return Step(name, small, try_metric, after=("bicubic",), downloads=(weights,), hours=hours)

    sample, converted, losses = "one sample of 17 frames of 640x320", ("wan-convert",), ("lpips-vgg", "raft")
    return [
        Step("bicubic", small, try_model),
        Step("oasis-small-v3", small, try_model, after=("bicubic",)),
        model("2xNomosUni_span_multijpg"),
        model("realesr-general-x4v3"),
        metric("ewarp", "raft"),
        model("realesrgan-x4plus"),
        model("realesrgan-x2plus"),
        metric("dover", "dover"),
        metric("lpips", "lpips-alex"),
        model("flashvsr-plus-turbo", needs(7, 12, 5)),
        Step("picture", Needs(0, 0, 1, 0, 0), draw_models, after=("bicubic",)),
        Step("wan-convert", Needs(0, 0, 6, 6.5, 0), convert_wan, downloads=("wan2.1-t2v-1.3b", "wan2.1-umt5")),
        Step("wan-start", needs(6, 11, 5), check_start, "17 frames of 384x256", converted, hours=hours),
        Step("wan-route", needs(6, 11, 5), route, "8 sample clips", converted, hours=hours),
        Step("wan-train", needs(22, 35, 29), rehearse_stage1, sample, converted, losses, hours),
        Step("wan-train", needs(15.2, 29, 6), partial(rehearse_stage1, options="--set lora.rank=32"), "LoRA, " + sample,
             converted, losses, hours),
    ]
