#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jobs/file_options.h"
#include "oasis/core/error.h"

namespace oasis::jobs {

/// What became of one of several files.
struct FileResult {
  enum class State {
    done,
    skipped,  ///< by an earlier run
    damaged,  ///< the input was; what could be decoded is done
    failed    ///< there is no output
  };
  State state = State::done;
  std::string input;
  std::string output;  ///< empty: none
  Size source;
  Size result;
  std::string error = {};  ///< why it failed
  std::int64_t frames = 1;
  double seconds = 0;
};

/// What a finished run is reported with.
struct FileReport {
  std::string input;
  std::string output;
  std::string model;
  std::string device;
  std::string precision;
  std::string codec;
  Size source;
  infer::UpscaleReport run = {};
  bool damaged = false;  ///< the input was; what could be decoded is done
  std::vector<std::string> warnings = {};
  std::vector<FileResult> files = {};  ///< of a run of photos or of several files
  bool several = false;                ///< files of any kind, not photos alone
  int parts = 0;                       ///< that a video was planned as
  bool output_closed = false;          ///< the reader of a pipe has ended the run early

  /// What the program's exit status says of it.
  ExitCode exit_code() const;
};

/// Upscales a video, a photo, a folder of frames or photos, or all files below a folder or of a
/// pattern; the output is complete afterwards. One of several files that cannot be made is named
/// and passed over. Says on the log what it does with what. Throws `oasis::Error`; with `resume`
/// the finished parts then stay.
FileReport upscale_file(const FileOptions& options);

/// The table for people, on the log.
void log_report(const FileReport& report);

/// Says on the log what became of a damaged input.
void log_damage(const FileReport& report);

/// The same as JSON.
std::string json_report(const FileReport& report);

}  // namespace oasis::jobs
