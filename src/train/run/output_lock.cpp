#include "train/run/output_lock.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>

#include "core/files/bundled_models.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/run/checkpoint_folder.h"

namespace oasis::train {

namespace fs = std::filesystem;

OutputLock::OutputLock(const fs::path& output) : lock_(output / "run.lock") {
  const auto holder = lock_.take();
  if (holder == FileLock::Holder::others) {
    const std::string run = lock_.text().substr(0, lock_.text().find('\n'));
    throw Error(
        ExitCode::usage,
        fmt::format("{}: {} is training here; choose another output, or stop that run first",
                    output.string(), run.empty() ? "another run" : run));
  }
  if (holder == FileLock::Holder::unknown) {
    log::warn(
        "{}: this file system does not support locks: do not start a second run with this output",
        output.string());
    return;
  }
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  // Record who holds the lock. Only error messages use this text, so a failed write is harmless.
  lock_.write(fmt::format("process {} on {}\n", ::getpid(), host.data()));
}

void refuse_output_among_data(const TrainConfig& config) {
  if (is_bundled_model(config.output)) {
    throw Error(ExitCode::usage, fmt::format("output: {} is in a bundled model, which is never "
                                             "changed: choose another output",
                                             config.output.string()));
  }
  if (!fs::is_directory(config.data.train)) return;
  const fs::path data = fs::canonical(config.data.train);
  const fs::path output = fs::weakly_canonical(fs::absolute(config.output));
  if (std::mismatch(data.begin(), data.end(), output.begin(), output.end()).first != data.end()) {
    return;
  }
  throw Error(ExitCode::usage,
              fmt::format("output: {} is inside data.train, {}, so the run's own files would be "
                          "read as training samples: choose another output",
                          config.output.string(), config.data.train.string()));
}

void refuse_to_overwrite(const fs::path& output, const std::string& remedy) {
  if (CheckpointFolder(output).steps().empty()) return;
  throw Error(ExitCode::usage,
              fmt::format("{} contains checkpoints of an earlier run: {}, or choose another output",
                          output.string(), remedy));
}

void refuse_foreign_folders(const TrainConfig& config) {
  for (const char* name : {"model", "best"}) {
    const auto folder = config.output / name;
    std::error_code none;
    const bool there = fs::exists(folder, none);
    if (!there || config.kind->is_result(folder) || fs::is_empty(folder)) continue;
    throw Error(
        ExitCode::usage,
        fmt::format(
            "{} is not a model folder, and training would replace it: choose another output",
            folder.string()));
  }
}

}  // namespace oasis::train
