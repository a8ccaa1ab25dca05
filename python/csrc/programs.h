#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace oasis::python {

/// Runs a program's `command` with the arguments `words`, and returns its exit code. It prints the
/// errors of OASIS and LibTorch as the program does, and leaves all others to Python.
std::int64_t run_as_program(std::vector<std::string> words,
                            const std::function<int(int argc, char** argv)>& command,
                            const char* memory_hint);

}  // namespace oasis::python
