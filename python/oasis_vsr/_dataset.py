"""Loads the items of a user's dataset for the C++ trainer, in its own process or in workers."""

import contextlib
import ctypes
import fcntl
import math
import multiprocessing
import os
import pickle
import queue
import resource
import signal
import stat
import sys
import traceback
import warnings
from collections.abc import Mapping, Sequence
from multiprocessing.connection import Connection
from typing import Any, NamedTuple, Protocol

import torch
from torch import Tensor
from torch.utils.data import IterableDataset, default_convert
from torch.utils.data._utils import worker as torch_worker

from ._extra import Values, key_of_lq_clip, other_values, pickled, unpickled
from ._random import own_random_numbers, seed_generators

_LIBC = ctypes.CDLL(None)  # conda's Python has no os.memfd_create
_MFD_CLOEXEC = _PR_SET_PDEATHSIG = 1
_SLOW_ITEM_SECONDS = 60
_step = 0


class Dataset(Protocol):
    """A map-style dataset, such as a `torch.utils.data.Dataset`."""

    def __getitem__(self, index: int, /) -> Any: ...


class Request(NamedTuple):
    """An item's index, the seed of the global generators, and the training step that will use it, if any."""

    item: int
    seed: int
    step: int | None
    scale: int  # of the model
    with_values: bool  # whether a loss may read the item's other values


class Item(NamedTuple):
    clips: list[Tensor]  # HQ, and LQ if there is one
    values: Values  # those under the other keys of a mapping
    key_of_lq: str | None  # of a clip that may be meant as LQ


def current_step() -> int:
    """Returns the step for which a dataset's `__getitem__` is loading its item: the `inputs.step` of the losses.

    Items are loaded ahead of their step, so use this for a curriculum, and not a value that `on_step` sets. It is 0 for
    routing, the projector's fit, previews and packs, and if the trainer is not loading an item.
    """
    return _step


def seed_cpu_generators(seed: int) -> None:
    """Seeds torch's generator on the CPU, `random` and NumPy."""
    torch.default_generator.manual_seed(seed)
    seed_generators()


def _clips(item: Any, index: int) -> list[Tensor]:
    """Returns the HQ clip of an item, followed by its LQ clip if it has one, as floating point."""
    if isinstance(item, Mapping):
        if "gt" not in item:
            raise ValueError(f"item {index} of the dataset must have the key 'gt', but has {list(item)}")
        clips = [item[key] for key in ("gt", "lq") if key in item]
    else:
        clips = list(reversed(item)) if isinstance(item, tuple | list) else [item]
    if len(clips) not in (1, 2):
        raise ValueError(f"item {index} of the dataset must be (lq, hq) or hq alone, but has {len(clips)} parts")
    # torch refuses a flipped view of a NumPy array, but not its copy.
    clips = [clip.copy() if hasattr(clip, "strides") else clip for clip in clips]
    clips = default_convert(clips)  # type: ignore[no-untyped-call]
    for name, clip in zip(("hq", "lq"), clips, strict=False):
        if not isinstance(clip, Tensor) or not (clip.is_floating_point() or clip.dtype == torch.uint8):
            kind = getattr(clip, "dtype", type(clip).__name__)
            raise TypeError(f"item {index} of the dataset: {name} must be a uint8 or floating-point tensor, not {kind}")
    return [clip / 255 if clip.dtype == torch.uint8 else clip.detach() for clip in clips]


def _read(dataset: Dataset, request: Request) -> Item:
    global _step
    _step = request.step or 0
    try:
        seed_cpu_generators(request.seed)
        item = dataset[request.item]
        clips = _clips(item, request.item)
        values = other_values(item) if request.with_values else {}
        return Item(clips, values, key_of_lq_clip(item, clips[0], request.scale))
    finally:
        _step = 0


def _read_here(dataset: Dataset, request: Request) -> Item:
    """Reads an item in the trainer's process, as a worker would, and leaves the global generators unchanged."""
    with torch.random.fork_rng(devices=[]), own_random_numbers(), torch.enable_grad():
        try:
            item = _read(dataset, request)
        except Exception as error:
            where = RuntimeError(f"item {request.item} of the dataset failed")
            where.__cause__ = error.__cause__ or error.__context__
            raise error from where
    # The trainer scales the clips in place, and the dataset may keep them.
    return item._replace(clips=[clip.to("cpu", torch.float32, copy=True) for clip in item.clips])


def _reopen_read_only_files() -> None:
    """Gives this process its own offset in each file that is open for reading, since a fork shares the offsets."""
    for descriptor in map(int, os.listdir("/proc/self/fd")):
        link = f"/proc/self/fd/{descriptor}"
        if not os.path.exists(link) or not stat.S_ISREG(os.stat(link).st_mode):
            continue
        flags = fcntl.fcntl(descriptor, fcntl.F_GETFL)
        if flags & (os.O_ACCMODE | os.O_PATH) != os.O_RDONLY:
            continue
        try:
            with open(os.open(link, flags & ~os.O_NOFOLLOW), "rb", buffering=0) as own:
                own.seek(os.lseek(descriptor, 0, os.SEEK_CUR))
                os.dup2(own.fileno(), descriptor, os.get_inheritable(descriptor))
        except OSError as error:
            warnings.warn(
                f"a worker cannot reopen {os.readlink(link)} ({error.strerror}), and so shares its offset with other "
                "processes. If the dataset reads this file, set data.workers=0",
                stacklevel=1,
            )


def _survive_signals() -> None:
    """The trainer needs its workers until it has saved, and these signals often go to all processes of a job."""
    numbers = signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGUSR1
    signal.set_wakeup_fd(-1)  # It belongs to the trainer's event loop.
    for number in numbers:
        if signal.getsignal(number) != signal.SIG_IGN:  # as SIGHUP is under nohup
            # Programs that the dataset starts would inherit SIG_IGN, but do not inherit a handler.
            signal.signal(number, lambda *_: None)
            signal.siginterrupt(number, False)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, numbers)


def _picklable(error: Exception) -> Exception:
    try:
        pickle.loads(pickle.dumps(error))
    except Exception:
        return RuntimeError(f"{type(error).__name__}: {error}")
    return error


class _Worker:
    """A forked process that loads one item at a time.

    It returns the clips in an anonymous file in RAM, which unlike /dev/shm has no size limit in a container.
    """

    def __init__(self, dataset: Dataset, number: int, count: int) -> None:
        self._number, self._count = number, count
        self._file = _LIBC.memfd_create(b"oasis-item", _MFD_CLOEXEC)
        self._failure = ""
        context = multiprocessing.get_context("fork")
        self._connection, theirs = context.Pipe()
        self._process = context.Process(target=self._serve, args=(dataset, theirs, os.getpid()), daemon=True)
        with theirs:
            self._process.start()
        # Until the worker has reopened its files, a read in this process would move their offsets.
        with contextlib.suppress(EOFError):  # `load` reports a worker that has died.
            self._connection.recv()

    def _shared(self, shapes: Sequence[torch.Size]) -> list[Tensor]:
        """Returns float32 tensors that both processes see. The file grows as needed."""
        sizes = [math.prod(shape) for shape in shapes]
        values = torch.from_file(f"/proc/self/fd/{self._file}", shared=True, size=sum(sizes), dtype=torch.float32)
        return [part.view(shape) for part, shape in zip(values.split_with_sizes(sizes), shapes, strict=True)]

    def _serve(self, dataset: Dataset, connection: Connection, trainer: int) -> None:
        _survive_signals()
        _LIBC.prctl(_PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
        torch.set_num_threads(1)  # OpenMP's threads do not survive a fork.
        _reopen_read_only_files()
        connection.send("ready")
        while os.getppid() == trainer:  # The trainer may have died before the call of prctl.
            request = connection.recv()
            torch_worker._worker_info = torch_worker.WorkerInfo(
                id=self._number, num_workers=self._count, seed=request.seed, dataset=dataset
            )
            reply: object
            try:
                clips, values, key_of_lq = _read(dataset, request)
                shapes = [clip.shape for clip in clips]
                for shared, clip in zip(self._shared(shapes), clips, strict=True):
                    shared.copy_(clip)
                reply = shapes, pickled(values), key_of_lq, None, ""
            except Exception as error:
                reply = [], {}, None, _picklable(error), traceback.format_exc()
            sys.stdout.flush()  # This process ends by SIGKILL.
            connection.send(reply)

    def load(self, request: Request) -> Item:
        index = request.item
        try:
            self._connection.send(request)
            if not self._connection.poll(_SLOW_ITEM_SECONDS):
                warnings.warn(self._describe_wait(index), stacklevel=1)
            shapes, values, key_of_lq, error, trace = self._connection.recv()
        except (EOFError, ConnectionError):
            self._failure = self._failure or f"a worker {self._describe_end(index)}"
            raise RuntimeError(self._failure) from None
        if error is not None:
            raise error from RuntimeError(f"item {index} of the dataset failed in a worker:\n{trace}")
        return Item([clip.clone() for clip in self._shared(shapes)], unpickled(values), key_of_lq)

    def _describe_wait(self, index: int) -> str:
        return (
            f"item {index} of the dataset has been loading for {_SLOW_ITEM_SECONDS} s. A video reader with threads, "
            "as in OpenCV or PyAV, can hang in a forked worker if this process has used one before: set "
            f"data.workers=0. To end this run, kill the worker with kill -9 {self._process.pid}"
        )

    def _describe_end(self, index: int) -> str:
        self._process.join()
        code = self._process.exitcode or 0
        end = f"exited with code {code}" if code >= 0 else f"was killed by signal {-code} ({signal.strsignal(-code)})"
        advice = ". If the machine ran out of RAM, lower data.workers" if code == -signal.SIGKILL else ""
        return f"{end} before it had loaded item {index} of the dataset{advice}"

    def close(self) -> None:
        self._process.kill()
        self._process.join()
        self._process.close()
        self._connection.close()
        os.close(self._file)


class DatasetReader:
    """Reads a dataset in `count` workers, or with 0 in the calling thread.

    Each worker is a process with a copy of the dataset. It ends at `close`, or with the thread that created it.
    """

    def __init__(self, dataset: Any, count: int) -> None:
        if isinstance(dataset, IterableDataset) or not all(hasattr(dataset, m) for m in ("__getitem__", "__len__")):
            raise TypeError(
                f"dataset must return a map-style dataset, with __getitem__ and __len__, not {type(dataset).__name__}"
            )
        self.length = len(dataset)
        if self.length == 0:
            raise ValueError(f"dataset returned a {type(dataset).__name__} without items")
        self._dataset, self._count = dataset, count
        # Each worker takes four file descriptors, so the usual limit of 1024 is too low for a large machine.
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 1024 + 4 * count)), hard))
        self._idle: queue.SimpleQueue[_Worker] = queue.SimpleQueue()
        with contextlib.ExitStack() as started:
            for number in range(count):
                self._idle.put(started.enter_context(contextlib.closing(_Worker(dataset, number, count))))
            self.close = started.pop_all().close

    def load(self, request: Request) -> Item:
        """Returns an item, whose clips are float32 copies. With workers, this is thread-safe."""
        if self._count == 0:
            return _read_here(self._dataset, request)
        worker = self._idle.get()
        try:
            return worker.load(request)
        finally:
            self._idle.put(worker)
