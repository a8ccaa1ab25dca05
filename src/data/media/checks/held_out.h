#pragma once

#include "data/media/dataset.h"

namespace oasis::data {

/// The validation clip that a training clip is, or looks like.
struct Twin {
  enum class Evidence : std::uint8_t { likeness, same_bytes, same_file };
  const FoundClip* clip = nullptr;  ///< null: none
  Evidence evidence = Evidence::likeness;
};

/// One for each training clip. A sample includes all namesakes and byte-for-byte copies.
std::vector<Twin> find_twins(const Dataset& training, const Dataset& validation,
                             const DatasetOptions& options, Signatures& signatures);

}  // namespace oasis::data
