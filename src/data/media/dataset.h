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
  std::string variant = {};   ///< the marks (name_marks.h) in the LQ clip's path: "lq/seed0"
  bool stated = false;        ///< the pair is explicit, not guessed; see `check_stated_pairs`
  std::string mismatch = {};  ///< why `check_stated_pairs` rejected the pair; empty if it did not
};

struct Dataset : DatasetNotes {
  /// Sorted by path; an HQ clip appears once for each of its LQ clips.
  std::vector<DatasetClip> clips;
};

/// The clips of a folder, a list or a file, and their pairs (docs/datasets.md). Decodes a few
/// frames, to tell frames from photos and to confirm guessed pairs. Throws `oasis::Error` (usage)
/// if a path does not exist, or if pairs were asked for and there is none.
Dataset find_dataset(const std::filesystem::path& path, const DatasetOptions& options,
                     Signatures& signatures);

/// Like the overload above, but without a persistent cache of signatures.
Dataset find_dataset(const std::filesystem::path& path, const DatasetOptions& options = {});

}  // namespace oasis::data
