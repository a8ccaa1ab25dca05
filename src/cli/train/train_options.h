#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "cli/common_options.h"
#include "cli/train/data_commands.h"

namespace oasis::cli {

/// The command line of `oasis-train`.
struct TrainOptions {
  std::filesystem::path config;
  std::vector<std::string> overrides;  ///< "a.b=c"
  std::string resume;                  ///< "auto", or empty without `--resume`
  bool dry_run = false;
  bool plan = false;
  bool list_data = false;
  bool check_start = false;
  bool no_advice = false;
  bool download_weights = false;
  bool print_config = false;
  bool check_data = false;
  int preview = 0;      ///< The number of clips on the contact sheet; 0: no preview.
  PackOptions packing;  ///< If this names a folder, the command only writes samples there.
  int ridge = 0;        ///< The number of samples to fit the projector on; 0: no fit.
  int processes = 1;    ///< The number of processes (ranks) to start on this machine.
  std::string device;   ///< empty: a GPU if there is one
  int threads = 0;
  JsonOutput json;
};

/// Parses the command line. Returns nullopt after `--help` or `--version`. Throws `oasis::Error`
/// (usage).
std::optional<TrainOptions> parse_train_options(int argc, char** argv);

}  // namespace oasis::cli
