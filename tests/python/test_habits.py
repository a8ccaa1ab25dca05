"""Each habit of habits.py and adapter_habits.py has the same effect in the trainer as in the loop of plain_loop.py."""

import dataclasses
import multiprocessing
import os
import shutil
import socket
import sys
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

import pytest
import torch
from torch import Tensor

import oasis_vsr as ov
from adapter_habits import ADAPTER_HABITS, BUCKET_BYTES, METHOD_HABITS
from habits import HABITS, ITEM_HABITS
from plain_loop import EPS, LR, WEIGHT_DECAY, Sample, modules_of, train_plainly
from small_run import logged
from support import ROOT, run

STEPS = 3


@dataclasses.dataclass
class Setup:
    config: Path
    start: Path
    weights: dict[str, Tensor]
    batches: list[list[Sample]]
    processes: list[ProcessPoolExecutor]


def write_start(folder: Path) -> dict[str, Tensor]:
    """Writes a model that fills more than one gradient bucket, and in which every parameter has a gradient."""
    run("oasis-convert", "init", "--size", "nano", folder / "like")
    (folder / "like/head_map.yaml").unlink(missing_ok=True)
    run("oasis-convert", "init", "--like", folder / "like", folder / "new")
    run(sys.executable, ROOT / "tests/mock_cuda/add_prompt", folder / "new")
    network = ov.load(folder / "new")
    generator = torch.Generator().manual_seed(0)
    for tensor in network.state_dict().values():
        if not tensor.any():
            tensor.normal_(std=0.05, generator=generator)
    network.save(folder / "start")
    assert sum(parameter.nbytes for parameter in network.dit.parameters()) > BUCKET_BYTES
    return ov.load(folder / "start").state_dict()


@pytest.fixture(scope="module")
def setup(training_folder: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Setup]:
    folder = tmp_path_factory.mktemp("habits")
    weights = write_start(folder)
    (folder / "config.yaml").write_text(f"""
        base: {training_folder}/config.yaml
        start: {folder}/start
        train: {{parts: dit, steps: {STEPS}, save_every: {STEPS - 1}, keep_last: 2}}
        data: {{train: {training_folder}/clip.mkv}}
        loss: {{pixel: mse}}
        optimizer: {{lr: {LR}, eps: {EPS}, weight_decay: {WEIGHT_DECAY}, clip: off}}
    """)
    batches: list[list[Sample]] = [[] for _ in range(STEPS)]

    def record(inputs: ov.LossInputs) -> Tensor:
        batches[inputs.step].append((inputs.lq, inputs.hq, {}))
        return torch.zeros(())

    ov.train(folder / "config.yaml", [f"output={folder}/run"], "cpu", lambda _: {"record": record})
    # The two ranks serve all tests, since each process has to import torch.
    spawn = multiprocessing.get_context("spawn")
    with ProcessPoolExecutor(1, spawn) as first, ProcessPoolExecutor(1, spawn) as second:
        yield Setup(folder / "config.yaml", folder / "start", weights, batches, [first, second])
    shutil.rmtree(folder)


def make_parts(habit: str) -> dict[str, Any]:
    torch.manual_seed(1)
    if habit in ITEM_HABITS:
        return dict(ITEM_HABITS[habit][1])
    if habit in METHOD_HABITS:
        return METHOD_HABITS[habit]()
    return HABITS[habit]() if habit in HABITS else {"adapter": ADAPTER_HABITS[habit]()}


def register_adapter(habit: str) -> None:
    ov.register_adapter("habit", lambda *_: make_parts(habit)["adapter"])


class OneItem(torch.utils.data.Dataset[Any]):
    def __init__(self, habit: str) -> None:
        self.make_item = ITEM_HABITS[habit][0]

    def __len__(self) -> int:
        return 1

    def __getitem__(self, index: int) -> Any:
        return self.make_item(ov.current_step())


def batches_of(setup: Setup, habit: str) -> list[list[Sample]]:
    if habit not in ITEM_HABITS:
        return setup.batches
    batches = [torch.utils.data.default_collate([ITEM_HABITS[habit][0](step)]) for step in range(STEPS)]
    return [2 * [(2 * x["lq"].transpose(1, 2) - 1, 2 * x["gt"].transpose(1, 2) - 1, x)] for x in batches]


def train_rank(config: Path, output: Path, habit: str, environment: dict[str, str]) -> None:
    os.environ.update(environment)
    register_adapter(habit)
    losses = make_parts(habit)
    adapter = ["adapter.name=habit"] if losses.pop("adapter", None) else []
    on_step = losses.pop("on_step", None)
    dataset = (lambda _: OneItem(habit)) if habit in ITEM_HABITS else None
    # A resumed run changes from no workers to two.
    workers = ["data.workers=2"] if dataset and (output / "checkpoints").exists() else []
    overrides = [f"output={output}", *adapter, *workers]
    usual_bytes = torch.ops.oasis._exchange_bucket_bytes(BUCKET_BYTES)
    try:
        ov.train(config, overrides, "cpu", lambda _: losses, on_step, dataset=dataset, resume=True)
    finally:
        torch.ops.oasis._exchange_bucket_bytes(usual_bytes)
    torch.save(modules_of(losses).state_dict(), output / f"losses-{environment.get('RANK', 0)}.pt")


def train(setup: Setup, output: Path, habit: str, ranks: int) -> dict[str, Tensor]:
    """Trains or resumes a run, and returns the tensors of its model and of its last rank's losses."""
    if ranks == 1:
        train_rank(setup.config, output, habit, {})
    else:
        with socket.create_server(("127.0.0.1", 0)) as unused:
            job = {"WORLD_SIZE": "2", "MASTER_ADDR": "127.0.0.1", "MASTER_PORT": str(unused.getsockname()[1])}
        started = [
            process.submit(train_rank, setup.config, output, habit, job | {"RANK": str(i), "LOCAL_RANK": str(i)})
            for i, process in enumerate(setup.processes)
        ]
        errors = [future.exception() for future in started]
        assert errors == [None, None]
    of_losses: dict[str, Tensor] = torch.load(output / f"losses-{ranks - 1}.pt")
    register_adapter(habit)
    return ov.load(output / "model").state_dict() | of_losses


@pytest.mark.filterwarnings("ignore:None of the inputs have requires_grad")
@pytest.mark.parametrize("ranks", [1, 2])
@pytest.mark.parametrize("habit", [*HABITS, *ADAPTER_HABITS, *ITEM_HABITS, *METHOD_HABITS])
def test_a_habit_has_the_effect_of_a_plain_loop(setup: Setup, tmp_path: Path, habit: str, ranks: int) -> None:
    output = tmp_path / "run"
    start = setup.weights | modules_of(make_parts(habit)).state_dict()
    expected = train_plainly(setup.start, make_parts(habit), batches_of(setup, habit), ranks)
    found = train(setup, output, habit, ranks)
    assert found.keys() == expected.keys()
    wrong = {}
    for name, tensor in expected.items():
        update, error, size = (x.float().norm().item() for x in (tensor - start[name], found[name] - tensor, tensor))
        if not error <= 1e-3 * update + 2e-7 * size:  # The second term is the rounding of float32.
            wrong[name] = f"an error of {error:.2g} in an update of {update:.2g}"
    assert not wrong, wrong

    for folder in ("model", f"checkpoints/step-{STEPS:08}"):
        shutil.rmtree(output / folder)
    assert (output / f"checkpoints/step-{STEPS - 1:08}").exists()
    resumed = train(setup, output, habit, ranks)
    assert [name for name, tensor in found.items() if not tensor.equal(resumed[name])] == []
    if habit in METHOD_HABITS:
        assert logged("strength", str(output)) == {1: 0.5, 2: 0.25, 3: 0.125}
