"""Adapters that are written in Python. test_habits.py compares their training with a plain loop."""

import copy
import gc
import json
import random
import weakref
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import torch
from torch import Tensor, nn

import oasis_vsr as ov
from small_run import logged, train, weights, write_test_set
from support import read_safetensors, shell

pytestmark = pytest.mark.usefixtures("training_inputs")
SELECT = "adapter.name=probe"


class Probe(ov.Adapter):
    """Has trained, frozen and running state, and in training draws from all three generators."""

    def __init__(self, settings: Mapping[str, Any], dit: ov.DitSizes) -> None:
        super().__init__()
        self.gain: float = settings.get("mixer", {}).get("gain", 0.1)
        self.mixer = nn.Linear(dit.dim, dit.dim)
        self.norm = nn.BatchNorm3d(dit.in_channels)
        self.offset = nn.Parameter(torch.tensor(np.random.rand() / 10), requires_grad=False)

    def after_block(self, tokens: Tensor, block: int, grid: ov.TokenGrid) -> Tensor:
        noise = random.random() + np.random.rand() + torch.rand(()).item() if self.training else 1
        mixed: Tensor = self.mixer(tokens).unflatten(1, grid).roll(1, dims=3).flatten(1, 3)
        return tokens + self.gain * noise * mixed

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        normalised: Tensor = self.norm(z_l)
        return z_h + self.offset * normalised


@pytest.fixture(autouse=True)
def _registered() -> None:
    ov.register_adapter("probe", Probe)


def test_a_run_with_lora_an_ema_and_scores_resumes_exactly() -> None:
    settings = SELECT, "train.parts=dit", "lora.rank=2", "optimizer.ema=0.9"
    train(*settings, "output=whole", "train.steps=3")
    scored = *settings, write_test_set(), "train.validate_every=1"
    train(*scored, "train.steps=1")
    train(*scored, "train.steps=3", resume=True)
    assert "adapter_ema.safetensors" in weights()
    assert weights() == weights("whole")
    assert sorted(logged("evaluation/set/psnr_rgb"))[-3:] == [1, 2, 3]


class Keeping(Probe):
    """Keeps the tokens of the last block, and the restored latent."""

    def after_block(self, tokens: Tensor, block: int, grid: ov.TokenGrid) -> Tensor:
        self.tokens = super().after_block(tokens, block, grid)
        return self.tokens

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        self.latent = super().after_step(z_h, z_l)
        return self.latent


def kept(holder: ov.LossInputs | ov.StepInfo) -> Keeping:
    assert isinstance(holder.adapter, Keeping)
    return holder.adapter


def test_without_an_adapter_losses_and_on_step_get_none() -> None:
    seen: list[ov.Adapter | None] = []

    def note(holder: ov.LossInputs | ov.StepInfo) -> Tensor:
        seen.append(holder.adapter)
        return torch.zeros(())

    train("train.steps=1", losses=lambda _: {"note": note}, on_step=note)
    assert seen == [None, None, None]


def test_a_loss_on_a_block_s_features_trains_the_dit_with_and_without_recomputation() -> None:
    ov.register_adapter("probe", Keeping)
    for recompute in ("off", "all"):
        settings = SELECT, "loss.pixel=off", "train.parts=dit", f"train.recompute={recompute}", f"output={recompute}"
        train(*settings, losses=lambda _: {"features": lambda inputs: kept(inputs).tokens.square().mean()})
    for name in ("loss", "grad_norm/dit", "grad_norm/adapter"):
        assert logged(name, "off")[1] > 0
        assert logged(name, "all") == pytest.approx(logged(name, "off"), rel=1e-5), name


def test_with_equivariance_all_losses_get_the_features_of_the_main_pass() -> None:
    seen: list[bool] = []

    class Comparing(ov.Critic):
        def __init__(self) -> None:
            super().__init__()
            self.scale = nn.Parameter(torch.ones(()))

        def model_loss(self, inputs: ov.LossInputs) -> Tensor:
            seen.append(kept(inputs).latent.equal(inputs.latent))
            return self.scale * kept(inputs).latent.square().mean()

        def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
            seen.append(kept(inputs).latent.equal(inputs.latent))
            return self.scale * kept(inputs).latent.detach().square().mean()

    class Steady(Keeping):
        """Draws no noise, and has no running state, so the order of the passes has no effect on it."""

        def train(self, mode: bool = True) -> Any:
            return super().train(False)

    ov.register_adapter("probe", Steady)
    settings = SELECT, "start=oasis-mini", "loss.equivariance=1", "train.steps=1"
    train(*settings, losses=lambda _: {"gan": Comparing()})
    assert seen == 4 * [True]
    train(*settings, "output=alone")
    train(*settings, "output=idle", losses=lambda _: {"idle": lambda _: torch.zeros(())})
    for name in ("loss/equivariance", "grad_norm"):
        assert logged(name, "idle") == pytest.approx(logged(name, "alone"), rel=1e-5), name


def test_a_loss_finds_a_frozen_adapter_in_evaluation_mode() -> None:
    modes: set[bool] = set()

    def note(inputs: ov.LossInputs) -> Tensor:
        modes.add(kept(inputs).norm.training)
        return torch.zeros(())

    ov.register_adapter("probe", Keeping)
    start = train(SELECT, "train.steps=1", "output=first").model
    train(f"start={start}", "train.parts=decoder", losses=lambda _: {"note": note})
    assert modes == {False}


def test_a_checkpoint_that_precedes_on_step_gets_its_change_of_a_frozen_parameter() -> None:
    ov.register_adapter("probe", Keeping)
    train(SELECT, write_test_set(), "train.steps=1", on_step=lambda info: kept(info).offset.fill_(0.25))
    assert ov.load("run/checkpoints/step-00000001").adapter.offset == 0.25


def test_on_step_cannot_unfreeze_what_the_constructor_froze() -> None:
    ov.register_adapter("probe", Keeping)
    with pytest.raises(ValueError, match=r"'offset' of adapter 'probe' was frozen .* optimizer\.groups with from_step"):
        train(SELECT, on_step=lambda info: kept(info).requires_grad_(True))


def test_the_model_stores_the_settings_that_were_read_and_a_later_stage_inherits_them() -> None:
    seen: list[list[Any]] = []

    def make(settings: Mapping[str, Any], dit: ov.DitSizes) -> ov.Adapter:
        values = settings["label"], settings.get("sizes", (1, 2)), settings.get("on", False), settings.get("x", "off")
        seen.append([*values, settings.get("activation", nn.GELU), settings.get("file", Path.cwd())])
        seen[-1] += [settings.get("drop", 0.1), dict(settings.get("options", {"a": 1}).get("none", {}))]
        return Probe(settings, dit)

    ov.register_adapter("probe", make)
    given = 'adapter.label="12"', "adapter.mixer.gain=0.5", "adapter.drop=null", "adapter.options.none={}"
    first = train(SELECT, *given, "train.steps=1").model
    second = train(f"start={first}", "output=second", "adapter.on=true", "train.steps=1", "train.parts=adapter").model
    assert ov.load(second).adapter.gain == 0.5
    assert seen[-1] == ["12", [1, 2], True, "off", nn.GELU, Path.cwd(), None, {}]
    with pytest.raises(ValueError, match=r"unknown key 'adapter\.mixer\.gian'; did you mean 'gain'"):
        train(SELECT, "adapter.label=a", "adapter.mixer.gian=0.5", "output=other")
    with pytest.raises(KeyError, match=r"the configuration has no adapter\.label"):
        train(SELECT, "output=other")


def test_a_loaded_network_runs_copies_and_saves_its_adapter() -> None:
    model = train(SELECT).model
    network, lq = ov.load(model), torch.rand(1, 3, 5, 16, 16) * 2 - 1
    adapter = network.adapter
    assert isinstance(adapter, Probe)
    assert (adapter.training, adapter.mixer.weight.requires_grad, adapter.offset.requires_grad) == (False, True, False)
    assert adapter.norm.num_batches_tracked == 4  # two steps of two micro-batches

    adapter.norm.running_mean = torch.ones_like(adapter.norm.weight)
    adapter.mixer.weight.data.mul_(2)
    network.save("changed")
    stored = read_safetensors(Path("changed/adapter.safetensors"))
    torch.testing.assert_close(stored, dict(adapter.state_dict()), rtol=0, atol=0)
    assert ov.load("changed")(lq).equal(network(lq))
    assert copy.deepcopy(network)(lq).equal(network(lq))
    assert not ov.load(model)(lq).equal(network(lq))

    alive = weakref.ref(adapter)
    del adapter, network
    gc.collect()
    assert alive() is None


def test_upscaling_uses_the_latest_registration_and_keeps_an_exception() -> None:
    class Failing(Probe):
        def after_projector(self, z_l: Tensor, lq: Tensor) -> Tensor:
            raise LookupError(f"{list(lq.shape)} in mode {self.training}")

    model, lq = train(SELECT, "train.steps=1").model, torch.rand(5, 3, 16, 16)
    earlier = ov.Upscaler(model)
    ov.register_adapter("probe", Failing)
    with pytest.raises(LookupError, match=r"\[1, 3, 5, 16, 16\] in mode False"):
        ov.upscale(lq, model)
    with pytest.raises(LookupError, match="in mode True"):
        train(SELECT, "output=other")
    assert earlier(lq).shape == (5, 3, 64, 64)
    assert "the Python script or C++ program that calls register_adapter" in shell(
        f"oasis-infer clip.mkv out.mkv --model {model}", status=2
    )


def test_an_adapter_and_a_loss_draw_different_numbers() -> None:
    drawn: list[float] = []

    def draw(x: Tensor) -> Tensor:
        drawn.extend([random.random(), np.random.rand()])
        return x

    hooks = {"after_projector": lambda self, z_l, lq: draw(z_l) if self.training else z_l}
    ov.register_adapter("probe", type("Drawing", (Probe,), hooks))
    train(SELECT, "train.steps=1", losses=lambda _: {"drawing": lambda inputs: draw(inputs.video.mean())})
    assert len(set(drawn)) == len(drawn) >= 8


def test_a_complex_parameter_is_refused_by_name() -> None:
    def make(settings: Mapping[str, Any], dit: ov.DitSizes) -> ov.Adapter:
        adapter = Probe(settings, dit)
        adapter.fourier = nn.Parameter(torch.ones(2, dtype=torch.cfloat))
        return adapter

    ov.register_adapter("probe", make)
    with pytest.raises(ValueError, match="parameter 'fourier' of adapter 'probe' must be real"):
        train(SELECT)


class Edited(Probe):
    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        return super().after_step(z_h, z_l) + 300 * z_l


def test_an_edit_that_affects_only_outliers_is_refused() -> None:
    class Clamped(Probe):
        def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
            return super().after_step(z_h, z_l).clamp(-10, 10)  # The latents of real clips reach 16.

    model = train(SELECT, "train.steps=1").model
    ov.register_adapter("probe", Clamped)
    with pytest.raises(ValueError, match="after_step differs"):
        ov.load(model)


def test_an_edited_adapter_is_refused_unless_that_is_allowed() -> None:
    model, lq = train(SELECT, "train.steps=1").model, torch.rand(5, 3, 16, 16)
    Path("run/script.py").touch()
    ov.register_adapter("probe", Edited)
    refusal = r"adapter 'probe' has changed .*after_step differs .*run/script\.py.* allow_edited_adapter=True"
    with pytest.raises(ValueError, match=refusal):
        ov.upscale(lq, model)
    with pytest.raises(ValueError, match=refusal):
        ov.load(model)
    ov.upscale(lq, model, allow_edited_adapter=True)
    copy.deepcopy(ov.load(model, allow_edited_adapter=True)).save("accepted")
    ov.load("accepted")
    ov.register_adapter("probe", Probe)
    with pytest.raises(ValueError, match="has changed"):
        ov.load("accepted")


def test_a_changed_sign_is_an_edit_but_a_new_setting_or_bf16_is_not(capfd: pytest.CaptureFixture[str]) -> None:
    class Later(Probe):
        default_sign = 1

        def __init__(self, settings: Mapping[str, Any], dit: ov.DitSizes) -> None:
            super().__init__(settings, dit)
            self.gain *= settings.get("sign", self.default_sign)

        def after_block(self, tokens: Tensor, block: int, grid: ov.TokenGrid) -> Tensor:
            with torch.autocast("cpu", torch.bfloat16):
                return super().after_block(tokens, block, grid)

    model = train(SELECT, "train.steps=1").model
    ov.register_adapter("probe", Later)
    ov.load(model, dtype=torch.bfloat16)
    Later.default_sign = -1
    with pytest.raises(ValueError, match="after_block differs by 200%"):
        ov.load(model)
    assert "not checked" not in capfd.readouterr().err


def test_the_check_leaves_the_generators_of_python_alone() -> None:
    def draws_after_loading(allowed: bool) -> tuple[float, float]:
        random.seed(3)
        np.random.seed(3)
        ov.load(model, allow_edited_adapter=allowed)
        return random.random(), np.random.rand()

    model = train(SELECT, "train.steps=1").model
    assert draws_after_loading(False) == draws_after_loading(True)


def test_a_factory_may_always_return_the_same_instance(capfd: pytest.CaptureFixture[str]) -> None:
    made: list[Probe] = []

    def make(settings: Mapping[str, Any], dit: ov.DitSizes) -> ov.Adapter:
        made.append(Probe(settings, dit))
        return made[0]

    ov.register_adapter("probe", make)
    train(SELECT, "optimizer.ema=0.9", "train.save_every=1")
    assert capfd.readouterr().err.count("its instances share tensors") == 1


def test_compare_marks_a_run_that_was_resumed_with_an_edited_adapter() -> None:
    settings = SELECT, write_test_set()
    train(*settings, "train.steps=1")
    ov.register_adapter("probe", Edited)
    train(*settings, resume=True)
    shell("oasis-eval --compare run --table table.md")
    assert "the adapter of run was edited during its training, after step 1" in Path("table.md").read_text()


@pytest.mark.filterwarnings("ignore:nothing was trained")
def test_a_finished_run_keeps_its_scores_after_its_adapter_is_edited() -> None:
    def means() -> Any:
        return json.loads(Path("run/evaluation/set.json").read_text())["means"]

    settings = SELECT, "train.steps=1", write_test_set()
    train(*settings)
    before = means()
    Path("run/evaluation/set/a.mkv").unlink()
    ov.register_adapter("probe", Edited)
    train(*settings, "evaluation.metrics=[psnr, ssim]", resume=True)
    assert means() == before

    # Without a summary, as in the runs of earlier releases, the edit goes unnoticed.
    (state,) = Path("run/checkpoints").glob("*/state.json")
    state.write_text(json.dumps(json.loads(state.read_text()) | {"adapter_summaries": {}}))
    train(*settings, "evaluation.metrics=[psnr, ssim]", resume=True)
    assert "ssim_y" in means()
    assert means()["psnr_rgb"] == before["psnr_rgb"]


class Merging(ov.Adapter):
    """Like loralib, it adds its trained weight to a frozen one in `eval()`, and subtracts it in `train()`."""

    def __init__(self, settings: Mapping[str, Any], _: ov.DitSizes) -> None:
        super().__init__()
        self.merges, self.is_merged = settings["merges"], False
        self.base = nn.Parameter(torch.tensor(0.0), requires_grad=False)
        self.update = nn.Parameter(torch.tensor(0.0))

    def train(self, mode: bool = True) -> Any:
        if self.merges and self.is_merged == mode:
            self.base.data += -self.update.data if mode else self.update.data
            self.is_merged = not mode
        return super().train(mode)

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        return z_h + (self.base if self.is_merged else self.base + self.update)


class Hooked(ov.Adapter):
    """Has a hook of its own, and keeps an activation, which `copy.deepcopy` refuses."""

    def __init__(self, _: Mapping[str, Any], dit: ov.DitSizes) -> None:
        super().__init__()
        self.layers = nn.Sequential(nn.Conv3d(dit.in_channels, dit.in_channels, 1))
        self.layers.register_forward_hook(lambda _, __, output: setattr(self, "features", output / 2))
        self.last: nn.Module | None = None

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        self.layers(z_l)
        features: Tensor = vars(self)["features"]
        return z_h + (features if self.last is None else self.last(features))


def test_a_copy_keeps_what_was_added_to_the_adapter() -> None:
    ov.register_adapter("hooked", Hooked)
    network, lq = ov.load(train("adapter.name=hooked", "train.steps=1").model), torch.rand(1, 3, 5, 16, 16)
    network.get_submodule("adapter").last = nn.PReLU()
    network.get_submodule("adapter.layers").register_forward_pre_hook(lambda _, inputs: -inputs[0])
    expected, twin = network(lq), copy.deepcopy(network)
    network(1 - lq)
    assert twin(lq).equal(expected)


def test_an_adapter_may_merge_its_weights_in_evaluation_mode() -> None:
    ov.register_adapter("merging", Merging)
    settings = ["adapter.name=merging", "optimizer.adapter_lr=0.1", "optimizer.ema=0.9", "train.validate_every=1"]
    settings += [write_test_set(), "data.validation=set/GT"]
    lq = torch.rand(5, 3, 16, 16)
    results = []
    for merges in (False, True):
        model = train(*settings, f"adapter.merges={merges}", f"output={merges}").model
        frames = ov.upscale(lq, model), ov.load(model)(lq.transpose(0, 1)[None])
        scores = [logged(name, str(merges)) for name in ("validation/psnr_y", "evaluation/set/psnr_rgb")]
        results.append((frames, scores))
    torch.testing.assert_close(results[1], results[0], rtol=0, atol=0)

    network = ov.load(model)
    network.save("saved")
    for twin in (ov.load("saved"), copy.deepcopy(network), copy.deepcopy(network.train())):
        torch.testing.assert_close(twin(lq.transpose(0, 1)[None]), frames[1])


def test_hooks_that_are_not_overridden_are_not_called(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ov.Adapter, "after_projector", lambda *_: pytest.fail("the default hook was called"))
    assert train(SELECT, "train.steps=1").step == 1


@pytest.mark.parametrize(
    ("hook", "message"),
    [
        (lambda self, z_l, lq: None, "after_projector of adapter 'probe' must return a tensor, not NoneType"),
        (lambda self, z_l, lq: lq, r"adapter 'probe', after_projector must return \[1, "),
        (lambda self, z_l, lq: self.norm.running_mean.resize_(1) + z_l, "'norm.running_mean' .* must keep its shape"),
    ],
)
def test_a_mistake_in_a_hook_is_named(hook: Any, message: str) -> None:
    ov.register_adapter("probe", type("Wrong", (Probe,), {"after_projector": hook}))
    with pytest.raises((TypeError, ValueError, RuntimeError), match=message):
        train(SELECT)
