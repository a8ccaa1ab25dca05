"""Runs the C++ trainer with losses, a dataset and a step callback that are written in Python."""

import contextlib
import dataclasses
import os
import signal
import sys
import threading
import warnings
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple, NoReturn, SupportsFloat

import torch
from torch import Tensor

from ._adapter import Adapter, Instance
from ._dataset import Dataset, DatasetReader, Request, seed_cpu_generators
from ._extra import Extra, Pending
from ._library import StrPath, callback
from ._losses import Loss, Losses, LossInputs
from ._overrides import Overrides, assignments
from ._program import exit_with
from ._random import seed_generators
from ._run_lock import RUNNING
from ._settings import Settings


@dataclasses.dataclass
class StepInfo:
    """The argument of `on_step`, which is called on every rank after each step and its validation, without gradients.

    Attributes:
        step: The optimizer steps so far, this one included.
        rank: The rank of this process.
        values: The step's values in `log.csv`, the same on all ranks: "loss", "loss/NAME", "rate" and others. Every
            `train.validate_every` steps and at the last one, they include the scores "validation/METRIC" and
            "evaluation/SET/METRIC". A step of the critics alone has no "loss". If a signal interrupts the scoring,
            `on_step` is called when the run is resumed.
        stop: Set it to True, on any rank, to end the run after this step. The run then validates, saves a checkpoint
            and writes the model. If it is resumed later, it continues to `train.steps`.
        adapter: The instance of your `Adapter` that is being trained, or None. Changes to its parameters and buffers
            are kept and saved; make the same ones on every rank.
    """

    step: int
    rank: int
    values: dict[str, float]
    stop: bool = False
    adapter: Adapter | None = None
    _to_log: dict[str, float] = dataclasses.field(default_factory=dict, init=False, repr=False)

    def log(self, name: str, value: SupportsFloat) -> None:
        """Adds a number or a tensor of one element to this step's `log.csv` and TensorBoard, if this is rank 0.

        The run fails if `name` is one of the trainer's own, such as "loss/NAME", or has a comma, quote or line break.
        """
        if not isinstance(name, str):
            raise TypeError(f"info.log takes a name and then a value, but the name is {type(name).__name__}")
        try:
            self._to_log[name] = float(value)
        except (TypeError, ValueError, RuntimeError) as error:
            raise TypeError(f"info.log('{name}') needs one number, such as a tensor's mean(): {error}") from None


class TrainingResult(NamedTuple):
    """The last step of a run, its last logged loss (NaN if it has logged none), and the folder of its model."""

    step: int
    loss: float
    model: Path


MakeLosses = Callable[[Mapping[str, Any]], Mapping[str, Loss]]
MakeDataset = Callable[[Mapping[str, Any]], Dataset]
OnStep = Callable[[StepInfo], object]


class _Run:
    """What the trainer's callbacks work on."""

    make_losses: MakeLosses
    make_dataset: MakeDataset
    on_step: OnStep
    settings: Settings
    losses: Losses
    reader: DatasetReader
    scale: int
    pending: Pending


_RUN = _Run()


def read_script() -> bytes:
    """Returns the source of the program that Python runs, or nothing if it has no file, as in a notebook.

    The file is read only once, since later edits do not change the running code. The text is kept in the program's
    own namespace, which IPython's `%run` and debuggers renew when they run the file again.
    """
    program = vars(sys.modules["__main__"])
    try:
        file = Path(program.get("__file__") or os.devnull).absolute()
        texts: dict[Path, bytes] = program.setdefault("__oasis_scripts__", {})
        if file not in texts:
            texts[file] = file.read_bytes() if file.is_file() else b""
    except OSError:
        return b""
    return texts[file]


read_script()  # The user may edit the file before the first run starts.


@contextlib.contextmanager
def _running(
    losses: MakeLosses | None, dataset: MakeDataset | None, on_step: OnStep | None
) -> Iterator[tuple[bool, bool, bool, bytes]]:
    """Makes the user's functions those of the current run. Yields which of them were given, and the script."""
    for name, function in {"losses": losses, "dataset": dataset, "on_step": on_step}.items():
        if function is not None and not callable(function):
            raise TypeError(f"{name} must be a function, not {type(function).__name__}")
    if not RUNNING.acquire(blocking=False):
        raise RuntimeError("this process is already training: start other runs in processes of their own")
    os.environ["OASIS_LAUNCHER_PYTHON"] = sys.executable  # for the iqa: metrics of `evaluation`
    vars(_RUN).update(make_losses=losses, make_dataset=dataset, on_step=on_step)
    try:
        yield losses is not None, dataset is not None, on_step is not None, read_script()
    finally:
        if hasattr(_RUN, "reader"):
            _RUN.reader.close()
        if hasattr(_RUN, "losses"):
            _RUN.losses.resume_critics()
        vars(_RUN).clear()  # frees the losses' networks
        RUNNING.release()


@callback("open_dataset(str settings, int seed, int workers, int scale) -> int")
def _open_dataset(settings: str, seed: int, workers: int, scale: int) -> int:
    _RUN.scale, _RUN.pending = scale, Pending()
    _RUN.settings = Settings.from_json(settings)
    seed_cpu_generators(seed)
    _RUN.reader = DatasetReader(_RUN.make_dataset(_RUN.settings), workers)
    return _RUN.reader.length


@callback("load_item(int index, int seed, int? step, int uid) -> (Tensor[], str?)")
def _load_item(index: int, seed: int, step: int | None, uid: int) -> tuple[list[Tensor], str | None]:
    with_values = step is not None and hasattr(_RUN, "losses") and bool(_RUN.losses.terms)
    item = _RUN.reader.load(Request(index, seed, step, _RUN.scale, with_values))
    if with_values:
        _RUN.pending.add(uid, index, item.values)
    return item.clips, item.key_of_lq


@callback("create_losses(str settings) -> ((str, bool)[], Dict(str, int))")
def _create_losses(settings: str) -> tuple[list[tuple[str, bool]], dict[str, int]]:
    if not hasattr(_RUN, "settings"):  # The dataset may already have read some of them.
        _RUN.settings = Settings.from_json(settings)
    seed_generators()
    _RUN.losses = Losses(_RUN.make_losses(_RUN.settings))
    return [(term.name, term.trains_critic) for term in _RUN.losses.terms], _RUN.losses.needs()


@callback("move_losses(Device device) -> ()")
def _move_losses(device: torch.device) -> None:
    _RUN.losses.move_to(device)


@callback("loss_tensors(int term, str kind) -> Dict(str, Tensor)")
def _loss_tensors(term: int, kind: str) -> dict[str, Tensor]:
    return _RUN.losses.tensors(_RUN.losses.terms[term], kind)


@callback(
    "compute_loss(int term, Tensor[] tensors, int[] shifts, int step, bool updates_model, int[] first_frame, "
    "int[] uids, Tensor? adapter) -> (Tensor?, Dict(str, Tensor))"
)
def _compute_loss(
    term: int,
    tensors: list[Tensor],
    shifts: list[int],
    step: int,
    updates_model: bool,
    first_frame: list[int],
    uids: list[int],
    adapter: Tensor | None,
) -> tuple[Tensor | None, dict[str, Tensor]]:
    video, hq, lq, latent, target_latent, lq_latent = tensors
    pairs = list(zip(shifts[::2], shifts[1::2], strict=True))
    velocity = torch.ops.oasis.velocity
    extra = _RUN.pending.extra(uids, hq.device) if hasattr(_RUN, "pending") else Extra([], hq.device)
    inputs = LossInputs(
        video, hq, lq, latent, target_latent, lq_latent, pairs, step, updates_model, velocity, extra, first_frame
    )
    if adapter is None:
        return _RUN.losses.compute(_RUN.losses.terms[term], inputs)
    instance = Instance.of(adapter)
    with instance.in_use():
        return _RUN.losses.compute(_RUN.losses.terms[term], dataclasses.replace(inputs, adapter=instance.module))


@callback("unread_settings() -> str")
def _unread_settings() -> str:
    return next(_RUN.settings.unread(), "")


def _refuse_unfreezing(instance: Instance) -> None:
    """The optimizer lacks the parameters that the adapter's constructor froze."""
    frozen = set(instance.frozen)
    for name, parameter in instance.module.named_parameters():
        if parameter.requires_grad and parameter in frozen:
            raise ValueError(
                f"parameter '{name}' of adapter '{instance.name}' was frozen by its constructor, so unfreezing it does "
                "not train it. To train it from a later step, leave it unfrozen, and list it in optimizer.groups with "
                "from_step"
            )


@callback("on_step(int step, int rank, Dict(str, float) values, Tensor? adapter) -> (bool, Dict(str, float))")
def _on_step(step: int, rank: int, values: dict[str, float], adapter: Tensor | None) -> tuple[bool, dict[str, float]]:
    instance = None if adapter is None else Instance.of(adapter)
    info = StepInfo(step, rank, values, adapter=instance.module if instance else None)
    losses = getattr(_RUN, "losses", None) or Losses({})
    losses.warn_of_unfreezing()
    _RUN.on_step(info)
    losses.refuse_unfreezing()
    if instance:
        _refuse_unfreezing(instance)
        instance.follow_buffers()
    return bool(info.stop), info._to_log


@contextlib.contextmanager
def _finishing_the_step() -> Iterator[None]:
    """Keeps the first Ctrl-C from raising KeyboardInterrupt inside a loss, where the trainer could not save."""
    previous = signal.getsignal(signal.SIGINT)
    if threading.current_thread() is not threading.main_thread() or not callable(previous):
        yield
        return
    was_pressed = False

    def handle(*_: object) -> None:
        nonlocal was_pressed
        is_creating_losses = _RUN.make_losses is not None and not hasattr(_RUN, "losses")
        is_creating_dataset = _RUN.make_dataset is not None and not hasattr(_RUN, "reader")
        if was_pressed or is_creating_losses or is_creating_dataset:
            raise KeyboardInterrupt
        was_pressed = True

    signal.signal(signal.SIGINT, handle)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, previous)
    if was_pressed:
        raise KeyboardInterrupt


def train(
    config: StrPath,
    overrides: Overrides = (),
    device: torch.device | str | None = None,
    losses: MakeLosses | None = None,
    on_step: OnStep | None = None,
    *,
    dataset: MakeDataset | None = None,
    resume: bool = False,
) -> TrainingResult:
    """Trains in this process, as in a notebook.

    Ctrl-C finishes the step, saves a checkpoint, and raises KeyboardInterrupt. A second Ctrl-C interrupts your Python
    code at once, without saving. A mistake in the configuration raises ValueError. The run seeds torch's generators,
    and with `losses`, `dataset` or an adapter also `random` and NumPy.

    Args:
        config: A YAML file, or the name of a bundled one such as `"stage1.yaml"` (docs/configuration.md).
        overrides: A mapping such as `{"train.steps": 50}` or `{"train": {"steps": 50}}`, both of which keep the
            section's other keys, or strings such as `"train.steps=50"`, whose values are YAML.
        device: `"cpu"`, `"cuda"` or `"cuda:N"`. By default a GPU, if there is one.
        losses: Takes the configuration's section `custom:` as a mapping, and returns the losses to add, by name. Each
            is a `Critic`, or a function or module that takes `LossInputs` and returns a scalar tensor, or a dict of
            them, which are summed. It is called once on each rank, after seeding.
        on_step: Takes a `StepInfo` after each optimizer step.
        dataset: Takes the section `custom:` too, and returns a map-style dataset to train on, in place of `data.train`.
            An item is `(lq, hq)`, or a mapping with `"lq"` and `"gt"`. Without the LQ clip, the configuration's
            `degradation` makes it. Clips are `[T, 3, H, W]` and images `[3, H, W]`, in [0, 1] or uint8. Items load in
            this process, or in `data.workers` forked ones. Before each, torch, `random` and NumPy are seeded.
            A mapping's other keys reach the losses as `inputs.extra`.
        resume: Continue from the output folder's latest checkpoint, or start from scratch if it has none. Without
            this, a folder that has a checkpoint raises ValueError.
    """
    arguments = os.fspath(config), assignments(overrides), str(device or ""), bool(resume)
    with _running(losses, dataset, on_step) as given, _finishing_the_step():
        was_stopped, took_no_step, step, loss, model = torch.ops.oasis.train(*arguments, *given)
    if was_stopped:  # by Ctrl-C on another rank
        raise KeyboardInterrupt
    if took_no_step:
        advice = "Raise train.steps to train it further, or choose another output to start from scratch"
        warnings.warn(f"nothing was trained: {model} is already at step {step}. {advice}", stacklevel=2)
    return TrainingResult(step, loss, Path(model))


def train_main(
    *, losses: MakeLosses | None = None, dataset: MakeDataset | None = None, on_step: OnStep | None = None
) -> NoReturn:
    """Runs `oasis-train` with the options in `sys.argv`, and exits with its exit code. `train` has the arguments.

    `--gpus` and `--processes` start your script again for each rank, so the code before this call runs in every rank,
    and once more in the process that starts them.
    """
    with _running(losses, dataset, on_step) as given:
        exit_with(torch.ops.oasis.train_main, *given)
