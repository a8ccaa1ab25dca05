#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "jobs/upscale_file.h"

namespace oasis::jobs {

/// Writes a page for choosing a model by looking: three moments of `options.input`, a part of the
/// image each, by bicubic, every model that is here and `options.model`, with the time that the
/// whole video would take and the command for it. Models that are slow for this machine show a
/// still. Nothing is fetched; what could be is named.
///
/// The page is `options.output` (.html), by default FILM.preview.html beside the video; returns its
/// path. `arguments` are the user's options, which each command on the page repeats. Throws
/// `oasis::Error`.
std::filesystem::path write_preview(const FileOptions& options,
                                    const std::vector<std::string>& arguments = {});

}  // namespace oasis::jobs
