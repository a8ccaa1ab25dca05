#pragma once

#include <CLI/CLI.hpp>
#include <filesystem>

#include "cli/common_options.h"
#include "train/media/whole_clips.h"
#include "train/train_config.h"

namespace oasis::cli {

// What `oasis-data` does with the training set of a configuration, and `oasis-train` with older
// options. All return the exit code.

struct PackOptions {
  std::filesystem::path folder;
  int samples = 512;
  bool whole = false;  ///< whole clips, lossless, instead of samples
  train::WholeClipOptions clips;
};

/// All of them but the folder.
void add_pack_options(CLI::App& app, PackOptions& options);

/// Lists on standard output what of the training set cannot be used, and why.
int check_data(const train::TrainConfig& config, const JsonOutput& output);

/// Writes `preview.png` into the configuration's output folder.
int preview_data(const train::TrainConfig& config, int samples);

int pack_data(const train::TrainConfig& config, const PackOptions& options);

}  // namespace oasis::cli
