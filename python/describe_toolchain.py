"""Prints, as JSON, the compiler that suits this Python, and the command that installs it with the libraries.

A conda environment's Python loads that environment's libstdc++, whichever module asks first. So its compiler and
libraries work without LD_PRELOAD, whereas those of any other conda environment would need it.
"""

import json
import os
import platform
import re
import shlex
import shutil
import sys
import sysconfig
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# Packages that the user already has, or that only scripts/setup and the C++ tests need.
NOT_NEEDED = {"python", "pip", "unzip", "ccache", "gtest", "gmock", "libboost-devel"}


def conda_prefix() -> Path | None:
    """Returns this Python's conda environment, even if it is inactive or is the base of a virtual environment."""
    prefix = Path(sys.base_prefix)
    return prefix if (prefix / "conda-meta").is_dir() else None


def apt_has_libraries() -> bool:
    """Whether the system is Debian 12 or newer, or a derivative that is as recent."""
    glibc = [int(number) for number in re.findall(r"\d+", platform.libc_ver()[1])]
    return Path("/etc/debian_version").exists() and glibc >= [2, 36]


def install_command() -> str:
    """Returns one shell command that installs the compiler and all libraries."""
    prefix = conda_prefix()
    if prefix is None and apt_has_libraries():
        packages = re.sub("#.*", "", (ROOT / "scripts/debian-packages.txt").read_text()).split()
        apt = "sudo apt-get" if os.geteuid() else "apt-get"
        # Container images have no package lists, and a notebook cannot answer a question.
        return f"{apt} update && {apt} install -y {shlex.join(packages)}"
    listed = re.findall(r"^  - (.+)", (ROOT / "environment.yml").read_text().partition("dependencies:")[2], re.M)
    packages = [package for package in listed if re.split("[<=>]", package)[0] not in NOT_NEEDED]
    if platform.machine() == "aarch64":
        packages = [package.replace("linux-64", "linux-aarch64") for package in packages]
    program = next(filter(shutil.which, ["conda", "mamba", "micromamba"]), "conda")
    channel = ["--override-channels", "-c", "conda-forge"]
    if prefix is None:
        create = [program, "create", "-n", "oasis", *channel, "python", "pip", *packages]
        return shlex.join(create) + "  # then install torch and oasis-vsr in that environment"
    # The installed torch is pinned, because the solver might otherwise replace it to suit the other packages.
    torch = ["=".join(record.stem.rsplit("-", 2)) for record in prefix.glob("conda-meta/pytorch-[0-9]*.json")]
    if torch:  # torch and OpenCV share protobuf, so OpenCV's version is left to the solver
        packages = [re.sub("^libopencv=.*", "libopencv", package) for package in packages]
    return shlex.join([program, "install", "-p", str(prefix), *channel, *packages, *torch])


def find_compiler() -> list[str]:
    """Returns the compiler and its arguments: CXX, else the conda environment's compiler, else the system's."""
    named = shlex.split(os.environ.get("CXX", ""))
    # Where the user has not set CXX, scikit-build-core sets it to the compiler that Python was built with.
    default = shlex.split(sysconfig.get_config_var("CXX") or "")
    if named and named not in (default, default[:1]):
        if found := shutil.which(named[0]):
            return [found, *named[1:]]
        sys.exit(f"CXX is '{named[0]}', which was not found. Unset it, or name a C++ compiler.")
    candidates = ["c++", "g++", "clang++"]
    if prefix := conda_prefix():
        candidates.insert(0, f"{prefix}/bin/{platform.machine()}-conda-linux-gnu-g++")
    for candidate in candidates:
        if found := shutil.which(candidate):
            return [found]
    sys.exit(f"oasis-vsr needs a C++ compiler. This installs one, and the libraries:\n  {install_command()}")


if __name__ == "__main__":
    print(json.dumps({"compiler": ";".join(find_compiler()), "install": install_command()}))
