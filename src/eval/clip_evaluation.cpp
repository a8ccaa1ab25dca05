#include "eval/clip_evaluation.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <optional>
#include <utility>

#include "core/interrupt.h"
#include "core/progress.h"
#include "core/threads.h"
#include "data/media/pair_matrix.h"
#include "eval/alignment.h"
#include "eval/clip_meters.h"
#include "eval/clip_pictures.h"
#include "eval/frame_match.h"
#include "eval/frame_stream.h"
#include "eval/interlaced_reference.h"
#include "eval/pair_check.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

[[noreturn]] void refuse(const std::string& message) {
  throw Error(ExitCode::unreadable_input, message);
}

// Sets the size at which a pair of other sizes is scored.
void settle_size(const ClipPair& pair, const media::VideoInfo& reference,
                 const EvaluationOptions& options, ClipResult& result) {
  const Protocol& protocol = options.protocol;
  const std::string sizes =
      fmt::format("{} is {}x{}, its reference {} is {}x{}", pair.output.string(), result.width,
                  result.height, pair.reference.string(), reference.width, reference.height);
  const bool crop = protocol.align == Align::crop;
  const int difference = std::max(std::abs(result.width - reference.width),
                                  std::abs(result.height - reference.height));
  if (!can_align(protocol, difference)) {
    if (difference > kMaxProtocolCrop && result.width >= kMinEnlargement * reference.width &&
        result.height >= kMinEnlargement * reference.height) {
      refuse(fmt::format("{}: {}{}", sizes, kInputAsReference, options.names.resize));
    }
    const std::string limit =
        fmt::format("; the protocol {} crops at most {} pixels", protocol.name, kMaxProtocolCrop);
    refuse(fmt::format("{}{}. Check the scale factor, or {} to score them anyway", sizes,
                       crop ? limit : "", options.names.other_size));
  }
  result.is_cropped = crop;
  result.width = crop ? std::min(result.width, reference.width) : reference.width;
  result.height = crop ? std::min(result.height, reference.height) : reference.height;
  result.notes.push_back(fmt::format("{}: {} to {}x{}", sizes, crop ? "cropped" : "output resized",
                                     result.width, result.height));
}

// How many frames of a clip lie in the range if its headers are right; 0 if they do not say.
std::int64_t stated_frames(const media::VideoInfo& clip, const media::FrameRange& range) {
  return std::max<std::int64_t>(0, std::min(clip.frame_count, range.end_frame) - range.first_frame);
}

FrameMatch settle_frames(const ClipPair& pair, const StreamOptions& reading,
                         const EvaluationOptions& options, std::int64_t stated,
                         ClipResult& result) {
  const Protocol& protocol = options.protocol;
  const SettingNames& names = options.names;
  FrameMatch match = stated > 0 ? FrameMatch{stated, {}, {}, ""} : match_frames(pair, reading);
  if (match.frames == 0) refuse(fmt::format("{} has no frames in the requested range", pair.name));
  result.frames = match.frames;
  if (match.difference.empty()) return match;
  const bool too_many = protocol.limited_crop && options.checked != CheckedClips::none &&
                        match.unpaired > kMaxProtocolCut;
  if (protocol.align == Align::refuse || too_many) {
    const std::string cause = describe_interlaced_reference(pair);
    if (!cause.empty()) refuse(fmt::format("{}: {}", match.difference, cause));
    const std::string limit = fmt::format(
        "the protocol {} leaves out at most {} frames. Choose a shorter range with {}, or {}",
        protocol.name, kMaxProtocolCut, names.frames,
        names.no_length_limit != nullptr  ? names.no_length_limit
        : protocol.align == Align::resize ? names.resize
                                          : names.crop);
    refuse(fmt::format("{}: {} to compare the {}{}", match.difference,
                       too_many ? limit : names.crop, match.output.empty() ? "first " : "",
                       match.frames));
  }
  result.notes.push_back(fmt::format("{}: only {} are scored", match.difference, match.frames));
  return match;
}

// The next frame, brought to the size of the result.
at::Tensor next_frame(FrameStream& stream, const Protocol& protocol, const ClipResult& result) {
  const auto next = stream.next();
  if (!next) refuse(fmt::format("{} is truncated", result.name));
  return fit_frame(*next, protocol, result);
}

/// One pass over the paired frames of an output and its reference.
struct PairStreams {
  PairStreams(const ClipPair& pair, const FrameMatch& match, const StreamOptions& of_output,
              const StreamOptions& of_reference)
      : output(pair.output, of_output) {
    output.choose(match.output);
    if (pair.reference.empty()) return;
    reference.emplace(pair.reference, of_reference).choose(match.reference);
  }

  FramePair next(std::int64_t index, const Protocol& protocol, const ClipResult& result) {
    throw_if_interrupted();
    return {index, next_frame(output, protocol, result),
            reference ? next_frame(*reference, protocol, result) : at::Tensor()};
  }

  FrameStream output;
  std::optional<FrameStream> reference;
};

// The last frame's, of Y if that is measured.
double last_psnr(const ClipResult& result) {
  for (const char* key : {"psnr_y", "psnr_rgb"}) {
    const auto curve = result.per_frame.find(key);
    if (curve != result.per_frame.end() && !curve->second.empty()) return curve->second.back();
  }
  return std::numeric_limits<double>::infinity();
}

/// How a pair is scored, before its first frame is read.
struct SettledPair {
  ClipResult result;  ///< has the size, the length, and the notes on both
  FrameMatch match;
  bool trusts_headers = false;  ///< The frames were not counted.
};

// `count`: count the frames of both clips first, which decodes them once more. Without it headers
// are believed.
SettledPair settle_pair(const ClipPair& pair, const EvaluationOptions& options,
                        const media::VideoInfo& output, bool count) {
  const StreamOptions reading = stream_options(options);
  const media::VideoInfo reference =
      pair.reference.empty() ? output : FrameStream(pair.reference, reading).info();
  ClipResult result;
  result.name = pair.name;
  result.output = pair.output;
  result.reference = pair.reference;
  result.fps = output.frame_rate.value();
  result.width = output.width;
  result.height = output.height;
  if (reference.width != result.width || reference.height != result.height) {
    settle_size(pair, reference, options, result);
  }
  std::int64_t stated = count ? 0 : stated_frames(output, options.frames);
  if (stated != stated_frames(reference, options.frames)) stated = 0;
  FrameMatch match = settle_frames(pair, reading, options, stated, result);
  return {std::move(result), std::move(match), stated > 0};
}

// Without `count`, an error says where the headers were wrong.
ScoredClip score_clip(const ClipPair& pair, const EvaluationOptions& options,
                      const std::vector<Metric>& metrics, bool count) {
  const Protocol& protocol = options.protocol;
  StreamOptions reading = stream_options(options);
  reading.pair_matrix = shared_matrix(pair, reading);
  auto [result, match, trusts_headers] =
      settle_pair(pair, options, FrameStream(pair.output, reading).info(), count);
  PairCheck check = check_pair(pair, options, result);
  StreamOptions of_output = reading;
  if (check.output_matrix != 0) {
    of_output.pair_matrix = check.output_matrix;
    result.notes.push_back(check.note);
  }
  PairStreams streams(pair, match, of_output, reading);
  reading.places = match.output;  // of the low-quality clip, for the pictures

  ClipMeters meters(metrics, result);
  Progress progress("scoring", "frames", result.frames);
  PictureCollector pictures(result.frames);
  for (std::int64_t index = 0; index < result.frames; ++index) {
    const FramePair frames = streams.next(index, protocol, result);
    meters.add(frames);
    progress.update(index + 1 - meters.backlog());
    if (options.pictures) pictures.add(frames, last_psnr(result));
  }
  if (trusts_headers &&
      (streams.output.next() || (streams.reference && streams.reference->next()))) {
    refuse(fmt::format("{} has more frames than its header states", pair.name));
  }
  const bool reads_again = meters.end_first_pass();
  progress.update(result.frames);
  progress.finish();
  if (reads_again) {
    PairStreams again(pair, match, of_output, reading);
    Progress second_pass("scoring, second pass", "frames", result.frames);
    for (std::int64_t index = 0; index < result.frames; ++index) {
      meters.add_again(again.next(index, protocol, result));
      second_pass.update(index + 1);
    }
    meters.end_second_pass();
    second_pass.finish_if_shown();
  }
  for (auto& [key, score] : result.scores) {
    // E_warp itself, a thousandth of the score, would lose its digits.
    if (!key.ends_with("_e")) score = round_score(score, protocol.decimals);
  }
  if (options.pictures) pictures.finish(result, pair.input, reading);
  return {std::move(result), meters.outcome(), std::move(check.warnings)};
}

}  // namespace

StreamOptions stream_options(const EvaluationOptions& options) {
  return {options.frames, std::max(1, thread_count(options.threads) / 4),
          options.protocol.untagged_matrix == UntaggedMatrix::bt601};
}

int shared_matrix(const ClipPair& pair, const StreamOptions& reading) {
  constexpr int bt601 = 6;
  if (pair.input.empty() || data::read_matrix_tag(pair.output).matrix != 0) return 0;
  const int untagged = reading.take_bt601 ? bt601 : 0;
  return data::matrix_of_pair(data::read_matrix_tag(pair.reference, untagged),
                              data::read_matrix_tag(pair.input, untagged));
}

bool can_align(const Protocol& protocol, std::int64_t pixels) {
  if (protocol.align == Align::refuse) return pixels == 0;
  return protocol.align == Align::resize || !protocol.limited_crop || pixels <= kMaxProtocolCrop;
}

at::Tensor fit_frame(const at::Tensor& frame, const Protocol& protocol, const ClipResult& result) {
  const std::int64_t below = frame.size(1) - result.height;
  const std::int64_t beside = frame.size(2) - result.width;
  if (below == 0 && beside == 0) return frame;
  if (protocol.align == Align::resize) return resize_frame(frame, result.height, result.width);
  return frame.narrow(1, protocol.centred ? below / 2 : 0, result.height)
      .narrow(2, protocol.centred ? beside / 2 : 0, result.width)
      .contiguous();
}

void check_input(ClipPair pair, const EvaluationOptions& options, model::Size size) {
  if (pair.reference.empty()) return;
  pair.output = pair.input;
  media::VideoInfo output = FrameStream(pair.input, {}).info();
  output.width = static_cast<int>(size.width);
  output.height = static_cast<int>(size.height);
  const ClipResult result = settle_pair(pair, options, output, may_pair_by_number(pair)).result;
  for (const auto& warning : check_alignment(pair, options, result, size)) log::warn("{}", warning);
}

ScoredClip evaluate_clip(const ClipPair& pair, const EvaluationOptions& options,
                         const std::vector<Metric>& metrics) {
  if (!may_pair_by_number(pair)) {
    try {
      return score_clip(pair, options, metrics, /*count=*/false);
    } catch (const Error& error) {
      if (error.code() != ExitCode::unreadable_input) throw;
      log::debug("{}; counting the frames of {}", error.what(), pair.name);
    }
  }
  return score_clip(pair, options, metrics, /*count=*/true);
}

}  // namespace oasis::eval
