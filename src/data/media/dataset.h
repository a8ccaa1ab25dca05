#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "data/clip_index.h"
#include "data/layout.h"
#include "data/media/checks/signatures.h"
#include "data/media/clip_search.h"

namespace oasis::data {

struct DatasetClip {
  FoundClip hq;
  std::optional<FoundClip> lq = {};
  std::string variant = {};   ///< the marks in the name of `lq`: "lq/seed0"
  bool stated = false;        ///< the pair is no guess; see `check_stated_pairs`
  std::string mismatch = {};  ///< why that function refuses it, if it does
};

struct Dataset : DatasetNotes {
  std::vector<DatasetClip> clips;  ///< in order of path; an HQ clip once for each LQ partner
};

/// The clips of a folder, a list or a file, and their pairs (docs/datasets.md). Decodes a few
/// frames, to tell frames from photos and to confirm guessed pairs. Throws `oasis::Error` (usage)
/// if a path does not exist, or if pairs were asked for and there is none.
Dataset find_dataset(const std::filesystem::path& path, const DatasetOptions& options,
                     Signatures& signatures);

/// The same without a cache of signatures.
Dataset find_dataset(const std::filesystem::path& path, const DatasetOptions& options = {});

/// How today's detection would read a dataset, where that differs from `Layout::files`; otherwise
/// empty. Opens its videos.
std::string describe_new_reading(const std::filesystem::path& path, DatasetOptions options);

}  // namespace oasis::data
