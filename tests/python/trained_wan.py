"""Converting a trained Wan upscaler and making an OASIS of it, on random weights in LSGQuant's layout."""

import argparse
import importlib
import json
import shutil
import sys
from pathlib import Path

import pytest
import safetensors.torch
import torch
from torch import Tensor
from torch.testing import assert_close

import oasis_vsr as ov
from support import ROOT, make_clip, read_clip, run, shell, write_clip

sys.path += [str(ROOT / "scripts"), str(ROOT / "tests/docs")]
parity = importlib.import_module("peers.parity")
manual = importlib.import_module("manual")

TEXT_DIM = 32
GRID = (2, 4, 4)
ONE_STEP = "--trained --encode-lq bilinear --timestep 556 --sigma 0.5555556"
SMALL_RUN = " ".join(
    f"--set {key}"
    for key in (
        "train.steps=2",
        "train.save_every=1",
        "batch.global=1",
        "precision=fp32",
        "projector_init_samples=2",
        "data.train=videos",
        "data.frames=5",
        "data.width=64",
        "data.height=64",
        "data.margin=1",
        "data.extra_frames=0",
        "data.threads=1",
        "data.ahead=1",
        "data.flip=false",
        "degradation=bicubic",
        "loss.lpips=off",
        "loss.flow=dis",
        "optimizer.warmup=0",
    )
)
SMALL_ROUTE = "--videos videos --frames 5 --crop 64x64 --precision fp32"


def convert(
    out: str, dit: str = "lsgquant_fp.pth", prompt: str = "prompt.safetensors", options: str = ONE_STEP, status: int = 0
) -> str:
    said = shell(f"oasis-convert wan --dit {dit} --vae Wan2.1_VAE.pth --prompt {prompt} {options} {out}", status)
    assert Path(out).exists() == (status == 0)
    return said


def weights(path: str) -> dict[str, Tensor]:
    return safetensors.torch.load_file(path)


def files(folder: str) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in Path(folder).iterdir()}


def card(folder: str) -> list[str]:
    return Path(folder, "model.yaml").read_text().splitlines()


def encode(video: Tensor) -> Tensor:
    """The normalised latent, by diffusers."""
    vae = parity.diffusers.AutoencoderKLWan.from_pretrained("diffusers/vae")
    mean, std = (torch.tensor(vae.config[key]).view(-1, 1, 1, 1) for key in ("latents_mean", "latents_std"))
    latent: Tensor = vae.encode(video).latent_dist.mode()
    return (latent - mean) / std


def prefixed(prefix: str, tensors: dict[str, Tensor]) -> dict[str, Tensor]:
    return {prefix + name: tensor.clone() for name, tensor in tensors.items()}


@pytest.fixture(scope="module")
def stand_ins(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The three published files, `diffusers/` with the same weights, a training video, and the converted `model/`."""
    folder = tmp_path_factory.mktemp("stand-ins")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        torch.manual_seed(0)
        # Heads of 128 channels, since no config.json states their number.
        sizes = {"num_layers": 2, "num_attention_heads": 2, "ffn_dim": 64, "text_dim": TEXT_DIM}
        patch.setitem(parity.SIZES, "stand-in", (sizes, {"base_dim": 8}))
        parity.save_random_weights("stand-in", Path("diffusers"))
        run("oasis-convert", "wan", "--dit", "diffusers", "--vae", "diffusers/vae", "base")  # for the official names
        modules = {"projector": torch.nn.Linear(48, 16).state_dict(), "flownet": torch.nn.Conv2d(3, 4, 3).state_dict()}
        torch.save({"dit": weights("base/dit.safetensors"), **modules}, "lsgquant_fp.pth")
        torch.save(weights("base/vae_encoder.safetensors") | weights("base/decoder.safetensors"), "Wan2.1_VAE.pth")
        prompt = torch.cat([torch.randn(1, TEXT_DIM), torch.zeros(511, TEXT_DIM)]).bfloat16()
        safetensors.torch.save_file({"prompt_emb": prompt}, "prompt.safetensors")
        Path("videos").mkdir()
        write_clip(Path("videos/a.mkv"), make_clip(5, 64, 64))
        convert("model")
    return folder


@pytest.fixture(autouse=True)
def _with_stand_ins(_isolated: None, stand_ins: Path) -> None:
    shutil.copytree(stand_ins, ".", dirs_exist_ok=True)


def test_the_converted_model_gives_the_frames_of_diffusers() -> None:
    clip, prompt = parity.make_clip(GRID), weights("prompt.safetensors")["prompt_emb"].float()
    options = argparse.Namespace(
        bin=Path(shutil.which("oasis-infer") or "").parent, device="cpu", precision="fp32", threads=1
    )
    ours = parity.run_oasis(options, Path("model"), clip)

    def error(*step: object) -> float:
        theirs = parity.run_diffusers(Path("diffusers"), clip, prompt, [], GRID, "cpu", parity.Step(*step))
        return float(parity.relative_error(ours, theirs["global"]))

    assert error("bilinear", 556, 5 / 9) < 1e-4
    assert error("bicubic", 556, 5 / 9) > 1e-3
    assert error("bilinear", 557, 5 / 9) > parity.TOLERANCES["fp32"]
    assert error("bilinear", 556, 0.6) > 1e-3


def test_python_and_the_export_encode_as_the_model_says() -> None:
    lq = 2 * torch.rand(1, 3, 5, 16, 16) - 1
    expected = encode(torch.nn.functional.interpolate(lq[0], scale_factor=4, mode="bilinear")[None])
    run("oasis-convert", "export", "--to", "diffusers", "--model", "model", "--out", "export")
    parts = ov.diffusers.Parts("export")
    ov.load("model").save("saved")
    run("oasis-convert", "pack", "model", "packed", "--precision", "fp32")
    for network in (parts, ov.load("model"), ov.load("saved"), ov.load("packed")):
        assert_close(network.project(lq), expected, rtol=0, atol=1e-4)
    assert (parts.timestep.item(), parts.sigma) == (556, 0.5555556)
    assert_close(parts.prompt[0], weights("prompt.safetensors")["prompt_emb"].float(), rtol=0, atol=0)


def test_evaluation_at_scale_1_feeds_the_encoder_unchanged() -> None:
    clip = make_clip(5, 64, 64)
    for part in ("GT", "LQ-Video"):
        Path("MVSR4x", part).mkdir(parents=True)
        write_clip(Path("MVSR4x", part, "000.mkv"), clip)
    shell("oasis-eval --model model --dataset MVSR4x --output results --metrics psnr --precision fp32 --offline")
    network, lq = ov.load("model"), torch.zeros(1, 3, 5, 16, 16)
    expected = network.decode(network.restore(encode(clip.transpose(0, 1)[None] / 127.5 - 1)), lq)
    frames = read_clip("-i", "results/MVSR4x/000.mkv", height=64, width=64)
    assert_close(frames.float(), 127.5 * (expected[0].transpose(0, 1).clamp(-1, 1) + 1), rtol=0, atol=0.51)


def test_tiled_parts_equal_one_run_and_belong_to_one_conversion() -> None:
    write_clip(Path("in.mkv"), make_clip(10, 16, 36))
    infer = "oasis-infer in.mkv {}.mkv --model model --codec ffv1 --chunk 5 --overlap 1 --tile 128x64 --offline"
    assert json.loads(run(*infer.format("whole").split(), "--json"))["tiles"] > 1
    for step in ("--plan 2", "--part 1"):
        shell(f"{infer.format('joined')} {step}")
    Path("model").rename("first")
    convert("model", options=ONE_STEP.replace("--timestep 556", "--timestep 799"))
    assert "model" in shell(f"{infer.format('joined')} --part 2", status=2)
    shutil.rmtree("model")
    Path("first").rename("model")
    for step in ("--part 2", "--join"):
        shell(f"{infer.format('joined')} {step}")
    assert_close(*(read_clip("-i", f"{name}.mkv", height=64, width=144) for name in ("joined", "whole")))


def test_the_dit_is_found_among_other_modules_which_are_named() -> None:
    dit, other = weights("base/dit.safetensors"), {"weight": torch.ones(2), "bias": torch.ones(2)}
    safetensors.torch.save_file(prefixed("pipe.dit.", dit) | prefixed("pipe.lq_proj.", other), "flat.safetensors")
    in_diffusers = weights("diffusers/transformer/diffusion_pytorch_model.safetensors")
    torch.save(
        {"step": 3, "nets": {"g": prefixed("module.", in_diffusers)}, "optimizer": {"state": [other]}}, "deep.pth"
    )
    for file, named in {
        "lsgquant_fp.pth": '"flownet" (2), "projector" (2)',
        "flat.safetensors": '"pipe.lq_proj" (2)',
        "deep.pth": '"optimizer" (2)',
    }.items():
        assert f"left out: {named}" in convert(f"from-{Path(file).stem}", file)
        assert_close(weights(f"from-{Path(file).stem}/dit.safetensors"), dit, rtol=0, atol=0)


def test_two_dits_are_refused_with_advice_that_works() -> None:
    dit = weights("base/dit.safetensors")
    ema = {name: tensor + 1 for name, tensor in dit.items()}
    torch.save({"model": dit, "ema": ema}, "two.pth")
    safetensors.torch.save_file(dit | prefixed("ema.", ema), "two.safetensors")
    for file, expected in {"two.pth": [ema, dit], "two.safetensors": [dit, ema]}.items():
        advice = convert("refused", file, status=2).split("2 DiTs: pass ")[1].strip().split(" or ")
        for number, (option, tensors) in enumerate(zip(advice, expected, strict=True)):
            convert(f"{file}-{number}", file, options=f"{ONE_STEP} {option}")
            assert_close(weights(f"{file}-{number}/dit.safetensors"), tensors, rtol=0, atol=0)
    assert "no DiT named" in convert("refused", "two.pth", options="--dit-prefix dit", status=2)
    # Without --trained, earlier releases took the dictionary "ema".
    assert 'left out: "model"' in convert("as-before", "two.pth", options="")
    assert_close(weights("as-before/dit.safetensors"), ema, rtol=0, atol=0)


def test_a_checkpoint_that_changed_the_vae_needs_that_vae() -> None:
    dit, vae = weights("base/dit.safetensors"), torch.load("Wan2.1_VAE.pth")
    torch.save({"dit": dit, "vae": {f"model.{name}": tensor.bfloat16() for name, tensor in vae.items()}}, "stock.pth")
    assert 'left out: "vae"' in convert("stock", "stock.pth")
    vae["decoder.head.2.weight"] *= 1.1
    torch.save({"dit": dit, "tuned": {"head.2.weight": vae["decoder.head.2.weight"]}}, "tuned.pth")
    assert "pass it as --vae" in convert("tuned", "tuned.pth", status=3)
    torch.save(vae, "Wan2.1_VAE.pth")
    convert("tuned", "tuned.pth")


def test_a_prompt_is_padded_for_the_base_model_and_taken_as_it_is_for_a_trained_one() -> None:
    rows = torch.randn(3, TEXT_DIM)
    for number, (saved, options, length) in enumerate(
        [(rows, "", 512), ([rows[None]], ONE_STEP, 3), ({"context": rows, "mask": torch.ones(3)}, ONE_STEP, 512)]
    ):
        torch.save(saved, "prompt.pth")
        assert ("no padding" in convert(f"m{number}", prompt="prompt.pth", options=options)) == (length == 3)
        assert_close(weights(f"m{number}/empty_prompt.safetensors"), {"context": rows})
        assert f"text_len: {length}," in " ".join(card(f"m{number}"))
    assert {"trained: false", "timestep: 799", "prompt: t5_empty"} <= set(card("m0"))


def test_a_wrong_prompt_is_refused() -> None:
    good = torch.ones(2, TEXT_DIM)
    for wrong in (
        good.T,
        good[0],
        good.expand(2, -1, -1),
        torch.ones(513, TEXT_DIM),
        good[:0],
        good.long(),
        good * torch.nan,
        {"positive": good, "negative": -good},
    ):
        torch.save(wrong, "wrong.pth")
        assert "error: wrong.pth: " in convert("refused", prompt="wrong.pth", status=3)


def test_a_random_projector_or_a_zero_prompt_is_never_silent() -> None:
    assert "random projector" in convert("refused", options="--trained", status=2)
    assert "zero prompt" in shell(
        f"oasis-convert wan --quiet --dit lsgquant_fp.pth --vae Wan2.1_VAE.pth {ONE_STEP} none"
    )
    torch.save(torch.zeros(512, TEXT_DIM), "zeros.pth")
    assert "zero prompt" in convert("zeros", prompt="zeros.pth", options=f"{ONE_STEP} --quiet")
    for wrong in ("--timestep nan", "--timestep 1001", "--sigma -1", "--encode-lq nearest", "--t5 Wan2.1_VAE.pth"):
        convert("refused", options=wrong, status=2)


def test_the_commands_of_the_training_guide_make_an_oasis() -> None:
    page = manual.Page(ROOT / "docs/training.md")
    (block,) = [block for block in page.blocks if "--trained" in block.code]
    write_clip(Path("in.mkv"), make_clip(5, 16, 16)).rename("in.mp4")
    for part, size in {"GT": 64, "LQ-Video": 16}.items():
        Path("UDM10", part).mkdir(parents=True)
        write_clip(Path("UDM10", part, "000.mkv"), make_clip(1, size, size))
    shorter = {
        "oasis-train": SMALL_RUN,
        "oasis-eval": "--metrics psnr --offline --no-check-content",
        "oasis-infer": "--offline",
    }
    for line in block.code.replace("\\\n", "").splitlines():
        said = shell(f"{line.split('  #')[0]} {shorter.get(line.split()[0], '')}")
        if line.startswith("oasis-convert"):
            converted = files("my-model")
        if line.startswith("oasis-train"):
            assert "latents from the encoder" in said
            assert "fitted to the encoder's latents" in said
    assert files("my-model") == converted
    assert {"trained: true", "timestep: 556", "sigma: 0.5555556"} <= set(card("runs/adapt/model"))
    assert not any("encodes_lq" in line for line in card("runs/adapt/model"))
    assert Path("runs/adapt/model/dit_lora.safetensors").exists()
    routed = json.loads(run(*f"oasis-route --model my-model --out routed --json {SMALL_ROUTE}".split()))
    assert (routed["latent"], routed["heads"]["global"]) == ("encoder", 2)
    assert Path("routed/scores.csv").read_text() == Path("runs/adapt/routing/scores.csv").read_text()
    # On the training clip, the fitted projector's latent resembles the encoder's.
    hq = make_clip(5, 64, 64).transpose(0, 1) / 127.5 - 1
    lq = torch.nn.functional.interpolate(hq, scale_factor=0.25, mode="bicubic", antialias=True).clamp(-1, 1)[None]
    assert parity.relative_error(ov.load("runs/adapt").project(lq).detach(), ov.load("my-model").project(lq)) < 0.3


def test_an_adaptation_resumes_even_without_its_copy_of_the_start() -> None:
    train = f"oasis-train --config adapt.yaml --set start=model --set optimizer.schedule=constant {SMALL_RUN}"
    shell(f"{train} --out whole")
    shell(f"{train} --set train.steps=1")
    assert "holds another run (projector_init" in shell(f"{train} --resume --set projector_init=ridge", 2)
    shutil.rmtree("runs/adapt/start")
    assert "resuming from step 1" in shell(f"{train} --resume")
    assert files("runs/adapt/model") == files("whole/model")
    assert_close(
        ov.load("whole/checkpoints/step-00000002").state_dict(), ov.load("whole/model").state_dict(), rtol=0, atol=0
    )


def test_other_configurations_keep_the_encoder_and_say_so() -> None:
    before = files("model")
    assert "the result keeps the encoder" in shell(f"oasis-train --config stage1.yaml --set start=model {SMALL_RUN}")
    assert "encodes_lq: bilinear" in card("runs/stage1/model")
    assert files("model") == before


def test_the_timestep_of_a_configuration_is_routed_with_and_recorded() -> None:
    train = f"oasis-train --config stage1-lsgquant.yaml --set start=base --set train.steps=1 {SMALL_RUN}"
    shell(train)
    assert "timestep: 799" in card("base")
    run("oasis-convert", "pack", "runs/stage1-lsgquant/checkpoints/step-00000001", "from-checkpoint")
    shell(f"oasis-train --config stage2.yaml --set start=runs/stage1-lsgquant/model {SMALL_RUN}")
    for model in ("runs/stage1-lsgquant/model", "from-checkpoint", "runs/stage2/model"):
        assert {"timestep: 556", "sigma: 0.5555556"} <= set(card(model))
    assert "timestep: 556 -> 799" in shell(f"{train} --resume --set timestep=799", 2)
    shell("oasis-convert wan --dit diffusers --vae diffusers/vae --timestep 556 at-556")
    assert "sigma: 0.556" in card("at-556")
    scores = {}
    for model in ("at-556", "base"):
        shell(f"oasis-route --model {model} --out routed {SMALL_ROUTE}")
        scores[model] = Path("routed/scores.csv").read_text()
    assert scores["base"] != scores["at-556"] == Path("runs/stage1-lsgquant/routing/scores.csv").read_text()


def test_both_lsgquant_stages_change_the_same_keys() -> None:
    def changes(stage: str) -> set[str]:
        ours, theirs = (
            set(run("oasis-train", "--config", name, "--print-config").split()) for name in (stage, f"{stage}-lsgquant")
        )
        return {line for line in theirs - ours if not line.startswith(("output=", "start="))}

    assert {"timestep=556", "loss.pixel_weight=0.25", "loss.warp=0.00588"} <= changes("stage1") == changes("stage2")
