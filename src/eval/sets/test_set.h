#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "data/clip_index.h"
#include "oasis/eval/clip_pairs.h"
#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// Low-quality (LQ) clips and their ground truth (GT).
struct TestSet {
  std::string name;  ///< the folder's name, plus "-seedN" if it has several degraded variants
  std::filesystem::path lq;
  std::filesystem::path gt;     ///< empty if the set has no ground truth, like VideoLQ
  std::vector<ClipPair> clips;  ///< `input` and `reference` are set, `output` is empty
  std::vector<data::Finding> findings = {};
  bool has_dove_layout = false;
};

/// The sets in `folders`, in their order. Each folder has one of these layouts:
///
/// - DOVE's: `LQ-Video` or else `LQ`, and `GT` or else `GT-Video`;
/// - that of `oasis-data pack --whole`: `hq`, and `lq/seedN`, each of which is a set;
/// - `hq` and `lq`, or any other layout of pairs that `data::find_dataset` reads.
///
/// With `check_content`, pairs that look wrong are logged and kept as findings. If most of a
/// folder's pairs clearly differ, the differing pairs get a `problem`.
///
/// Throws `oasis::Error`: `unreadable_input` for any other folder, `usage` if two sets have the
/// same name.
std::vector<TestSet> find_test_sets(const std::vector<std::filesystem::path>& folders,
                                    bool check_content, const SettingNames& names = {});

}  // namespace oasis::eval
