#include "train/run/disk_space.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Of the files in a folder and its subfolders; 0 if it is not there.
std::int64_t bytes_in(const fs::path& folder) {
  std::int64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator item(folder, error), end; !error && item != end;
       item.increment(error)) {
    std::error_code gone;
    const auto size = item->is_regular_file(gone) ? item->file_size(gone) : 0;
    if (!gone) bytes += static_cast<std::int64_t>(size);
  }
  return bytes;
}

}  // namespace

std::string describe_shortage(const fs::path& output, const DiskNeed& need, std::int64_t present,
                              std::int64_t free) {
  const std::int64_t missing = need.all() - present - free;
  if (missing <= 0) return {};
  const auto gigabytes = [](std::int64_t bytes) { return static_cast<double>(bytes) * 1e-9; };
  return fmt::format(
      "{}: the run will need {:.2g} GB here ({} checkpoints of {:.2g} GB, models of {:.2g} GB), "
      "{:.2g} GB more than is available: free some disk space, or lower train.keep_last",
      output.string(), gigabytes(need.all()), need.checkpoints, gigabytes(need.checkpoint),
      gigabytes(need.models), gigabytes(missing));
}

std::string describe_shortage(const TrainConfig& config, std::int64_t checkpoint) {
  std::error_code error;
  const fs::space_info space = fs::space(config.output, error);
  if (error) return {};
  DiskNeed need;
  need.checkpoint = checkpoint;
  need.checkpoints = config.keep_last + 1;
  // Moving averages, which lie beside the weights, are left out: they are small beside checkpoints.
  need.models = bytes_in(config.start) * (config.data.validation.empty() ? 1 : 2);
  std::int64_t present = 0;
  for (const char* name : {"checkpoints", "model", "best"}) {
    present += bytes_in(config.output / name);
  }
  return describe_shortage(config.output, need, std::min(present, need.all()),
                           static_cast<std::int64_t>(space.available));
}

}  // namespace oasis::train
