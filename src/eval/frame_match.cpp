#include "eval/frame_match.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <numeric>

#include "core/short_list.h"
#include "data/media/frame_pairing.h"
#include "data/media/image_sequence.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;
using Numbers = data::FrameNumbers;
using data::has_gaps;
using data::shift_between;

// One side of a comparison: the output clip or its reference.
struct Side {
  fs::path path;
  std::vector<fs::path> images;  ///< the image files if `path` is a folder, otherwise empty
  Numbers numbers;               ///< the frame numbers; empty if the frames are not numbered

  std::string name_of(std::int64_t frame) const {
    return images.empty() ? fmt::format("frame {} of {}", frame, path.string())
                          : images[static_cast<std::size_t>(frame)].string();
  }
};

Side side_of(const fs::path& path) {
  if (!fs::is_directory(path)) return {path, {}, {}};
  const auto images = data::images_of(path);
  return {path, images, data::frame_numbers(images)};
}

// The indices of one side's frames whose number also occurs on the other side (`common`), and of
// those whose number does not (`lonely`).
struct MatchIndices {
  Numbers common, lonely;
};

// `shift` is added to the numbers in `own` to align them with `others`. `range` counts from the
// lowest number of either side.
MatchIndices indices_of(const Numbers& own, const Numbers& others, std::int64_t shift,
                        const media::FrameRange& range) {
  const std::int64_t first = std::min(own.front() + shift, others.front());
  MatchIndices indices;
  for (std::size_t i = 0; i < own.size(); ++i) {
    const std::int64_t number = own[i] + shift, time = number - first;
    if (time < range.first_frame || time >= range.end_frame) continue;
    const bool both = std::binary_search(others.begin(), others.end(), number);
    (both ? indices.common : indices.lonely).push_back(static_cast<std::int64_t>(i));
  }
  return indices;
}

std::size_t common_count(const Numbers& output, const Numbers& reference) {
  return indices_of(output, reference, 0, {}).common.size();
}

// Returns the frame numbers of the image folder from which an output video was upscaled, or an
// empty list if there is no such folder.
Numbers numbers_of_input(const ClipPair& pair) {
  return fs::is_directory(pair.output) ? Numbers() : side_of(pair.input).numbers;
}

// Numbers the frames of a video so that they best match `images`, the frame numbers of the other
// side.
void number_video(Side& video, const Numbers& images, std::int64_t frames) {
  Numbers numbers(static_cast<std::size_t>(frames));
  if (numbers.empty()) return;
  std::size_t most = 0;
  for (const std::int64_t first : {std::int64_t{1}, std::int64_t{0}, images.front()}) {
    std::iota(numbers.begin(), numbers.end(), first);
    const std::size_t common = common_count(numbers, images);
    if (common > most) video.numbers = numbers;
    most = std::max(most, common);
  }
  if (numbers.size() == images.size()) video.numbers = images;
}

void number_videos(const ClipPair& pair, const StreamOptions& reading, Side& output,
                   Side& reference) {
  StreamOptions whole = reading;
  whole.frames = {};
  if (output.images.empty()) {
    const std::int64_t frames = count_frames(output.path, whole);
    const Numbers input = numbers_of_input(pair);
    // The output may be shorter than the input, because --dataset stops at the end of a range.
    if (frames == std::ssize(input) ||
        (frames < std::ssize(input) && frames >= reading.frames.end_frame)) {
      output.numbers = input;
    } else if (!reference.numbers.empty()) {
      number_video(output, reference.numbers, frames);
    }
  }
  if (reference.images.empty() && !output.numbers.empty()) {
    number_video(reference, output.numbers, count_frames(reference.path, whole));
  }
}

bool numbers_may_differ(const Side& output, const Side& reference) {
  for (const auto& [video, folder] : {std::pair(&output, &reference), {&reference, &output}}) {
    if (!video->images.empty()) continue;
    return !folder->numbers.empty() && (has_gaps(folder->numbers) || folder->numbers.front() > 1);
  }
  if (output.numbers.empty() || reference.numbers.empty()) return false;
  const bool both_whole = !has_gaps(output.numbers) && !has_gaps(reference.numbers);
  return output.numbers != reference.numbers &&
         !(both_whole && shift_between(output.numbers, reference.numbers) != 0);
}

std::string lengths(const ClipPair& pair, std::size_t output, std::size_t reference) {
  return fmt::format("{} has {} frames, its reference {} has {}", pair.output.string(), output,
                     pair.reference.string(), reference);
}

FrameMatch match_in_order(const ClipPair& pair, const StreamOptions& reading) {
  const std::int64_t output = count_frames(pair.output, reading);
  const std::int64_t reference =
      pair.reference.empty() ? output : count_frames(pair.reference, reading);
  FrameMatch match;
  match.frames = std::min(output, reference);
  match.unpaired = std::max(output, reference) - match.frames;
  if (output != reference) {
    match.difference =
        lengths(pair, static_cast<std::size_t>(output), static_cast<std::size_t>(reference));
  }
  return match;
}

}  // namespace

bool may_pair_by_number(const ClipPair& pair) {
  if (pair.reference.empty()) return false;
  const Side reference = side_of(pair.reference);
  return numbers_may_differ(side_of(pair.output), reference) ||
         (!numbers_of_input(pair).empty() && numbers_may_differ(side_of(pair.input), reference));
}

std::string pairing_key(const ClipPair& pair) {
  if (!may_pair_by_number(pair)) return {};
  const bool folders = fs::is_directory(pair.output) && fs::is_directory(pair.reference);
  return folders ? "frames by number\n" : "frames of videos by number\n";
}

FrameMatch match_frames(const ClipPair& pair, const StreamOptions& reading) {
  if (!may_pair_by_number(pair)) return match_in_order(pair, reading);
  Side output = side_of(pair.output), reference = side_of(pair.reference);
  number_videos(pair, reading, output, reference);
  if (output.numbers.empty() || reference.numbers.empty()) return match_in_order(pair, reading);
  const std::int64_t shift = shift_between(output.numbers, reference.numbers);
  const MatchIndices ours = indices_of(output.numbers, reference.numbers, shift, reading.frames);
  const MatchIndices theirs = indices_of(reference.numbers, output.numbers, -shift, reading.frames);
  if (ours.common.empty()) return match_in_order(pair, reading);

  FrameMatch match{static_cast<std::int64_t>(ours.common.size()), ours.common, theirs.common, ""};
  match.unpaired = std::max(std::ssize(ours.lonely), std::ssize(theirs.lonely));
  std::vector<std::string> lonely;
  for (const std::int64_t frame : ours.lonely) lonely.push_back(output.name_of(frame));
  for (const std::int64_t frame : theirs.lonely) lonely.push_back(reference.name_of(frame));
  if (!lonely.empty()) {
    match.difference = fmt::format("{}; unpaired: {}",
                                   lengths(pair, ours.common.size() + ours.lonely.size(),
                                           theirs.common.size() + theirs.lonely.size()),
                                   short_list(lonely, 6));
  }
  return match;
}

}  // namespace oasis::eval
