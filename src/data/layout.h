#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "config/config_node.h"

namespace oasis::data {

/// How the files of a dataset are grouped into clips (docs/datasets.md).
enum class Layout : std::uint8_t {
  automatic,
  frames,  ///< every folder of images is a video
  photos,  ///< every image is a photo
  pairs,   ///< as `automatic`, but an HQ clip without an LQ partner is left out
  files,   ///< as releases up to 7251765f: every file is an HQ clip, and nothing is deinterlaced
};

inline const config::Words<Layout>& layout_names() {
  static const config::Words<Layout> names = {{"auto", Layout::automatic},
                                              {"frames", Layout::frames},
                                              {"photos", Layout::photos},
                                              {"pairs", Layout::pairs},
                                              {"files", Layout::files}};
  return names;
}

inline std::string to_string(Layout layout) {
  return layout_names()[static_cast<std::size_t>(layout)].first;
}

/// The version of the rules by which a dataset is read. Runs and packed folders record its number.
enum class Reading : std::uint8_t {
  by_names = 1,       ///< as releases up to 309a23f0: no content checks, and frames pair in order
  by_likeness = 2,    ///< as 8480a6e9: clips that look like validation clips are left out too
  whole_folders = 3,  ///< as 0.11.0: a list's line with an HQ and an LQ folder is always one clip
  checked = 4,
};

/// How many clips are decoded to verify what their names suggest, such as HQ/LQ pairs.
enum class ContentCheck : std::uint8_t { off, sample, all };

/// The options that, together with its path, define a dataset.
struct DatasetOptions {
  std::filesystem::path lq = {};  ///< the path of the LQ clips, if they are stored separately
  /// A file that lists the clips to use, relative to the dataset's folder.
  std::filesystem::path list = {};
  Layout layout = Layout::automatic;
  std::int64_t scale = 4;  ///< selects the LQ version of a clip with this scale; 0 keeps all
  std::vector<std::string> exclude = {};  ///< names, paths or lists of clips to leave out
  ContentCheck check = ContentCheck::sample;
  Reading reading = Reading::checked;
  bool reopen = false;  ///< Indexing also opens the clips that an index already lists as sound.

  ContentCheck content_check() const {
    return reading != Reading::by_names ? check : ContentCheck::off;
  }
};

}  // namespace oasis::data
