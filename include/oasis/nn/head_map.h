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
/// or anything else that `find_pattern` accepts (oasis/nn/attention_pattern.h). A pattern defined
/// by an expression in `head_map.yaml` appears as `NAME=EXPRESSION`.
using HeadPatterns = std::vector<std::vector<std::string>>;

/// A head map assigns an attention pattern to each head of the DiT. It is stored in a model's
/// `head_map.yaml`. Only `window` and `layers` affect what the model computes; the other fields
/// record how `oasis-route` chose the patterns, and may be empty.
struct HeadMap {
  AttentionWindow window;  ///< the extent for heads named "window" without parameters
  HeadPatterns layers;

  std::optional<double> rho;  ///< fraction of heads kept global, 0 to 1
  /// The limit on attention FLOPs under which the patterns were chosen, as a fraction (0 to 1) of
  /// full attention's.
  std::optional<double> budget;
  std::string score;        ///< the divergence measure, for example "forward_floor"
  std::int64_t videos = 0;  ///< number of videos scored
  std::string videos_hash;  ///< hash of the names and sizes of the scored videos
  std::string model;        ///< "sha256:..." of the weights that were scored
  std::string note;         ///< one line of free text
};

/// Reads a `head_map.yaml` for a transformer with `layers` layers of `heads` heads. Throws
/// `oasis::Error` (usage) with file and line if the file is invalid, has other dimensions, or names
/// a pattern that is not registered.
HeadMap read_head_map(const std::filesystem::path& path, std::int64_t layers, std::int64_t heads);

/// Writes a head map atomically. Throws `oasis::Error` if writing fails, and `oasis::Error` (usage)
/// if `map.window` is invalid, a pattern is not registered, or one name stands for two different
/// patterns. The file's format version is 2 if a pattern is defined by an expression, and 1
/// otherwise.
void write_head_map(const std::filesystem::path& path, const HeadMap& map);

/// Returns a map in which every head uses full attention ("global").
HeadMap all_global(std::int64_t layers, std::int64_t heads);

/// The number of heads whose pattern is exactly `pattern`. A head with a definition
/// `NAME=EXPRESSION` also counts if `pattern` is its `NAME`.
std::int64_t count_heads(const HeadMap& map, const std::string& pattern);

/// Returns the map's pattern definitions (`NAME=EXPRESSION`), sorted and without duplicates.
std::vector<std::string> defined_patterns(const HeadMap& map);

/// Returns `find_pattern(name)`, except that the name "window" without parameters takes its extent
/// from the argument `window`. Pass the head map's `HeadMap::window`.
const AttentionPattern& resolve_pattern(std::string_view name, AttentionWindow window);

}  // namespace oasis::nn
