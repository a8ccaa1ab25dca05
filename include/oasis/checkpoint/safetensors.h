#pragma once

#include <c10/core/ScalarType.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// The `__metadata__` entry of a safetensors header.
using SafetensorsMetadata = std::map<std::string, std::string>;

/// Options of `write_safetensors`.
struct WriteOptions {
  /// Floating-point tensors are cast to this dtype. If unset, every tensor keeps its dtype.
  std::optional<at::ScalarType> dtype;
  /// Whether to release a memory-mapped tensor's RAM pages after writing it.
  SourcePages pages = SourcePages::keep;
};

/// Writes `tensors` to `path`, converting one at a time, so it never holds a second copy of a
/// model. The write is atomic: `path` + ".part" is flushed to disk and renamed. Tensors mapped from
/// the old file stay intact.
///
/// Empty `metadata` omits the header's `__metadata__`. Python loaders look for the default entry.
/// Throws `oasis::Error` if the file cannot be written, safetensors does not support a dtype, or a
/// finite value is out of range for the requested dtype.
void write_safetensors(const std::filesystem::path& path, const StateDict& tensors,
                       const SafetensorsMetadata& metadata = {{"format", "pt"}},
                       const WriteOptions& options = {});

}  // namespace oasis::checkpoint
