#pragma once

#include "data/media/dataset.h"

namespace oasis::data {

/// The validation clip that a training clip is identical or similar to.
struct Twin {
  enum class Evidence : std::uint8_t { likeness, same_bytes, same_file };
  const FoundClip* clip = nullptr;  ///< null if there is no such clip
  Evidence evidence = Evidence::likeness;
};

/// Returns one `Twin` for each training clip. Even if only a sample of the clips is compared, clips
/// with equal names and byte-for-byte copies are checked.
std::vector<Twin> find_twins(const Dataset& training, const Dataset& validation,
                             const DatasetOptions& options, Signatures& signatures);

}  // namespace oasis::data
