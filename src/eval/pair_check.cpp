#include "eval/pair_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>

#include "data/media/clip_search.h"
#include "eval/alignment.h"
#include "eval/frame_match.h"
#include "eval/interlaced_reference.h"
#include "eval/matrix_check.h"
#include "media/image/further_pictures.h"

namespace oasis::eval {
namespace {

model::Size frame_size(const std::filesystem::path& clip) {
  const media::VideoInfo info = FrameStream(clip, {}).info();
  return {info.width, info.height};
}

/// Returns a message with a remedy for each way in which `pair` would fit clearly better.
std::vector<std::string> describe_misalignment(const ClipPair& pair,
                                               const EvaluationOptions& options,
                                               const ClipResult& scored, model::Size output_size) {
  if (std::string cause = describe_interlaced_reference(pair); !cause.empty()) return {cause};
  const BetterFit fit = find_better_fit(pair, options, scored, output_size);
  const std::string clip = pair.output.string();
  const bool centred = options.protocol.centred;
  std::vector<std::string> found;
  if (fit.scale != 0) {
    found.push_back(
        fmt::format("{} shows its reference at {:.3g} times the scale, so the scores of a crop are "
                    "meaningless: {}{}",
                    clip, fit.scale, fit.scale >= kMinEnlargement ? kInputAsReference : "",
                    options.names.resize));
  }
  if (fit.offset != 0) {
    const char* const own = options.checked == CheckedClips::inputs ? "LQ clip" : "output";
    found.push_back(fmt::format(
        "{} fits its reference clearly better at a frame offset of {:+}, so the wrong frames "
        "seem to be compared: remove {} from the start of the {}",
        clip, fit.offset, data::counted(std::abs(fit.offset), "frame"),
        fit.offset > 0 ? own : "reference"));
  }
  if (!fit.crop_advice.empty()) {
    found.push_back(
        fmt::format("{} is resized to its reference, but a crop fits clearly better, as when only "
                    "one of them has black bars: {}",
                    clip, fit.crop_advice));
  }
  if (fit.other_crop) {
    found.push_back(fmt::format(
        "{} is compared with the {} of its reference, but fits the {} clearly better: {}", clip,
        centred ? "centre" : "top left", centred ? "top left" : "centre",
        centred ? options.names.crop : options.names.centre));
  }
  return found;
}

}  // namespace

std::vector<std::string> check_alignment(ClipPair pair, const EvaluationOptions& options,
                                         const ClipResult& scored, model::Size size) {
  if (options.checked == CheckedClips::none) return {};
  // A clip of another size or length has a note, unless a frame range hides the difference.
  if (scored.notes.empty() && options.frames == media::FrameRange()) return {};
  if (options.checked == CheckedClips::inputs && !pair.input.empty()) pair.output = pair.input;
  std::vector<std::string> found = describe_misalignment(pair, options, scored, size);
  const bool forced = options.protocol.align != Align::refuse && !options.protocol.limited_crop;
  if (found.empty() || forced) return found;
  // Real pairs of equal size and length are often slightly misaligned. Headers may misstate a
  // length, so the frames are counted.
  if (size == frame_size(pair.reference) && match_frames(pair, {}).difference.empty()) return found;
  throw Error(ExitCode::unreadable_input,
              fmt::format("not scored without {}: {}", options.names.no_alignment_check,
                          fmt::join(found, "; ")));
}

PairCheck check_pair(const ClipPair& pair, const EvaluationOptions& options,
                     const ClipResult& scored) {
  media::refuse_further_pages(pair.output);
  media::refuse_further_pages(pair.reference);
  PairCheck check;
  if (!pair.reference.empty()) {
    check.warnings = check_alignment(pair, options, scored, frame_size(pair.output));
    const WrongMatrix wrong = find_wrong_matrix(pair, options, scored);
    const bool is_guessed = options.protocol.untagged_matrix == UntaggedMatrix::by_size;
    if (is_guessed && wrong.of_output) {
      check.output_matrix = wrong.better;
      check.note = wrong.note;
    } else if (wrong.better != 0) {
      // A reference is never corrected, because all methods must meet the same ground truth.
      if (is_guessed && options.is_default_protocol) {
        throw Error(ExitCode::unreadable_input,
                    "not scored without an explicit --protocol: " + wrong.warning);
      }
      check.warnings.push_back(wrong.warning);
    }
  }
  return check;
}

}  // namespace oasis::eval
