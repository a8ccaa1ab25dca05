#pragma once

#include <filesystem>

#include "data/sample_source.h"

namespace oasis::train {

/// A contact sheet of the first `count` samples: LQ of the first, the middle and the last
/// frame, enlarged to the HQ's size, HQ of the last, origin and drawn parameters as text. PNG.
void write_contact_sheet(const std::filesystem::path& path, const data::SampleSource& source,
                         int count);

}  // namespace oasis::train
