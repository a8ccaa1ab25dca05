#include "eval/interlaced_reference.h"

#include <fmt/format.h>

#include <cstdlib>

#include "core/files/home_path.h"
#include "eval/frame_stream.h"
#include "oasis/core/error.h"

namespace oasis::eval {

std::string describe_interlaced_reference(const ClipPair& pair) try {
  const auto output = FrameStream(pair.output, {}).info();
  const auto stored = FrameStream(pair.reference, {}).info();
  if (!stored.interlaced && output.frame_rate == stored.frame_rate) return {};
  media::ReaderOptions reading;
  reading.quiet = true;
  reading.deinterlace = media::Deinterlace::automatic;
  const auto progressive = media::VideoReader::open(pair.reference, reading)->info();
  if (progressive.filters.empty()) return {};
  // Headers may only estimate both values, but counting would decode the whole output.
  const auto fits = [](auto value, auto before, auto after) {
    return 8 * std::abs(value - after) < std::abs(before - after);
  };
  if (!fits(output.frame_rate.value(), stored.frame_rate.value(), progressive.frame_rate.value()) &&
      !fits(output.frame_count, stored.frame_count, progressive.frame_count)) {
    return {};
  }
  return fmt::format(
      "{} is interlaced, but {} seems to be deinterlaced, so their frames do not correspond. Score "
      "against a deinterlaced copy: ffmpeg -i {} -an -sn -vf {} -c:v ffv1 progressive.mkv",
      pair.reference.string(), pair.output.string(), as_typed(pair.reference), progressive.filters);
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;
  return {};  // Scoring reports a clip that cannot be read.
}

}  // namespace oasis::eval
