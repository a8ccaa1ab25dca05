"""Options that keep the manual's commands quick: `shrink.py FORK_CLIENT SOCKET PROGRAM ARG...` runs one with them.

Every command starts this file, so it imports as little as possible.
"""

import os
import sys


def settings(*assignments: str) -> list[str]:
    return [word for assignment in assignments for word in ("--set", assignment)]


def with_option(arguments: list[str], option: str, value: str) -> list[str]:
    if option not in arguments:
        return [*arguments, option, value]
    place = arguments.index(option) + 1
    return [*arguments[:place], value, *arguments[place + 1:]]


def base_of(name: str) -> str:
    """The `base` of a configuration that a page has written, or else `name` itself."""
    if not name.endswith(".yaml") or "/" in name or not os.path.isfile(name):
        return name
    with open(name, encoding="utf-8") as file:
        return next((line.split()[1] for line in file if line.startswith("base: ")), name)


def shrink(program: str, arguments: list[str]) -> list[str]:
    """The arguments of a documented command, made small and offline."""
    if "--help" in arguments:
        return arguments
    crop = settings("data.width=64", "data.height=64")
    if program == "oasis-train":
        names = [base_of(word) for word in arguments]
        if any(name.endswith("stage1.yaml") for name in names):
            crop += settings("projector_init_samples=2", "routing_samples=2")
        if any(name.endswith(("stage1.yaml", "stage2.yaml", "pretrain.yaml")) for name in names):
            crop += settings("data.frames=5")
        steps = 3 if "--resume" in arguments else 2
        return arguments + crop + settings(
            f"train.steps={steps}", "batch.global=1", "batch.micro=1", "precision=fp32",
            "data.threads=1", "data.ahead=1")
    if program == "oasis-data":
        has_samples = "check" not in arguments and "--whole" not in arguments
        return (with_option(arguments, "--samples", "2") if has_samples else arguments) + crop
    if program == "oasis-route":
        frames = "17" if "--budget" in arguments else "5"  # With 5 frames, no pattern saves more than half.
        small = with_option(with_option(arguments, "--crop", "64x64"), "--frames", frames)
        return [*small, "--offline"]
    if program == "oasis-eval":
        return [*with_option(arguments, "--align", "refuse"), "--offline"]
    if program == "oasis-infer":
        return [*arguments, "--offline"]
    if program == "oasis-models" and "get" in arguments:
        sys.exit("oasis-models get downloads: mark this block with <!-- not run: REASON -->")
    return arguments


if __name__ == "__main__":
    client, server, path, *words = sys.argv[1:]
    os.execv(client, [client, server, path, *shrink(os.path.basename(path), words)])
