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

/// Options of `write_safetensors`. That function converts and writes one tensor at a time, so it
/// never holds a second copy of a model.
struct WriteOptions {
  /// Floating-point tensors are cast to this dtype. If unset, every tensor keeps its dtype.
  std::optional<at::ScalarType> dtype;
  /// Whether the pages of a memory-mapped tensor are released once it has been written.
  SourcePages pages = SourcePages::keep;
};

/// Writes CPU copies of `tensors` to `path` atomically: the data goes to `path` + ".part", which is
/// flushed to disk and renamed. Readers thus never see a partial file, and tensors mapped from the
/// old file stay intact.
///
/// Empty `metadata` omits the header's `__metadata__`. The default has the entry that Python
/// loaders look for. Throws `oasis::Error` if the file cannot be written, safetensors does not
/// support a dtype, or a finite value is out of range for the requested dtype.
void write_safetensors(const std::filesystem::path& path, const StateDict& tensors,
                       const SafetensorsMetadata& metadata = {{"format", "pt"}},
                       const WriteOptions& options = {});

}  // namespace oasis::checkpoint
