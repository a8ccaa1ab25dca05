"""Compares the operators on CUDA and CPU. CTest runs this file in the CUDA build, under the mock that runs kernels."""

import json
import os
import runpy
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
import torch
from torch.testing import assert_close

import oasis_vsr as ov
from habits import Checkpointed, Gan, late
from small_run import example, logged, train, write_pipeline, write_test_set
from support import ROOT, make_clip, run
from test_attention import GRID, masked, operands, routed, with_gradients
from test_losses import l1_with_own_backward

GPU = torch.device("cuda", torch.cuda.device_count() - 1)  # With two GPUs, this is not the current device.
UPSCALE_WITHOUT_A_LIMIT = """
import torch, oasis_vsr as ov
ov.upscale(torch.zeros(1, 3, 16, 16).cuda(), "oasis-tiny")
assert torch.cuda.get_per_process_memory_fraction() >= 1
"""
UPSCALE_WITHIN_A_LIMIT = """
import torch, oasis_vsr as ov
ov.upscale(torch.zeros(1, 3, 16, 16).cuda(), "oasis-tiny")
assert torch.cuda.memory._snapshot()["allocator_settings"]["max_split_size"] == 64 << 20
assert torch.cuda.get_per_process_memory_fraction() < 0.51
"""
LOAD_AFTER_SEEDING = """
import os, runpy, torch, oasis_vsr as ov
runpy.run_path(os.environ["SCRIPT"])
torch.manual_seed(123)
ov.load(os.environ["MODEL"], device="cuda")
assert torch.cuda.initial_seed() == 123
"""
PIN_BEYOND_THE_LIMIT = """
import os, torch, oasis_vsr as ov
ov.upscale(torch.zeros(1, 3, 16, 16).cuda(), "oasis-tiny").cpu()
os.environ["MOCK_CUDA_PINNED_GB"] = "0"
try:
    torch.empty(1 << 28, dtype=torch.uint8, pin_memory=True)
except RuntimeError:
    print("refused", flush=True)
"""


@pytest.mark.parametrize(("dtype", "dim", "tolerance"), [(torch.float32, 8, 1e-5), (torch.bfloat16, 128, 2e-2)])
def test_attention_on_the_current_stream(dtype: torch.dtype, dim: int, tolerance: float) -> None:
    qkv = operands(dim=dim)
    with torch.cuda.stream(torch.cuda.Stream(GPU)):  # type: ignore[no-untyped-call]
        # The mock defers each stream's work, so a kernel on the wrong stream would read these inputs before they are
        # computed.
        inputs = [(x.detach().to(GPU) * 1).requires_grad_() for x in qkv]
        with torch.autocast("cuda", torch.bfloat16, enabled=dtype == torch.bfloat16):
            out = routed(*inputs)
        assert (out.device, out.dtype) == (GPU, dtype)
        found = [x.float().cpu() for x in with_gradients(out, inputs)]
    for ours, expected in zip(found, with_gradients(masked(*qkv), qkv), strict=True):
        assert (ours - expected).norm() < tolerance * expected.norm()


def test_a_moved_network_gives_the_frames_of_the_cpu() -> None:
    run("oasis-convert", "init", "--size", "nano", "--vae", "nano")
    lq = 2 * torch.rand(1, 3, 5, 8, 8) - 1
    for name in ("oasis-tiny", "nano"):
        network = ov.load(name)
        expected = network(lq)
        assert_close(network.to(GPU)(lq.to(GPU)).cpu(), expected, rtol=1e-3, atol=1e-3)


def test_clips_stay_on_their_device_and_the_settings_of_torch_are_kept() -> None:
    hq = make_clip(1, 64, 64) / 255
    lq = ov.degrade(hq, seed=0)
    sr = ov.upscale(lq, "oasis-tiny", dtype=torch.float32)
    torch.cuda.set_per_process_memory_fraction(0.75, GPU)
    with torch.cuda.stream(torch.cuda.Stream(GPU)):  # type: ignore[no-untyped-call]
        assert_close(ov.degrade(hq.to(GPU), seed=0).cpu(), lq, rtol=0, atol=0)
        on_gpu = ov.upscale(lq.to(GPU), "oasis-tiny", dtype=torch.float32)
        assert on_gpu.device == GPU
        assert_close(on_gpu.cpu(), sr, rtol=0, atol=1e-3)
        assert ov.metrics.psnr(sr.to(GPU), hq.to(GPU)) == ov.metrics.psnr(sr, hq)
    assert torch.cuda.get_per_process_memory_fraction(GPU) == pytest.approx(0.75)
    assert torch.backends.cudnn.allow_tf32


@pytest.mark.skipif("without_kernels" in ov.__file__, reason="without its kernels, the trainer uses the CPU")
@pytest.mark.usefixtures("training_inputs")
def test_a_python_loss_and_critic_give_the_values_of_the_cpu() -> None:
    # On a GPU, the backward pass calls Python from the device's own thread.
    def losses(_: object) -> dict[str, object]:
        return {"own": l1_with_own_backward, **example("discriminator.py")["losses"]({"width": 2})}

    for output, device in (("cpu", "cpu"), ("gpu", str(GPU))):
        train(f"output={output}", "batch.global=1", device=device, losses=losses)
    for name in ("loss/own", "loss/gan", "loss/gan_critic", "grad_norm/dit", "grad_norm/gan"):
        assert logged(name, "gpu") == pytest.approx(logged(name, "cpu"), rel=1e-2), name
    assert torch.cuda.current_device() == 0


@pytest.mark.skipif("without_kernels" in ov.__file__, reason="without its kernels, the trainer uses the CPU")
@pytest.mark.usefixtures("training_inputs")
def test_checkpointing_critics_and_a_cpu_scalar_give_the_values_of_the_cpu() -> None:
    def critic(reentrant: bool) -> Gan:
        # The linear layer gets a matrix, since the mock refuses a batched matmul that broadcasts one.
        layers = torch.nn.Conv2d(3, 4, 8, 8), torch.nn.Flatten(), torch.nn.Linear(256, 8), torch.nn.GELU()
        return Gan(Checkpointed(reentrant, torch.nn.Sequential(*layers)))

    def losses(_: object) -> dict[str, object]:
        return {"gan": critic(False), "reentrant": critic(True), "late": late}

    for output, device in (("cpu", "cpu"), ("gpu", str(GPU))):
        train(f"output={output}", "batch.global=1", device=device, losses=losses)
    assert logged("loss/late", "gpu")[1] == 0
    for name in ("loss", "loss/late", "loss/gan_critic", "grad_norm", "grad_norm/gan", "grad_norm/reentrant"):
        assert logged(name, "gpu") == pytest.approx(logged(name, "cpu"), rel=1e-2), name


@pytest.mark.skipif("without_kernels" in ov.__file__, reason="without its kernels, the trainer uses the CPU")
@pytest.mark.usefixtures("training_inputs")
def test_losses_are_built_on_the_gpu_of_their_rank() -> None:
    def losses(_: object) -> dict[str, object]:
        raise LookupError(torch.ones(1).cuda().device)

    with pytest.raises(LookupError, match=str(GPU)):
        train(device=str(GPU), losses=losses)
    assert torch.cuda.current_device() == 0


@pytest.mark.skipif("without_kernels" in ov.__file__, reason="without its kernels, the trainer uses the CPU")
@pytest.mark.usefixtures("training_inputs")
def test_operators_and_on_step_run_on_the_gpu_of_their_rank_and_the_vram_limit_is_kept() -> None:
    seen: set[tuple[str, int]] = set()

    def note_device(frames: list[torch.Tensor], _: ov.Draws) -> list[torch.Tensor]:
        seen.add(("operator", torch.cuda.current_device()))
        return frames

    def on_step(_: ov.StepInfo) -> None:
        seen.add(("on_step", torch.cuda.current_device()))

    ov.register_operator("note_device", note_device)
    torch.cuda.set_per_process_memory_fraction(0.75, GPU)
    settings = write_pipeline("{op: note_device}"), write_test_set(), "train.steps=1", "batch.global=1"
    train(*settings, device=str(GPU), on_step=on_step)
    assert seen == {("operator", GPU.index), ("on_step", GPU.index)}
    assert torch.cuda.current_device() == 0
    assert logged("evaluation/set/psnr_rgb")
    assert torch.cuda.get_per_process_memory_fraction(GPU) == pytest.approx(0.75)


@pytest.mark.skipif("without_kernels" in ov.__file__, reason="without its kernels, the trainer uses the CPU")
@pytest.mark.usefixtures("training_inputs")
def test_the_example_of_a_whole_method_gives_the_values_of_the_cpu() -> None:
    dataset = example("paper.py")["MovingDiscs"]
    scoring = write_test_set(), "evaluation.metrics=[flicker]"
    settings = "adapter.name=mixer", "custom.size=64", "batch.global=1", *scoring
    for output, device in (("cpu", "cpu"), ("gpu", str(GPU))):
        train(f"output={output}", *settings, device=device, dataset=dataset)
    for name in ("loss", "grad_norm", "evaluation/set/flicker"):
        assert logged(name, "gpu") == pytest.approx(logged(name, "cpu"), rel=1e-3), name
    costs = [json.loads(Path(output, "evaluation/set.json").read_text())["cost"] for output in ("cpu", "gpu")]
    assert costs[0] == costs[1]
    lq = torch.rand(1, 3, 5, 16, 16)
    found = ov.load("gpu/model", device=GPU)(lq.to(GPU)).cpu()
    torch.testing.assert_close(found, ov.load("gpu/model")(lq), rtol=0, atol=1e-3)


@pytest.mark.skipif("without_kernels" in ov.__file__, reason="without its kernels, the programs use the CPU")
@pytest.mark.usefixtures("training_inputs")
def test_hooks_and_metrics_of_eval_run_on_its_gpu() -> None:
    seen: set[tuple[str, int]] = set()

    class Noting(ov.Adapter):
        def after_step(self, z_h: torch.Tensor, z_l: torch.Tensor) -> torch.Tensor:
            seen.add(("hook", torch.cuda.current_device()))
            return z_h

    def metric(*_: torch.Tensor) -> float:
        seen.add(("metric", torch.cuda.current_device()))
        return 1.0

    ov.register_adapter("noting", lambda *_: Noting())
    ov.register_metric("noting", metric, higher_is_better=True)
    write_test_set()
    train("adapter.name=noting", "train.steps=1")
    seen.clear()
    options = "--model=run", "--dataset=set", "--metrics=noting", "--out=out", f"--device={GPU}"
    assert torch.ops.oasis.eval_main(["paper.py", *options]) == 0
    assert seen == {("hook", GPU.index), ("metric", GPU.index)}


def test_the_pyiqa_helper_makes_its_gpu_the_current_one(monkeypatch: pytest.MonkeyPatch) -> None:
    pyiqa = SimpleNamespace(create_metric=lambda *_, **__: torch.cuda.current_device())
    configs = SimpleNamespace(DEFAULT_CONFIGS={"maclip": {"metric_opts": {"type": "MACLIP"}}})
    monkeypatch.setitem(sys.modules, "pyiqa", pyiqa)
    monkeypatch.setitem(sys.modules, "pyiqa.default_model_configs", configs)
    monkeypatch.setattr(sys, "path", list(sys.path))  # The helper removes its first entry.
    with torch.cuda.device(0):
        assert runpy.run_path(str(ROOT / "src/eval/iqa/helper.py"))["load"]("maclip", str(GPU), 1) == GPU.index


def test_a_wrong_device_is_named() -> None:
    q = torch.zeros(1, 60, 1, 8)
    with pytest.raises(ValueError, match=r"^k must be on the device"):
        ov.attention(q.to(GPU), q, q, grid=GRID, patterns="window")


def run_in_new_process(code: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """If the tests run under the mock, `code` runs under it without values, which must copy Python's tensors too."""
    dry = os.environ | {"LD_PRELOAD": os.environ.get("LD_PRELOAD", "").replace("libmock_values.so:", "")} | variables
    command = [sys.executable, "-c", code]
    return subprocess.run(command, cwd=Path(ov.__file__).parents[1], env=dry, capture_output=True, text=True)


def test_upscaling_works_with_cuda_malloc_async() -> None:
    done = run_in_new_process(UPSCALE_WITHOUT_A_LIMIT, PYTORCH_CUDA_ALLOC_CONF="backend:cudaMallocAsync")
    assert done.returncode == 0, done.stderr


@pytest.mark.skipif("without_kernels" in ov.__file__, reason="without its kernels, it cannot set up the allocator")
def test_a_vram_limit_leaves_large_blocks_unsplit() -> None:
    done = run_in_new_process(UPSCALE_WITHIN_A_LIMIT, PYTORCH_ALLOC_CONF="per_process_memory_fraction:0.5")
    assert done.returncode == 0, done.stderr


@pytest.mark.usefixtures("training_inputs")
def test_the_check_of_an_adapter_keeps_a_seed_that_was_set_before_cuda_started() -> None:
    example("paper.py")
    train("adapter.name=mixer", "train.steps=1")
    paths = {"SCRIPT": str(ROOT / "examples/python/paper.py"), "MODEL": str(Path("run/model").resolve())}
    done = run_in_new_process(LOAD_AFTER_SEEDING, **paths, LD_PRELOAD=os.environ.get("LD_PRELOAD", ""))  # with values
    assert done.returncode == 0, done.stderr


@pytest.mark.skipif(Path("/dev/dxg").exists(), reason="under WSL the package falls back to pageable memory")
def test_the_pinned_allocator_of_torch_is_kept() -> None:
    done = run_in_new_process(PIN_BEYOND_THE_LIMIT)  # The refused allocation must not affect other tests.
    assert "refused" in done.stdout, done.stderr  # The programs' allocator would return pageable memory.
    assert done.returncode == 0, done.stderr
