#pragma once

#include <c10/core/ScalarType.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// The header's `__metadata__`.
using SafetensorsMetadata = std::map<std::string, std::string>;

/// How tensors are written; they are taken one by one, so no second copy of a model is made.
struct WriteOptions {
  /// Floating-point tensors are cast to it; none: every tensor as it is.
  std::optional<at::ScalarType> dtype;
  SourcePages pages = SourcePages::keep;  ///< of mapped tensors, after each is written
};

/// Writes CPU copies of `tensors` to `path`: first into `path` + ".part" in the same folder, then
/// flushed to disk and renamed, so that a reader never meets half a file and mapped tensors of the
/// old file stay intact. Without metadata there is no `__metadata__`; Python loaders look for
/// "format": "pt". `oasis::Error` if the file cannot be written, a dtype has no safetensors name or
/// a finite value is beyond the range of the dtype asked for.
void write_safetensors(const std::filesystem::path& path, const StateDict& tensors,
                       const SafetensorsMetadata& metadata = {{"format", "pt"}},
                       const WriteOptions& options = {});

}  // namespace oasis::checkpoint
