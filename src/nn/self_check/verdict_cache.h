#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "nn/custom_kernels.h"

namespace oasis::nn::self_check {

/// For each kernel that has been checked, why it failed; an empty string if it passed.
using Verdicts = std::map<CudaKernel, std::string>;

/// The verdicts for one GPU, in a text file. The cache only saves time, so nothing here throws.
struct VerdictCache {
  std::filesystem::path file;  ///< if empty, nothing is cached
  std::string key;             ///< one line that names the GPU, the driver and the build

  /// Returns the verdicts that were stored under the same key. Damaged lines are skipped, so their
  /// kernels are checked again.
  Verdicts load() const;

  /// Returns whether the file could be written.
  bool store(const Verdicts& verdicts) const;
};

/// Returns `oasis/kernel-check/GPU_ID.txt` in `XDG_CACHE_HOME` or `~/.cache`, or an empty path if
/// neither that variable nor `HOME` is set.
std::filesystem::path verdict_file(const std::string& gpu_id);

}  // namespace oasis::nn::self_check
