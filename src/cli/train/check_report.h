#pragma once

#include "cli/common_options.h"
#include "core/files/report_path.h"
#include "train/train_config.h"

namespace oasis::cli {

/// Refuses a `--json` file that the configuration names as a dataset, a list or the output.
inline void check_report(const JsonOutput& json, const train::TrainConfig& config) {
  const train::DataConfig& data = config.data;
  check_report_path("--json", json.file,
                    {data.train, data.train_options.lq, data.train_options.list, data.validation,
                     data.validation_options.lq, data.validation_options.list, config.output});
}

}  // namespace oasis::cli
