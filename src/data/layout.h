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
  files,   ///< every file is an HQ clip, and nothing is deinterlaced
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

/// The version of today's rules for finding clips, which runs, packs and test sets record under the
/// key "reading". Releases up to 0.11.0 recorded a lower number, or none.
inline constexpr int kClipRules = 4;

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
  /// Clips that only look like a validation clip are left out of training too. Release 0.2.0 did
  /// that, so its runs and packs must still leave them out.
  bool holds_out_look_alikes = false;
  bool reopen = false;  ///< Indexing also opens the clips that an index already lists as sound.
};

}  // namespace oasis::data
