#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

/// Parses "marks": the parts of folder and file names that give a clip's role (HQ or LQ), scale or
/// variant, as in "LR_bicubic/X4/0801x4" and "baby_HR".
namespace oasis::data {

enum class Role : std::uint8_t { none, hq, lq };

struct MarkedName {
  std::string key;      ///< the name without its marks; equal for all versions of a clip
  std::string variant;  ///< the marks; equal for all clips of a version
  Role role = Role::none;
  /// Whether a folder states the role in a word that has no other meaning: "lq", but not "blur".
  bool plain_role = false;
  std::string home;  ///< the key of the folder that states the role, or else of the file's folder
  std::int64_t scale = 0;       ///< 4 for "X4"; 0: not stated
  std::string role_folder;      ///< the name of the folder that states the role, if one does
  bool other_format = false;    ///< the clip is in a folder such as "GT-Video" or "GT_YCbCr"
  bool format_of_role = false;  ///< the folder that names the other format also states the role
};

/// Parses the marks of `name`, a relative path without extension.
MarkedName read_marks(const std::string& name, bool is_folder);

struct ClipName {
  std::string name;  ///< a relative path without extension
  bool is_folder = false;
  Role role = Role::none;  ///< the role, if it is known independently of the name
};

/// Parses the marks of all clips of a dataset. Text that an HQ and an LQ name have in common is not
/// a mark: GT/box1 and LQ/box1 are the clip "box1", not "bo" at scale 1.
std::vector<MarkedName> read_all_marks(const std::vector<ClipName>& names);

/// Maps each name of `ours` to its partner in `theirs`: the same name, else one that differs by a
/// suffix (clip1_x4 and clip1), else one that differs by marks (a_LR and a_HR). The last two rules
/// apply only if the match is unique on both sides.
std::map<std::string, std::string> match_names(std::set<std::string> ours,
                                               std::set<std::string> theirs);

}  // namespace oasis::data
