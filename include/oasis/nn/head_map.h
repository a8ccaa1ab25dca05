#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace oasis::nn {

class AttentionPattern;

/// The extent of an attention window in tokens: odd numbers, centred on the query. At the border of
/// the grid a window is truncated, never shifted.
struct AttentionWindow {
  std::int64_t frames = 3;
  std::int64_t rows = 5;
  std::int64_t cols = 5;

  bool operator==(const AttentionWindow&) const = default;
};

/// The name of every head's attention pattern, indexed `[layer][head]`: "global", "window:3x7x7",
/// or anything else that `find_pattern` accepts (oasis/nn/attention_pattern.h). A pattern that the
/// file defines under `patterns:` stands here as `NAME=EXPRESSION`.
using HeadPatterns = std::vector<std::vector<std::string>>;

/// The contents of a model's `head_map.yaml`. Only `window` and `layers` affect what the model
/// computes; the other fields record how the map was found and may be empty.
struct HeadMap {
  AttentionWindow window;  ///< the extent for heads named "window" without parameters
  HeadPatterns layers;

  std::optional<double> rho;     ///< fraction of heads kept global, 0 to 1
  std::optional<double> budget;  ///< limit as a fraction of the all-global attention FLOPs, 0 to 1
  std::string score;             ///< the divergence measure, for example "forward_floor"
  std::int64_t videos = 0;       ///< number of videos scored
  std::string videos_hash;       ///< hash of the names and sizes of the scored videos
  std::string model;             ///< "sha256:..." of the routed weights
  std::string note;              ///< one line of free text
};

/// Reads a map for a transformer with `layers` layers of `heads` heads. Throws `oasis::Error`
/// (usage) with file and line if the file is invalid, has other dimensions, or names a pattern that
/// is not registered.
HeadMap read_head_map(const std::filesystem::path& path, std::int64_t layers, std::int64_t heads);

/// Writes the file atomically. Throws `oasis::Error` if it cannot be written, or (usage) if the
/// window is invalid, a pattern is not registered, or a name has two meanings. The file has format
/// 2 if a head's pattern is an expression, and format 1 otherwise.
void write_head_map(const std::filesystem::path& path, const HeadMap& map);

/// The map of an unrouted transformer: every head is "global".
HeadMap all_global(std::int64_t layers, std::int64_t heads);

/// The number of heads whose entry, or the name that it defines, is exactly `pattern`.
std::int64_t count_heads(const HeadMap& map, const std::string& pattern);

/// The distinct entries of the form `NAME=EXPRESSION`, sorted.
std::vector<std::string> defined_patterns(const HeadMap& map);

/// The pattern that an entry of a map with this `window` stands for: `find_pattern(name)`, except
/// that "window" without parameters has the extent `window`.
const AttentionPattern& resolve_pattern(std::string_view name, AttentionWindow window);

}  // namespace oasis::nn
