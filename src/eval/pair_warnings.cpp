#include "eval/pair_warnings.h"

#include <fmt/format.h>

#include <cstdlib>
#include <string>
#include <utility>

#include "core/interrupt.h"
#include "core/progress.h"
#include "data/media/clip_search.h"
#include "eval/alignment.h"
#include "eval/interlaced_reference.h"
#include "eval/matrix_check.h"
#include "media/image/tiff_directories.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

void warn_of_misalignment(const std::vector<ClipPair>& pairs, const EvaluationOptions& options,
                          EvaluationResult& result) {
  const bool centred = options.protocol.centred;
  bool warned_of_crop = false, warned_of_scale = false;
  Progress progress("checking alignment", "clips", std::ssize(pairs));
  for (std::size_t i = 0; i < pairs.size(); progress.update(static_cast<std::int64_t>(++i))) {
    const ClipResult& clip = result.clips[i];
    // A clip of another size or length has a note, unless a frame range hides the difference.
    const bool may_differ = !clip.notes.empty() || options.frames != media::FrameRange();
    if (pairs[i].reference.empty() || !clip.error.empty() || !may_differ) continue;
    throw_if_interrupted();
    if (const std::string cause = describe_interlaced_reference(pairs[i]); !cause.empty()) {
      result.warnings.push_back(cause);
      continue;
    }
    const BetterFit fit = find_better_fit(pairs[i], options, clip);
    if (fit.scale != 0 && !std::exchange(warned_of_scale, true)) {
      result.warnings.push_back(
          fmt::format("{} shows its reference at {:.3g} times the scale, so the scores of a crop "
                      "are meaningless: {}",
                      pairs[i].output.string(), fit.scale,
                      fit.scale >= kMinEnlargement ? kInputAsReference : "pass --align resize"));
    }
    if (fit.offset != 0) {
      result.warnings.push_back(fmt::format(
          "{} fits its reference clearly better at a frame offset of {:+}, so the wrong frames "
          "seem to be compared: remove {} from the start of the {}",
          pairs[i].output.string(), fit.offset, data::counted(std::abs(fit.offset), "frame"),
          fit.offset > 0 ? "output" : "reference"));
    }
    if (!fit.crop_advice.empty() && !std::exchange(warned_of_crop, true)) {
      result.warnings.push_back(fmt::format(
          "{} was resized to its reference, but a crop fits clearly better, as when only one of "
          "them has black bars: {}",
          pairs[i].output.string(), fit.crop_advice));
    }
    if (!fit.other_crop || std::exchange(warned_of_crop, true)) continue;
    result.warnings.push_back(fmt::format(
        "{} was scored at the {} of its reference, but fits the {} clearly better: pass --align {}",
        pairs[i].output.string(), centred ? "centre" : "top left", centred ? "top left" : "centre",
        centred ? "crop" : "centre"));
  }
  progress.finish_if_shown();
}

void warn_of_wrong_matrices(const std::vector<ClipPair>& pairs, const EvaluationOptions& options,
                            EvaluationResult& result) {
  constexpr int max_named = 10;
  int found = 0;
  Progress progress("checking colours", "clips", std::ssize(pairs));
  for (std::size_t i = 0; i < pairs.size(); progress.update(static_cast<std::int64_t>(++i))) {
    if (pairs[i].reference.empty() || !result.clips[i].error.empty()) continue;
    throw_if_interrupted();
    const std::string warning = describe_wrong_matrix(pairs[i], options, result.clips[i]);
    if (!warning.empty() && ++found <= max_named) result.warnings.push_back(warning);
  }
  progress.finish_if_shown();
  if (found <= max_named) return;
  result.warnings.push_back(
      fmt::format("in all, {} clips seem to be decoded with the wrong colour matrix", found));
}

}  // namespace

void warn_of_unfair_pairs(const std::vector<ClipPair>& pairs, const EvaluationOptions& options,
                          EvaluationResult& result) {
  warn_of_misalignment(pairs, options, result);
  warn_of_wrong_matrices(pairs, options, result);
  for (const ClipPair& pair : pairs) {
    std::string pages = media::describe_unread_pages(pair.output);
    if (pages.empty()) pages = media::describe_unread_pages(pair.reference);
    if (!pages.empty()) result.warnings.push_back(pages);
  }
  for (const std::string& warning : result.warnings) log::warn("{}", warning);
}

}  // namespace oasis::eval
