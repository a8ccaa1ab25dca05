#include "eval/matrix_check.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <vector>

#include "core/files/home_path.h"
#include "data/media/pair_matrix.h"
#include "eval/clip_evaluation.h"
#include "eval/frame_match.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

constexpr int kMatrixBt709 = 1, kMatrixBt601 = 6;

struct MatrixName {
  const char *standard, *in_ffmpeg;
};

/// By the codes of ITU-T H.273.
const std::map<int, MatrixName> kMatrixNames = {{kMatrixBt709, {"BT.709", "bt709"}},
                                                {5, {"BT.601", "bt470bg"}},
                                                {kMatrixBt601, {"BT.601", "smpte170m"}},
                                                {7, {"SMPTE 240M", "smpte240m"}},
                                                {9, {"BT.2020", "bt2020nc"}}};

/// Thumbnails `[N, 3, 9, 16]` of a few scored frames, in code values. They keep the colours, and
/// hide differences of detail. `paired` is the clip's side of a `FrameMatch`.
at::Tensor colour_thumbnails(const std::filesystem::path& clip,
                             const std::vector<std::int64_t>& paired, StreamOptions reading,
                             const Protocol& protocol, const ClipResult& scored) {
  // The first seconds, since a clip may begin with black.
  for (const std::int64_t index : {0, 4, 16, 48, 120}) {
    if (index >= (paired.empty() ? scored.frames : std::ssize(paired))) break;
    reading.places.push_back(paired.empty() ? reading.frames.first_frame + index
                                            : paired[static_cast<std::size_t>(index)]);
  }
  at::Tensor thumbnails = at::zeros({std::ssize(reading.places), 3, 9, 16});
  FrameStream stream(clip, reading);
  for (std::int64_t i = 0; const auto frame = stream.next(); ++i) {
    thumbnails[i].copy_(resize_frame(to_unit_range(fit_frame(*frame, protocol, scored)), 9, 16) *
                        255);
  }
  return thumbnails;
}

/// Returns the variance of `clip - partner` after the saturation of `clip` is fitted to `partner`.
/// This ignores a drift in brightness or saturation, which is the upscaler's own error.
double colour_error(const at::Tensor& clip, const at::Tensor& partner) {
  // Filters that change the saturation keep the luma of BT.601 or BT.709, or the mean of RGB.
  constexpr std::array<std::array<float, 3>, 3> kGreys = {
      {{0.299F, 0.587F, 0.114F}, {0.2126F, 0.7152F, 0.0722F}, {1.F / 3, 1.F / 3, 1.F / 3}}};
  const at::Tensor difference = clip - partner;
  double least = std::numeric_limits<double>::infinity();
  for (const auto& weights : kGreys) {
    const at::Tensor weighted = clip * at::tensor(at::ArrayRef<float>(weights)).view({3, 1, 1});
    at::Tensor chroma = clip - weighted.sum(1, /*keepdim=*/true);
    chroma -= chroma.mean();
    const at::Tensor gain = (difference * chroma).sum() / (chroma.square().sum() + 1);
    least = std::min(least, (difference - gain * chroma).var().item<double>());
  }
  return least;
}

}  // namespace

WrongMatrix find_wrong_matrix(const ClipPair& pair, const EvaluationOptions& options,
                              const ClipResult& scored) try {
  StreamOptions reading = stream_options(options);
  reading.pair_matrix = shared_matrix(pair, reading);
  if (reading.pair_matrix == 0 && reading.take_bt601) reading.pair_matrix = kMatrixBt601;
  const data::MatrixTag output = data::read_matrix_tag(pair.output, reading.pair_matrix);
  const data::MatrixTag reference = data::read_matrix_tag(pair.reference, reading.pair_matrix);
  if (!output.guessed && !reference.guessed) return {};
  const int guess = output.guessed ? output.matrix : reference.matrix;
  StreamOptions corrected = reading;
  corrected.pair_matrix = data::matrix_of_pair(reference, output);
  if (output.matrix == 0 || reference.matrix == 0) {
    corrected.pair_matrix = guess == kMatrixBt709 ? kMatrixBt601 : kMatrixBt709;
  }
  if (!kMatrixNames.contains(guess) || !kMatrixNames.contains(corrected.pair_matrix)) return {};

  const FrameMatch match = may_pair_by_number(pair) ? match_frames(pair, reading) : FrameMatch();
  const auto thumbnails = [&](bool of_output, const StreamOptions& how) {
    return colour_thumbnails(of_output ? pair.output : pair.reference,
                             of_output ? match.output : match.reference, how, options.protocol,
                             scored);
  };
  const at::Tensor partner = thumbnails(!output.guessed, reading);
  const auto error = [&](const StreamOptions& how) {
    constexpr double rounding = 0.05;
    return rounding + colour_error(thumbnails(output.guessed, how), partner);
  };
  const double ratio = error(reading) / error(corrected);
  log::debug("{}: another colour matrix divides the error by {:.3f}", pair.name, ratio);
  constexpr double clearly_better = 1.5;
  if (ratio < clearly_better) return {};
  const MatrixName& better = kMatrixNames.at(corrected.pair_matrix);
  const char* const guessed = kMatrixNames.at(guess).standard;
  const std::filesystem::path& untagged = output.guessed ? pair.output : pair.reference;
  const bool dove_helps = options.is_default_protocol && better.standard == std::string("BT.601");
  return {
      .better = corrected.pair_matrix,
      .of_output = output.guessed,
      .note = fmt::format("the output states no colour matrix, and was decoded as {}, which fits "
                          "its reference clearly better than {}",
                          better.standard, guessed),
      .warning = fmt::format(
          "{} states no colour matrix and is decoded as {}, but fits {} clearly better as {}, so "
          "its scores are too poor. {} a tagged lossless copy instead: "
          "ffmpeg -i {} -an -sn -vf setparams=colorspace={} -c:v ffv1 tagged.mkv",
          untagged.string(), guessed, (output.guessed ? pair.reference : pair.output).string(),
          better.standard,
          dove_helps ? "Pass --protocol dove, which decodes it as BT.601, or score" : "Score",
          as_typed(untagged), better.in_ffmpeg)};
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;
  return {};  // Scoring has reported this.
}

}  // namespace oasis::eval
