#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "jobs/upscale_file.h"

namespace oasis::jobs {

/// Writes an HTML page for comparing models visually. It shows crops from three positions in
/// `options.input`, upscaled by bicubic interpolation, every installed model and `options.model`,
/// each with the estimated time and the command for the whole video. Slow models show a single
/// frame. Nothing is downloaded; models that could be are listed.
///
/// Returns the page's path: `options.output` (.html), by default VIDEO.preview.html next to the
/// video. `arguments` are the user's options, which each command on the page repeats. Throws
/// `oasis::Error`.
std::filesystem::path write_preview(const FileOptions& options,
                                    const std::vector<std::string>& arguments = {});

}  // namespace oasis::jobs
