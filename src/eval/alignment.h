#pragma once

#include <string>
#include <vector>

#include "oasis/eval/evaluator.h"
#include "oasis/model/tile_plan.h"

// Heuristics that notice misaligned clips from a few frames. They ignore clips that cannot be
// read, which scoring reports.
namespace oasis::eval {

/// An output this many times as large as its reference has probably been upscaled from it.
inline constexpr double kMinEnlargement = 1.25;
/// `SettingNames::resize` completes this advice.
inline constexpr const char* kInputAsReference =
    "the reference seems to be the input of the upscaler, not the ground truth. Make pairs from HQ "
    "videos with oasis-data pack --whole, or omit the reference to get the no-reference metrics. "
    "For ground truth at another scale, ";

/// How an output that differs from its reference in size or length would fit it clearly better.
struct BetterFit {
  std::int64_t offset = 0;  ///< output frame n + offset shows reference frame n
  bool other_crop = false;  ///< the centre instead of the top left, or the reverse
  double scale = 0;  ///< output size over reference size, if resizing fits better than cropping
  std::string crop_advice = {};  ///< what to do if the output was resized, but a crop fits
};

/// `scored` has the size and length at which `pair` is scored. The output's frames are first
/// resized to `output_size`, so an LQ clip can take its place. Offsets of up to 64 frames are
/// tried.
BetterFit find_better_fit(const ClipPair& pair, const EvaluationOptions& options,
                          const ClipResult& scored, model::Size output_size);

/// Returns a warning if the inputs of `clips` are all shifted alike against their references, by
/// about one reference pixel or more. Otherwise returns an empty string.
std::string describe_shift(const std::vector<ClipPair>& clips);

}  // namespace oasis::eval
