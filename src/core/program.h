#pragma once

#include <exception>
#include <filesystem>
#include <functional>

namespace oasis {

/// The body of a program's `main`: runs `body` and turns what it throws into one line on standard
/// error and a documented exit code (docs/interfaces.md). `body` returns the exit code of a run
/// that ended by itself; `memory_hint` completes "not enough memory: ..." with what the user can
/// do.
int run_program(const std::function<int()>& body, const char* memory_hint);

/// With `TORCH_SHOW_CPP_STACKTRACES=1`, logs the whole message and the stack trace of an error from
/// LibTorch.
void log_requested_trace(const std::exception& error);

/// Where something lies that ships with the program, "models/catalogue.yaml": in the source tree
/// or, below share/oasis, in an installation, found from where the program or its LibTorch is.
/// Empty if in neither.
std::filesystem::path shipped_path(const std::filesystem::path& name);

}  // namespace oasis
