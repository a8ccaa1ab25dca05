#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jobs/batch/batch_rules.h"
#include "jobs/file_options.h"
#include "oasis/core/error.h"

namespace oasis::jobs {

/// The outcome for one file of a batch.
struct FileResult {
  enum class State {
    done,
    skipped,  ///< an earlier run has finished the output
    damaged,  ///< the input was damaged, and its decodable part was upscaled
    failed    ///< there is no output
  };
  State state = State::done;
  std::string input;
  std::string output;  ///< Empty if there is no output.
  Size source;
  Size result;
  std::string error = {};  ///< The error message, if the file failed.
  std::int64_t frames = 1;
  double seconds = 0;
};

/// The report of a finished run.
struct FileReport {
  std::string input;
  std::string output;
  std::string model;
  std::string device;
  std::string precision;
  std::string codec;
  Size source;
  infer::UpscaleReport run = {};
  bool damaged = false;  ///< The input was damaged, and its decodable part was upscaled.
  std::vector<std::string> warnings = {};
  std::vector<FileResult> files = {};  ///< The per-file results of a run of photos or of a batch.
  BatchRules rules = {};
  int parts = 0;  ///< The number of parts that `--plan` split the video into.
  /// The reader of the output pipe closed it, which ended the run early.
  bool output_closed = false;

  /// Logs a warning and keeps it.
  void warn(const std::string& text);
  /// Returns the program's exit status for this run.
  ExitCode exit_code() const;
};

/// Upscales a video, a photo, a folder of frames or photos, or all files below a folder or matching
/// a glob pattern. The output is complete on return. In a batch, a file that fails is reported and
/// skipped. Logs the input, output, model and device. Throws `oasis::Error`; with `resume`, the
/// finished parts are then kept.
FileReport upscale_file(const FileOptions& options);

/// Logs the report as a human-readable table.
void log_report(const FileReport& report);

/// Logs an error that summarises the damaged or failed inputs.
void log_damage(const FileReport& report);

/// Returns the report as JSON.
std::string json_report(const FileReport& report);

}  // namespace oasis::jobs
