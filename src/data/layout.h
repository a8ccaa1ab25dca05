#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "config/config_node.h"

namespace oasis::data {

/// How the files of a dataset make clips (docs/datasets.md).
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

/// The rules by which a dataset is read. Runs and packed folders record the number.
enum class Reading : std::uint8_t {
  by_names = 1,     ///< as releases up to 309a23f0: no content checks, and frames pair in order
  by_likeness = 2,  ///< as 8480a6e9: clips that look like validation clips are left out too
  checked = 3,
};

/// How many clips are decoded to check what their names suggest.
enum class ContentCheck : std::uint8_t { off, sample, all };

/// What accompanies the path of a dataset.
struct DatasetOptions {
  std::filesystem::path lq = {};    ///< the LQ clips, if they are elsewhere
  std::filesystem::path list = {};  ///< names the clips to take, relative to the dataset's folder
  Layout layout = Layout::automatic;
  std::int64_t scale = 4;  ///< chooses among the LQ versions of a clip; 0: all of them
  std::vector<std::string> exclude = {};  ///< names, paths or lists of clips to leave out
  ContentCheck check = ContentCheck::sample;
  Reading reading = Reading::checked;

  ContentCheck content_check() const {
    return reading != Reading::by_names ? check : ContentCheck::off;
  }
};

}  // namespace oasis::data
