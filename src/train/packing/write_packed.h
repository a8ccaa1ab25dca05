#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "catalogue/settings_hash.h"
#include "data/sample_source.h"
#include "train/train_config.h"

namespace oasis::train {

/// A model whose pictures others learn to make.
struct Teacher {
  std::string identity;       ///< its name and the hashes of its files
  bool frames_alone = false;  ///< sees each frame by itself
  /// lq `[3, T, h, w]` -> `[3, T, sh, sw]` at the scale s, both in [-1, 1] on the CPU.
  std::function<at::Tensor(const at::Tensor& lq)> enlarge;
  catalogue::SettingsHash settings = {};
};

/// Throws the `oasis::Error` (usage) for a `folder` with samples that the user's `code`, such as
/// "dataset", may have made differently.
[[noreturn]] void refuse_without_resume(const std::filesystem::path& folder,
                                        const std::string& code);

/// Writes samples 0 .. count - 1 of a configuration as shards; those that are there already are
/// kept. HQ frames as they are, or, where the configuration names a teacher, what `teacher` makes
/// of the LQ ones. `oasis::Error` (usage) if the folder's samples were made otherwise
/// (`data::require_same_settings`). The samples come from `own` if that is given, and otherwise
/// from `data.train`. With `own` or a registered operator, a folder that has samples needs
/// `resume`, by which the user vouches that this code is unchanged.
void write_packed(const std::filesystem::path& folder, const TrainConfig& config,
                  std::int64_t count, const Teacher& teacher = {},
                  const std::shared_ptr<const data::SampleSource>& own = nullptr,
                  bool resume = false);

}  // namespace oasis::train
