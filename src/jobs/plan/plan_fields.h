#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "infer/run/fingerprint.h"
#include "jobs/file_options.h"
#include "jobs/plan/job_plan.h"
#include "jobs/resume/journal.h"

// Fingerprints and journal records, derived from one table of plan fields. They decide whether a
// `--resume` journal, a batch's outputs or a distilled network can be reused.
namespace oasis::jobs {

/// What the user requested for one file.
struct FileRequest {
  const FileOptions& options;
  std::filesystem::path input;
  std::string model;  ///< `model_identity` of `options.model`; empty: automatic
};

/// The kind of output that a fingerprint belongs to.
enum class Product : std::uint8_t { photo = 1, video = 2, student = 4 };

/// Returns a fingerprint of the requested values that `product` depends on. It excludes automatic
/// choices, because another machine may finish a batch. The caller adds the `request_key`.
infer::Fingerprint fingerprint_of(const FileRequest& request, Product product);

/// Identifies an input of `options`. A range of a file above 1 GB is not hashed, because that could
/// take much longer than the job.
InputIdentity identify_input(const FileOptions& options, const std::filesystem::path& input);

/// Returns the record that a journal stores for a plan.
Journal::Record journal_record(const FileOptions& options, const JobPlan& plan);

/// The automatic choices of the run that started a resumed job. The defaults mean a new job.
struct EarlierChoices {
  bool exist = false;
  std::string model;
  std::string request;  ///< see `JobPlan`; may be empty
  std::string device;
  std::string precision;
  std::string decoder_conv;
  std::string codec;
  int encoder_threads = 0;
  std::string memory_plan;
  bool source_colors = true;
  bool separate_frames = false;
  bool unused_alpha = false;  ///< If true, the input need not be scanned again.

  // `fit_older_parts` changes these for the job of an earlier release.
  media::ReaderOptions reading;
  media::RangedReader::Start start = media::RangedReader::Start::frame_on_screen;
  bool surveys_aspect = true;  ///< If false, the first frame's aspect ratio applies to all.
  bool image_aspect = true;    ///< If false, the pixels of input images count as square.
  bool image_names = true;     ///< If false, an output folder is always numbered.
  bool large_hevc = true;      ///< If false, 8-bit video of any size is H.264 by default.
  std::string warning;
};

EarlierChoices adopt_choices(const Journal::Record& record);

}  // namespace oasis::jobs
