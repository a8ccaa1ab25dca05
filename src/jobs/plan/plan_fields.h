#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "jobs/file_options.h"
#include "jobs/plan/fingerprint.h"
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
Fingerprint fingerprint_of(const FileRequest& request, Product product);

/// Identifies an input of `options`. A range of a file above 1 GB is not hashed, because that could
/// take much longer than the job.
InputIdentity identify_input(const FileOptions& options, const std::filesystem::path& input);

/// Returns the record that a journal stores for a plan.
Journal::Record journal_record(const FileOptions& options, const JobPlan& plan);

/// The automatic choices of the run that started a resumed job. The defaults mean a new job.
struct EarlierChoices {
  bool exist = false;
  std::string model;
  std::string request;  ///< see `JobPlan`; empty up to release 0.7.0
  std::string device;
  std::string precision;
  std::string decoder_conv;
  std::string codec;
  int encoder_threads = 0;
  std::string memory_plan;
  bool source_colors = true;
  bool separate_frames = false;
  bool older_reader = false;  ///< see `media::read_as_before`
  /// Up to release 309a23f0, the aspect ratio came from the first frame, and `--time` started with
  /// the first frame after its start time instead of the frame on screen.
  bool older_selection = false;
  bool older_numbering = false;  ///< up to release 0.9.0; see `media/decode/older_numbering.h`
  /// Up to release 0.14.0, transparency was dropped, images had square pixels, and an output folder
  /// was always numbered.
  bool older_images = false;
  /// Whether the job reuses the output for repeated frames. Up to release be821bc3, only per-frame
  /// models did.
  bool reused_repeats = false;
  std::string filters;
};

EarlierChoices adopt_choices(const Journal::Record& record);

}  // namespace oasis::jobs
