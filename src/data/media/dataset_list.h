#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

namespace oasis::data {

struct ListedClip {
  std::string name;  ///< the path as listed, prefixed with the subfolder in which it was found
  std::filesystem::path path;
  std::filesystem::path lq = {};  ///< the LQ path of a line "HQ, LQ" or "HQ<tab>LQ"
  std::size_t line = 0;
};

/// Strips BasicSR's meta information from a line: "000 100 (720,1280,3)" -> "000".
std::string without_meta_info(const std::string& line);

/// Reads a list of paths or a BasicSR `meta_info` file, whose lines end in a frame count and a
/// shape. Relative paths start at `root`, or, if that is empty, at the list's folder. If none of
/// the paths exists, they are looked up in the subfolders, such as Vimeo-90K's `sequences`, and in
/// the LQ counterparts of the subfolder that has them. Throws `oasis::Error` if several subfolders
/// match equally well.
std::vector<ListedClip> read_dataset_list(const std::filesystem::path& list,
                                          const std::filesystem::path& root);

}  // namespace oasis::data
