#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oasis/eval/evaluator.h"

// Divides the clips of an evaluation among several processes, and joins their results.
namespace oasis::eval {

/// One process's results for its clips of a test set. It may have no clips.
struct SetShare {
  Evaluation evaluation = {};
  std::vector<std::string> notes = {};  ///< as in `UpscaledSet`
  bool downscaled = false;              ///< as in `UpscaledSet`
  std::string problem = {};             ///< why the clips have no scores
  bool is_clip_at_fault = false;        ///< whether `problem` is that a clip cannot be read
};

/// One process's results for all test sets.
struct Share {
  std::vector<SetShare> sets = {};
  std::vector<std::string> warnings = {};
};

/// Returns the process that gets each clip. The largest remaining clip always goes to the process
/// with the least work, so process 0 gets the largest of all.
std::vector<int> deal_clips(const std::vector<std::int64_t>& sizes, int processes);

/// Joins the `shares` of all processes, with clip i taken from the process `owners[i]`. The means
/// are rounded to `decimals`, and do not depend on the number of processes. If a share has a
/// problem, returns that share instead.
SetShare join_shares(std::vector<SetShare> shares, const std::vector<int>& owners, int decimals);

/// Converts a share to text for another process, and back. Scores keep all their bits.
std::string encode_share(const Share& share);
Share decode_share(const std::string& text);

}  // namespace oasis::eval
