#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "data/clip_index.h"
#include "data/layout.h"
#include "data/media/clip_search.h"

namespace oasis::data {

struct DatasetClip {
  FoundClip hq;
  std::optional<FoundClip> lq = {};
  std::string variant = {};  ///< the marks in the name of `lq`: "lq/seed0"
};

struct Dataset {
  std::vector<DatasetClip> clips;     ///< in order of path; an HQ clip once for each LQ partner
  std::vector<ClipProblem> problems;  ///< what is unreadable, or lacks its partner
  std::int64_t hidden = 0;            ///< files and folders whose names begin with a dot
  std::string summary;                ///< "240 pairs among 480 folders of frames"
};

/// The clips of a folder, a list or a file, paired by their names (docs/datasets.md). Decodes a few
/// images to tell frames from photos, and no video. Throws `oasis::Error` (usage) if a path does
/// not exist, or if pairs were asked for and there is none.
Dataset find_dataset(const std::filesystem::path& path, const DatasetOptions& options = {});

/// How today's detection would read a dataset, where that differs from `Layout::files`; otherwise
/// empty. Opens its videos.
std::string describe_new_reading(const std::filesystem::path& path, DatasetOptions options);

}  // namespace oasis::data
