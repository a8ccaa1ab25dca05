#pragma once

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>

#include "cli/common_options.h"
#include "oasis/data/sample_source.h"
#include "train/packing/whole_clips.h"
#include "train/train_config.h"

namespace oasis::cli {

// What `oasis-data` does with the training set of a configuration, and `oasis-train` with older
// options. All return the exit code.

struct PackOptions {
  std::filesystem::path folder;
  int samples = 512;
  bool whole = false;  ///< whole clips, lossless, instead of samples
  train::WholeClipOptions clips;
  bool resume = false;  ///< keeps what the program's own dataset or operators made earlier
};

/// All of them but the folder and `resume`.
void add_pack_options(CLI::App& app, PackOptions& options);

/// Lists on standard output what of the training set cannot be used, and why.
int check_data(const train::TrainConfig& config, const JsonOutput& output);

/// Writes `preview.png` into the configuration's output folder. `own` is `Extensions::samples`.
int preview_data(const train::TrainConfig& config, int samples,
                 const std::shared_ptr<const data::SampleSource>& own = nullptr);

/// `own` is `Extensions::samples`, which `PackOptions::whole` does not use.
int pack_data(const train::TrainConfig& config, const PackOptions& options,
              const std::shared_ptr<const data::SampleSource>& own = nullptr);

}  // namespace oasis::cli
