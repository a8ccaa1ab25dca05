#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "oasis/core/error.h"
#include "oasis/eval/clip_pairs.h"
#include "oasis/eval/protocol.h"
#include "oasis/eval/results.h"
#include "oasis/media/frame_range.h"

namespace oasis::eval {

/// Which clip of each pair is checked for misalignment with the reference.
enum class CheckedClips : std::uint8_t {
  outputs,
  inputs,  ///< The LQ clip, resized to the size of the output that was upscaled from it.
  none,    ///< Nor does `kMaxProtocolCut` apply.
};

/// How messages name the settings that the user can change. The defaults are oasis-eval's options.
struct SettingNames {
  const char* datasets = "--dataset";
  const char* metrics = "--metrics";
  const char* protocol = "--protocol";
  const char* frames = "--frames";
  const char* no_content_check = "--no-check-content";
  const char* no_alignment_check = "an explicit --align";
  // These give the advice to align pairs in some way.
  const char* crop = "pass --align crop";
  const char* centre = "pass --align centre";
  const char* resize = "pass --align resize";
  const char* other_size =
      "pass --align crop, --align resize or, for outputs cropped at the centre, --align centre,";
  /// Tells the user how to score a pair whose lengths differ by more than `kMaxProtocolCut` frames.
  /// If it is null, the message uses `crop` or `resize` instead.
  const char* no_length_limit = nullptr;
};

/// What to measure, and how.
struct EvaluationOptions {
  std::string method;                   ///< name in tables
  Protocol protocol;                    ///< as used, options of the user applied
  std::vector<std::string> metrics;     ///< built-in or registered
  media::FrameRange frames;             ///< of each clip
  std::filesystem::path weights;        ///< folder, may be empty
  bool checked_weights = true;          ///< known hashes must fit
  c10::Device device = c10::kCPU;       ///< of the networks
  int threads = 0;                      ///< 0: one per processor
  bool pictures = true;                 ///< gather those of the report
  std::filesystem::path clips;          ///< folder of finished clips to resume from; empty: none
  bool warn_of_missing_weights = true;  ///< `EvaluationResult::missing` lists them either way
  /// If there are more clips than this, only so many get `pictures`: first those named in
  /// `preferred_clips`, then the worst by the first metric.
  std::size_t max_clips_with_pictures = 50;
  std::vector<std::string> preferred_clips = {};
  bool download_iqa_weights = false;  ///< lets `pyiqa` download what the "iqa:NAME" metrics need
  CheckedClips checked = CheckedClips::outputs;
  /// The user has named no protocol. If that protocol guesses colour matrices by frame size, a clip
  /// then fails if the guess for its reference seems wrong.
  bool is_default_protocol = false;
  bool requires_weights = false;  ///< A metric without weights sets `Evaluation::failure`.
  SettingNames names = {};
};

/// What came of it.
struct Evaluation {
  EvaluationResult result;
  bool wrong_weights = false;  ///< a weight file was there and is not what it should be
  int reused = 0;              ///< clips whose built-in scores are from an earlier run
  /// `out_of_memory` or `failed` if a score is missing that another run may get. The affected clips
  /// are not cached.
  ExitCode failure = ExitCode::done;
};

/// Scores pair after pair: its frames stream through all metrics, and again for the luma pulse.
/// What goes wrong with one clip is said in its `error` (and logged), and the next one follows; a
/// metric that cannot be had of a clip is said in its `notes`. Throws `oasis::Error` on
/// interruption, and if a registered metric throws, whose exception is nested in that error.
Evaluation evaluate(const std::vector<ClipPair>& pairs, const EvaluationOptions& options);

}  // namespace oasis::eval
