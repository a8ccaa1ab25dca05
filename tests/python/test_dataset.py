"""Tests of training on a user's dataset. The references are a plain DataLoader and an uninterrupted run."""

import itertools
import multiprocessing
import os
import random
import re
import resource
import signal
import socket
import subprocess
import sys
import threading
import time
import weakref
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NoReturn

import numpy as np
import pytest
import torch
import torch.nn.functional as F
from torch import Tensor
from torch.utils.data import ChainDataset, DataLoader, Dataset, get_worker_info

import oasis_vsr as ov
from habits import DATASET_HABITS, clips
from small_run import logged, train, weights, write_pipeline, write_test_set
from support import read_clip, read_safetensors, run
from test_adapter import SELECT, Probe

pytestmark = pytest.mark.usefixtures("training_inputs")
Pair = tuple[Tensor, Tensor]
HQ, LQ = clips(1, 64)[0], clips(1, 16)[0]


class Items(Dataset[Any]):
    def __init__(self, load: Callable[[int], Any], length: int = 4) -> None:
        self.load, self.length = load, length

    def __len__(self) -> int:
        return self.length

    def __getitem__(self, index: int) -> Any:
        return self.load(index)


def seen(dataset: Any, *overrides: str, output: str = "run") -> list[Pair]:
    """Trains, and returns the samples that reached the loss, as `[T, 3, H, W]` in [0, 1]."""
    pairs: list[Pair] = []

    def record(inputs: ov.LossInputs) -> Tensor:
        pairs.append((ov.images(inputs.lq), ov.images(inputs.hq)))
        return torch.zeros(())

    train(f"output={output}", *overrides, dataset=dataset, losses=lambda _: {"record": record})
    assert multiprocessing.active_children() == []
    return pairs


@pytest.mark.parametrize(
    ("habit", "settings"),
    [(habit, []) for habit in DATASET_HABITS]
    + [(habit, ["data.workers=2"]) for habit in DATASET_HABITS if habit != "video_kept_open"],
)
def test_an_epoch_has_the_items_of_a_data_loader(habit: str, settings: list[str]) -> None:
    def as_clip(batch: Tensor) -> Tensor:
        return batch.flatten(0, -4) / (255 if batch.dtype == torch.uint8 else 1)

    expected = []
    for batch in DataLoader(DATASET_HABITS[habit]()):
        lq, hq = (batch["lq"], batch["gt"]) if isinstance(batch, dict) else batch
        expected.append((as_clip(lq).float(), as_clip(hq).float()))
    found = seen(lambda _: DATASET_HABITS[habit](), *settings)
    for pairs in (expected, found):
        pairs.sort(key=lambda pair: float(pair[1].flatten()[0]))
    torch.testing.assert_close(found, expected)


def test_the_student_recipe_sharpens_the_targets_of_a_dataset() -> None:
    edge = torch.full((3, 64, 64), 0.25).index_fill(2, torch.arange(32), 0.75)
    targets: list[Tensor] = []

    def record(inputs: ov.LossInputs) -> Tensor:
        targets.append(ov.images(inputs.hq))
        return torch.zeros(())

    small = {"train.steps": 1, "network": {"channels": 4, "layers": 1}, "degradation": "bicubic"}
    ov.train("student.yaml", small, "cpu", lambda _: {"record": record}, dataset=lambda _: Items(lambda _: edge))
    # An unsharp mask overshoots at the edge, and leaves flat areas alone.
    assert targets[0][..., 31].min() > 0.85
    torch.testing.assert_close(targets[0][..., :16], edge[..., :16].expand(4, -1, -1, -1), atol=0.01, rtol=0)


def test_a_run_on_a_dataset_does_not_continue_on_other_data() -> None:
    train("train.steps=1", dataset=noise)
    before = weights()
    with pytest.raises(ValueError, match="trained on a program's own dataset"):
        train("train.steps=2", resume=True)
    assert weights() == before


def test_the_workers_may_exceed_the_soft_limit_of_open_files() -> None:
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (len(os.listdir("/proc/self/fd")) + 20, limits[1]))
    try:
        assert train("train.steps=1", "data.workers=8", dataset=noise).step == 1
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)


def test_a_slow_item_is_reported_and_may_be_a_flipped_numpy_view(monkeypatch: pytest.MonkeyPatch) -> None:
    reported = multiprocessing.get_context("fork").Semaphore(0)
    messages: list[str] = []

    def load(index: int) -> Any:
        assert reported.acquire(timeout=60)  # Each item is ready only after its warning.
        return HQ.numpy()[..., ::-1]

    def warn(message: str, stacklevel: int) -> None:
        messages.append(message)
        reported.release()

    monkeypatch.setattr("oasis_vsr._dataset._SLOW_ITEM_SECONDS", 0)
    monkeypatch.setattr("oasis_vsr._dataset.warnings", SimpleNamespace(warn=warn))
    pairs = seen(lambda _: Items(load), "data.workers=1")
    assert "of the dataset has been loading" in messages[0]
    torch.testing.assert_close(pairs[0][1], HQ.flip(-1))


def test_the_progress_line_says_that_the_run_waits_for_an_item(capfd: pytest.CaptureFixture[str]) -> None:
    def load(_: int) -> Tensor:
        deadline = time.monotonic() + 60
        while ov.current_step() == 1 and " s for data" not in capfd.readouterr().err:
            assert time.monotonic() < deadline
            time.sleep(0.05)
        return HQ

    assert train("batch.global=1", "data.ahead=1", dataset=lambda _: Items(load)).step == 2


def test_without_workers_items_are_read_on_the_training_thread_and_leave_no_trace() -> None:
    kept, readers = HQ[0].clone(), set()

    def load(_: int) -> Tensor:
        readers.add((os.getpid(), threading.get_ident(), get_worker_info(), torch.get_num_threads()))
        return kept

    def note_generators(_: ov.StepInfo) -> None:
        draws.append((torch.rand(()).item(), random.random(), np.random.rand()))

    draws: list[tuple[float, ...]] = []
    threads = torch.get_num_threads()
    torch.set_num_threads(2)
    try:
        train(dataset=lambda _: Items(load), on_step=note_generators)
        assert torch.get_num_threads() == 2
    finally:
        torch.set_num_threads(threads)
    assert readers == {(os.getpid(), threading.get_ident(), None, 1)}
    assert kept.equal(HQ[0])
    train("output=other", "data.workers=1", dataset=lambda _: Items(load), on_step=note_generators)
    assert draws[:2] == draws[2:]


def test_all_workers_read_at_once_and_know_their_numbers() -> None:
    all_reading = multiprocessing.get_context("fork").Barrier(5)

    def load(_: int) -> Tensor:
        info = get_worker_info()
        assert info is not None
        assert (info.num_workers, info.seed, len(info.dataset)) == (5, torch.initial_seed(), 4)  # type: ignore[arg-type]
        if not Path(f"worker-{info.id}").exists():
            Path(f"worker-{info.id}").touch()
            all_reading.wait(60)
        return HQ

    train("data.workers=5", "data.threads=1", dataset=lambda _: Items(load))
    assert sorted(map(str, Path().glob("worker-*"))) == [f"worker-{number}" for number in range(5)]


def test_a_worker_has_its_own_offset_in_an_inherited_file() -> None:
    Path("levels").write_bytes(bytes(range(100)))
    with open("levels", "rb", buffering=0) as file:
        file.seek(7)
        items = Items(lambda _: torch.full((3, 64, 64), file.read(1)[0], dtype=torch.uint8))
        pairs = seen(lambda _: items, "data.workers=1")
        assert file.tell() == 7
    assert [round(255 * hq.mean().item()) for _, hq in pairs] == [7, 8, 9, 10]


def test_a_worker_can_terminate_a_program() -> None:
    def load(_: int) -> Tensor:
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as program:
            program.terminate()
        assert program.returncode == -signal.SIGTERM
        return HQ

    assert train("data.workers=1", dataset=lambda _: Items(load)).step == 2


def test_workers_without_a_dataset_are_reported(capfd: pytest.CaptureFixture[str]) -> None:
    train("train.steps=1", "data.workers=2")
    assert "data.workers is ignored" in capfd.readouterr().err


def test_the_current_step_is_0_for_the_projector_and_the_routing() -> None:
    steps: list[int] = []

    def load(_: int) -> Tensor:
        steps.append(ov.current_step())
        return HQ

    settings = "start=wan-mini", "head_map=start", "projector_init=ridge", "projector_init_samples=4", "train.steps=1"
    train(*settings, "data.ahead=1", dataset=lambda _: Items(load, 1))
    # The last three are the step's two items, and one that is read ahead.
    assert len(steps) > 8
    assert steps == [0] * (len(steps) - 1) + [1]
    assert ov.current_step() == 0


def draw(index: int) -> Tensor:
    """A clip whose first four values are the index and a number from each generator."""
    hq = HQ.clone()
    hq.view(-1)[:4] = torch.tensor([index / 8, torch.rand(()), random.random(), np.random.rand()])
    return hq


def test_the_order_and_the_draws_depend_on_the_seed_and_the_epoch_but_not_on_the_workers() -> None:
    def draws(seed: int, workers: int) -> Tensor:
        def dataset(_: object) -> Items:
            made.append((torch.rand(()).item(), random.random(), np.random.rand()))
            return Items(draw, 6)

        settings = f"seed={seed}", f"data.workers={workers}", "batch.global=6"
        pairs = seen(dataset, *settings, output=f"run-{seed}-{workers}")
        return torch.stack([hq.flatten()[:4] for _, hq in pairs])

    made: list[tuple[float, ...]] = []
    first, again, other = draws(1, 0), draws(1, 3), draws(2, 0)
    assert first.equal(again)
    assert made[0] == made[1]
    assert not set(made[0]) & set(made[2])
    epochs = (8 * torch.cat([first, other])[:, 0]).view(4, 6).tolist()
    assert [sorted(epoch) for epoch in epochs] == [list(range(6))] * 4
    assert len({tuple(epoch) for epoch in epochs}) == 4
    assert len(set(torch.cat([first, other])[:, 1:].flatten().tolist())) == 2 * 12 * 3


@pytest.mark.parametrize("item", [HQ, (HQ,), {"gt": HQ}], ids=["tensor", "tuple", "mapping"])
def test_hq_alone_is_downscaled_by_bicubic(item: object) -> None:
    (lq, hq), _ = seen(lambda _: [item], "train.steps=1")
    expected = F.interpolate(HQ, scale_factor=0.25, mode="bicubic", antialias=True).clamp(0, 1)
    torch.testing.assert_close(hq, HQ)
    torch.testing.assert_close(lq, expected, rtol=0, atol=0.501 / 255)


def test_hq_alone_gets_a_new_degradation_for_each_sample() -> None:
    (first, _), (second, _) = seen(lambda _: [HQ], "train.steps=1", "seed=5", "degradation=stage1")
    torch.testing.assert_close(first, ov.degrade(HQ, "stage1", seed=5))
    assert not first.equal(second)
    assert "degradation_settings" in Path("run/run.json").read_text()


def test_only_hq_alone_needs_a_usable_degradation() -> None:
    train(write_pipeline("{op: unregistered}"), "output=pairs", dataset=lambda _: [(LQ, HQ)])
    Path("config.yaml").write_text(Path("config.yaml").read_text().replace("degradation: bicubic", ""))
    with pytest.raises(ValueError, match="item 0 of the dataset: it has no lq: set degradation"):
        train(dataset=lambda _: [HQ])


def test_the_projector_is_fitted_and_the_heads_are_routed_on_the_dataset() -> None:
    settings = "start=wan-mini", "head_map=start", "projector_init=ridge", "projector_init_samples=2", "train.steps=1"
    for output, lq in (("run", LQ), ("other", LQ / 2)):
        train(*settings, f"output={output}", dataset=partial(lambda items, _: items, [(lq, HQ)]))
    fits = [read_safetensors(Path(output, "start/projector.safetensors")) for output in ("run", "other")]
    assert not fits[0]["proj.weight"].equal(fits[1]["proj.weight"])
    assert Path("run/routing/videos.txt").read_text() == "item 0 of the dataset\n"


def inputs_of(dataset: Any, *overrides: str) -> list[ov.LossInputs]:
    """Trains with two samples in each micro-batch, and returns what the loss got."""
    found: list[ov.LossInputs] = []

    def record(inputs: ov.LossInputs) -> Tensor:
        found.append(inputs)
        return torch.zeros(())

    train("batch.micro=2", *overrides, dataset=lambda _: dataset, losses=lambda _: {"record": record})
    return found


@pytest.mark.parametrize("workers", [0, 2])
def test_the_other_values_of_an_item_reach_the_losses(workers: int) -> None:
    reused = np.zeros((2, 3), np.uint16)

    def load(index: int) -> Any:
        reused[:] = 10 * index + np.arange(3)
        hq = torch.full_like(HQ, index / 4)
        return {"gt": hq, "flow": reused[:, ::-1], "weight": torch.tensor(index).double(), "path": Path(str(index))}

    for inputs in inputs_of(Items(load), f"data.workers={workers}"):
        indices = (2 * inputs.hq[:, 0, 0, 0, 0] + 2).short()
        assert list(inputs.extra) == ["flow", "weight", "path"]
        flow = 10 * indices.view(2, 1, 1) + torch.tensor([[2, 1, 0]] * 2).short()
        torch.testing.assert_close(inputs.extra["flow"], flow.to(torch.uint16))
        torch.testing.assert_close(inputs.extra["weight"], indices.double())
        assert inputs.extra["path"] == [Path(str(index)) for index in indices.tolist()]
        assert inputs.first_frame == [0, 0]


def test_each_loss_has_its_own_copy_of_a_mask_and_earlier_masks_are_freed() -> None:
    def clear(inputs: ov.LossInputs) -> Tensor:
        assert inputs.extra["mask"].eq(1).all()
        in_use.append(weakref.ref(inputs.extra["path"][0]))
        assert len({id(value()) for value in in_use if value() is not None}) == 1
        return inputs.extra["mask"].zero_().sum()  # type: ignore[no-any-return]

    in_use: list[weakref.ref[Any]] = []
    items = Items(lambda _: {"gt": HQ, "mask": torch.ones(3), "path": {"a set"}})
    train(dataset=lambda _: items, losses=lambda _: {"first": clear, "second": clear})
    assert len(in_use) == 8


def test_a_value_that_cannot_be_batched_fails_only_when_it_is_read() -> None:
    def load(index: int) -> Any:
        odd = {"ragged": torch.ones(1 + index), "lock": threading.Lock(), "words": np.array(["a"])}
        return {"gt": HQ, "fine": index, f"only{index}": 1, **odd}

    extra = inputs_of(Items(load, 2), "data.workers=1")[0].extra
    assert sorted(extra["fine"]) == [0, 1]
    assert "ragged" in extra
    for key, message in {
        "ragged": r"'ragged' cannot be stacked: .*has the shape \[2\] in item 1",
        "lock": "'lock' cannot leave its worker.*data.workers=0",
        "words": "'words' cannot become a tensor",
        "only0": "item 1 of the dataset: 'only0' is missing",
    }.items():
        with pytest.raises(ValueError, match=message):
            extra[key]
    with pytest.raises(KeyError, match=r"has \['fine', .* but not 'mask'"):
        extra["mask"]


def test_without_a_loss_the_other_values_are_not_copied() -> None:
    class Watched:
        def __reduce__(self) -> Any:
            Path("copied").touch()
            return int, ()

    items = [{"gt": HQ, "other": Watched()}]
    train("output=without", "data.workers=1", dataset=lambda _: items)
    assert not Path("copied").exists()
    inputs_of(items, "data.workers=1")
    assert Path("copied").exists()


def test_first_frame_is_where_the_decoded_window_begins() -> None:
    found = inputs_of([{"gt": HQ, "lq": LQ, "all": HQ}], "start=oasis-mini", "train.decoded_frames=2")
    assert len({first for inputs in found for first in inputs.first_frame}) > 1
    for inputs in found:
        window = [clip[first : first + 2] for clip, first in zip(inputs.extra["all"], inputs.first_frame, strict=True)]
        torch.testing.assert_close(ov.images(inputs.hq), torch.cat(window))


@pytest.mark.parametrize(
    ("others", "workers", "count"),
    [({"lr": LQ}, 0, 1), ({"lr": LQ.numpy()}, 2, 1), ({"lr": LQ, "lq": LQ}, 0, 0), ({"uv": LQ[:, :2], "hr": HQ}, 0, 0)],
)
def test_an_lq_clip_under_another_key_is_reported_once(
    others: dict[str, Any], workers: int, count: int, capfd: pytest.CaptureFixture[str]
) -> None:
    train(f"data.workers={workers}", dataset=lambda _: [{"gt": HQ, "path": "a.png", **others}])
    assert re.findall("If its clip (.*) is meant", capfd.readouterr().err) == ["'lr'"] * count


def test_the_dataset_and_the_losses_share_the_settings() -> None:
    def dataset(settings: Mapping[str, Any]) -> list[Tensor]:
        assert repr(settings["values"]) == repr([3, 2.0, False, "7", "off", None])
        return [HQ]

    def losses(settings: Mapping[str, Any]) -> dict[str, Any]:
        assert settings["weight"] == 2
        return {}

    custom = 'custom={values: [3, 2.0, off, "7", "off", ~], weight: 2}'
    with pytest.raises(ValueError, match=r"unknown key 'custom\.weight'"):
        train(custom, dataset=dataset)
    assert train(custom, dataset=dataset, losses=losses).step == 2


@pytest.mark.parametrize(
    ("item", "error", "message"),
    [
        ((LQ, HQ.transpose(0, 1)), ValueError, r"hq must have the shape \[frames, 3, H, W\].* has \[3, 5, 64, 64\]"),
        (HQ[:0], ValueError, "not be empty"),
        ((HQ, LQ), ValueError, "so lq must have 5 frames of 4x4, but has 5 frames of 64x64"),
        (HQ[:4], ValueError, r"hq has 4 frames of 64x64, but the model needs 4n\+1 frames"),
        (HQ[..., :56], ValueError, "56x64, but .* multiples of 16"),
        ((LQ * 255, HQ), ValueError, r"lq must be in \[0, 1\].*lq / 255"),
        (HQ * 2 - 1, ValueError, r"hq must be in \[0, 1\].*\(hq \+ 1\) / 2"),
        (HQ.where(HQ < 0.99, torch.nan), ValueError, "hq contains NaN"),
        (HQ.long(), TypeError, "hq must be a uint8 or floating-point tensor, not torch.int64"),
        ({"hq": HQ}, ValueError, r"must have the key 'gt', but has \['hq'\]"),
        ((LQ, HQ, "name"), ValueError, "has 3 parts"),
        (HQ[:1], ValueError, "cannot share a micro-batch"),
    ],
)
def test_a_wrong_item_is_named_by_its_index(item: object, error: type[Exception], message: str) -> None:
    with pytest.raises(error, match=f"item 1 of the dataset.*{message}"):
        train("batch.micro=2", dataset=lambda _: [HQ, item])


@pytest.mark.parametrize(
    ("dataset", "error", "message"),
    [
        ([HQ], TypeError, "dataset must be a function"),
        (lambda _: ChainDataset([]), TypeError, "must return a map-style dataset"),
        (lambda _: [], ValueError, "without items"),
    ],
)
def test_a_wrong_dataset_is_refused(dataset: Any, error: type[Exception], message: str) -> None:
    with pytest.raises(error, match=message):
        train(dataset=dataset)


class UnpicklableError(Exception):
    def __init__(self, first: str, second: str) -> None:
        super().__init__(first + second)


def fail(error: Exception) -> NoReturn:
    raise error


@pytest.mark.parametrize(
    ("failure", "error", "message"),
    [
        (partial(fail, FileNotFoundError("a.png")), FileNotFoundError, "a.png"),
        (partial(fail, UnpicklableError("a", "b")), RuntimeError, "UnpicklableError: ab"),
        (partial(signal.raise_signal, signal.SIGKILL), RuntimeError, "killed by signal 9 .* item 2 of the dataset"),
    ],
)
def test_a_failing_worker_ends_the_run_with_its_cause(failure: Any, error: type[Exception], message: str) -> None:
    with pytest.raises(error, match=message) as raised:
        train("data.workers=2", dataset=lambda _: Items(lambda index: failure() if index == 2 else HQ))
    if failure.func is fail:
        assert "item 2 of the dataset" in str(raised.value.__cause__)
        assert "in fail\n" in str(raised.value.__cause__)
    assert multiprocessing.active_children() == []


def test_a_failing_item_without_workers_ends_the_run_at_its_step() -> None:
    items = Items(lambda _: fail(FileNotFoundError("a.png")) if ov.current_step() == 1 else HQ, 1)
    with pytest.raises(FileNotFoundError, match=r"a\.png") as raised:
        train(dataset=lambda _: items)
    assert "item 0 of the dataset" in str(raised.value.__cause__)
    assert Path("run/checkpoints/step-00000001").exists()


def test_the_workers_are_forked_before_the_run_has_its_lock_and_losses() -> None:
    made: list[object] = []

    def load(_: int) -> Tensor:
        assert not made
        assert not [file for file in Path("/proc/self/fd").iterdir() if file.resolve().name == "run.lock"]
        return HQ

    def losses(_: object) -> dict[str, Any]:
        made.extend(multiprocessing.active_children())
        return {}

    train("data.workers=3", dataset=lambda _: Items(load), losses=losses)
    assert len(made) == 3


def test_ctrl_c_while_the_dataset_is_created_ends_the_call_at_once() -> None:
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore SIGINT
    try:
        with pytest.raises(KeyboardInterrupt):
            train(dataset=lambda _: signal.raise_signal(signal.SIGINT))
    finally:
        signal.signal(signal.SIGINT, previous)


def run_rank(environment: dict[str, str], options: tuple[str, ...], functions: dict[str, Any]) -> None:
    os.setsid()
    os.environ.update(environment)
    sys.argv = [__file__, "--config=config.yaml", "--device=cpu", *options]
    sys.modules["__main__"].__file__ = __file__
    ov.register_adapter("probe", Probe)
    ov.register_metric("grainy", lambda x: x.mean() + np.random.rand(), higher_is_better=True, needs_reference=False)
    ov.train_main(**functions)


def run_main(*options: str, ranks: int = 1, **functions: Any) -> set[int | None]:
    """Calls `ov.train_main` in new processes that need not import torch again, and returns their exit codes."""
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload(["oasis_vsr", "pytest"])
    with socket.create_server(("127.0.0.1", 0)) as unused:
        job = {"WORLD_SIZE": str(ranks), "MASTER_ADDR": "127.0.0.1", "MASTER_PORT": str(unused.getsockname()[1])}
    places = [{**os.environ, **job, "RANK": str(rank), "LOCAL_RANK": str(rank)} for rank in range(ranks)]
    processes = [context.Process(target=run_rank, args=(place, options, functions)) for place in places]
    for process in processes:
        process.start()
    for process in processes:
        process.join()
    return {process.exitcode for process in processes}


def noise(_: object) -> Items:
    return Items(lambda index: np.random.randint(64 * index, 64 * index + 64, (5, 3, 64, 64), dtype=np.uint8))


def interrupt(info: ov.StepInfo) -> None:
    for worker in multiprocessing.active_children():
        Path(f"worker-{worker.pid}").touch()
    if info.step == 1:
        os.killpg(0, signal.SIGTERM)  # As from Slurm, the workers get it too.
    if info.step == 4:
        os.kill(os.getpid(), signal.SIGKILL)


def is_running(pid: str) -> bool:
    try:
        return "zombie" not in Path("/proc", pid, "status").read_text()
    except OSError:
        return False


@pytest.mark.parametrize(("ranks", "workers"), [(1, 3), (2, 1)])
def test_a_run_resumes_exactly_after_sigterm_and_sigkill_and_leaves_no_worker(ranks: int, workers: int) -> None:
    settings = SELECT, write_test_set(), "evaluation.metrics=[grainy]", "train.validate_every=2"
    settings_of_steps = "train.steps=5", "train.save_every=3", "batch.global=4"
    options = "--resume", *(f"--set={setting}" for setting in (*settings, *settings_of_steps))
    loader = f"--set=data.workers={workers}", f"--set=data.ahead={workers}"
    for code in (143, -signal.SIGKILL):
        assert run_main(*options, *loader, ranks=ranks, dataset=noise, on_step=interrupt) == {code}
    pids = [file.name.removeprefix("worker-") for file in Path().glob("worker-*")]
    assert len(pids) == 2 * ranks * workers
    deadline = time.monotonic() + 60
    while any(map(is_running, pids)):
        assert time.monotonic() < deadline
        time.sleep(0.01)
    assert Path("run/checkpoints/step-00000003").exists()
    assert run_main(*options, *loader, ranks=ranks, dataset=noise) == {0}
    assert run_main(*options, "--out=whole", ranks=ranks, dataset=noise) == {0}
    assert weights() == weights("whole")
    assert logged("evaluation/set/grainy") == logged("evaluation/set/grainy", "whole") != {}
    assert Path("run/script.py").read_text() == Path(__file__).read_text()


def of_two_sizes(settings: Mapping[str, Any]) -> list[Tensor]:
    return [torch.full(shape, settings["level"], dtype=torch.uint8) for shape in ((5, 3, 64, 64), (3, 32, 32))]


def test_a_preview_shows_the_items() -> None:
    assert run_main("--preview=2", "--set=custom.level=77", dataset=of_two_sizes) == {0}
    sheet = read_clip("-i", "run/preview.png", height=64 + 32, width=4 * 64 + 800)
    assert sheet[..., :64].eq(77).all()
    assert not Path("run/script.py").exists()


def edited(settings: object) -> Items:
    return Items(lambda index: noise(settings)[index] // 2)


def test_degrade_to_packs_the_samples_of_training() -> None:
    options = "--degrade-to=packed", "--set=degradation=stage1"
    assert run_main(*options, "--samples=4", dataset=noise) == {0}
    packed = read_safetensors(Path("packed/samples-000000.safetensors"))
    found = [packed[f"{name}.{n:08}"].transpose(0, 1) / 255 for n in range(4) for name in ("lq", "hq")]
    torch.testing.assert_close(found, list(itertools.chain(*seen(noise, "degradation=stage1"))))
    run("oasis-train", "--config=config.yaml", "--device=cpu", "--set=data.train=packed", "--out=stock")
    assert run_main(*options, "--samples=4", dataset=noise) == {2}
    assert run_main(*options, "--samples=5", "--resume", dataset=noise) == {0}
    assert "hq.00000004" in read_safetensors(Path("packed/samples-000000.safetensors"))
    assert run_main(*options, "--samples=6", "--resume", dataset=edited) == {2}
