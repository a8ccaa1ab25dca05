#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// The JSON of `to_json`. With `for_page`, it has the pictures and the wording of `write_page`.
nlohmann::ordered_json comparison_json(const Comparison& comparison, bool for_page);

/// `count` is the key of `PairedDifference::clips`.
nlohmann::ordered_json differences_json(const std::vector<PairedDifference>& differences,
                                        const char* count);

/// Replaces the numbers that JSON does not have by the texts "inf", "-inf" and "nan".
void spell_numbers(nlohmann::ordered_json& json);

/// Formats a range as `--frames` takes it: "5:13", or "0:" for all frames.
std::string frame_range_text(const media::FrameRange& range);

/// Formats JSON as the results files have it.
std::string json_text(const nlohmann::ordered_json& json);

}  // namespace oasis::eval
