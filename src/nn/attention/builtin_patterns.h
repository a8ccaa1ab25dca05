#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oasis/nn/attention_pattern.h"
#include "oasis/nn/head_map.h"

namespace oasis::nn {

/// The paper's patterns, with which the registry starts: "global", "intra" (eq. 5) and "window"
/// (eq. 6, 7). Each has a fast path and a closed-form pair count.
std::map<std::string, PatternFactory> builtin_patterns();

/// Whether an entry of a head map names a built-in pattern, with or without parameters.
bool is_builtin_pattern(const std::string& entry);

/// The extent of `pattern` if it is a built-in window.
std::optional<AttentionWindow> window_of(const AttentionPattern& pattern);

/// Whether this window runs on the masked attention kernel instead of the window kernels, which use
/// tensor cores only for 3x5x5 with 64 or 128 channels.
bool window_runs_as_mask(const AttentionWindow& window, c10::Device device, at::ScalarType dtype,
                         std::int64_t head_dim);

/// Throws `oasis::Error` (usage) unless `parameters` is empty.
void require_no_parameters(const std::vector<std::int64_t>& parameters);

}  // namespace oasis::nn
