#include "train/run/script_copy.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "core/files/write_file.h"
#include "oasis/core/log.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/run_results.h"

namespace oasis::train {

void keep_script(const TrainConfig& config, const std::string& text) try {
  const auto saved = CheckpointFolder(config.output).steps();
  const std::int64_t step = saved.empty() ? 0 : saved.back();
  if (text.empty() || step >= config.steps) return;
  const std::filesystem::path copy = config.output / "script.py";
  std::ostringstream before;
  before << std::ifstream(copy).rdbuf();
  if (before.str() == text) return;
  if (exists(copy)) {
    const std::filesystem::path earlier = unused_name(copy, step);
    std::filesystem::rename(copy, earlier);
    if (step > 0)
      log::warn("the script has changed; steps up to {} used {}", step, earlier.string());
  }
  write_file(copy, text);
} catch (const std::exception& error) {
  // A full disk must not end the run here, before it can make room for a checkpoint.
  log::warn("{}", error.what());
}

}  // namespace oasis::train
