// Upscales videos and photos. Built without the trainer: for --like it becomes oasis-infer-like.
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "cli/infer/infer_command.h"
#include "oasis/core/error.h"

int main(int argc, char** argv) {
  return oasis::cli::infer_command(argc, argv, [argv](const auto&, auto&) {
    auto program = std::filesystem::read_symlink("/proc/self/exe");
    program.replace_filename("oasis-infer-like");
    ::execv(program.c_str(), argv);
    throw oasis::Error(
        fmt::format("--like: {} cannot be started ({}); scripts/setup oasis-infer-like builds it",
                    program.string(), std::strerror(errno)));
  });
}
