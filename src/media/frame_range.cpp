#include "oasis/media/frame_range.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <regex>
#include <sstream>
#include <utility>

#include "core/interrupt.h"
#include "core/progress.h"
#include "media/decode/skip_frames.h"
#include "media/decode/stream_reader.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

constexpr double kEndless = 1e7;  ///< seconds; stands for "to the end" in a PtsRange
/// The threshold, in seconds, for shortening or lengthening a frame at either end of a time range.
constexpr double kShortestCut = 0.05;
constexpr double kRounding = 1e-6;
/// Images that are read before a time range starts, because one stands in for unreadable
/// successors.
constexpr std::int64_t kSpareImages = 16;

/// Converts a time such as "75", "1:15.5" or "0:01:15" to seconds.
double parse_seconds(const std::string& text) {
  double seconds = 0;
  std::istringstream parts(text);
  for (std::string part; std::getline(parts, part, ':');) seconds = 60 * seconds + std::stod(part);
  return seconds;
}

std::shared_ptr<const YuvImage> last_yuv_of(const VideoReader& reader) {
  const auto* stream = dynamic_cast<const StreamReader*>(&reader);
  const auto yuv = stream != nullptr ? stream->last_yuv() : std::nullopt;
  return yuv ? std::make_shared<const YuvImage>(*yuv) : nullptr;
}

}  // namespace

FrameRange parse_frame_range(const std::string& text) {
  static const std::regex form(R"((\d{0,18}):(\d{0,18}))");
  FrameRange range;
  std::smatch sides;
  const bool good = std::regex_match(text, sides, form);
  if (good && sides.length(1) > 0) range.first_frame = std::stoll(sides[1]);
  if (good && sides.length(2) > 0) range.end_frame = std::stoll(sides[2]);
  if (good && range.first_frame < range.end_frame) return range;
  throw Error(ExitCode::usage, fmt::format("--frames: \"{}\" is not A:B with 0 <= A < B, for "
                                           "example 100:200",
                                           text));
}

FrameRange parse_time_range(const std::string& text) {
  const std::string time = R"((?:\d{1,9}:){0,2}(?:\d{1,9}\.?\d{0,9}|\.\d{1,9}))";
  static const std::regex form(fmt::format("({0})?-({0})?", time));
  FrameRange range;
  std::smatch sides;
  const bool good = std::regex_match(text, sides, form);
  if (good && sides.length(1) > 0) range.first_second = parse_seconds(sides[1]);
  if (good && sides.length(2) > 0) range.end_second = parse_seconds(sides[2]);
  if (good && range.first_second < range.end_second) return range;
  throw Error(ExitCode::usage, fmt::format("--time: \"{}\" is not A-B with A before B, for example "
                                           "1:05-1:20.5",
                                           text));
}

RangedReader::RangedReader(VideoReader& reader, const FrameRange& range)
    : RangedReader(reader, range, Start::frame_on_screen) {}

RangedReader::RangedReader(VideoReader& reader, const FrameRange& range, Start start)
    : reader_(reader), range_(range), rounding_(start == Start::next_frame ? 0 : 1e-9) {
  Decoded latest, before;
  bool more = true, has_before = false;
  index_ = seek_towards(reader_, range_);
  zero_pts_ = reader_.info().start_pts;
  const std::int64_t expected = estimate_first_frame(reader_.info(), range_);
  const std::int64_t unread = reader_.info().image_folder ? expected - kSpareImages : 0;
  Progress progress("skipping", "frames", expected, index_);
  // The frames of a video file are converted only once it is known which ones are needed.
  auto* const stream = dynamic_cast<StreamReader*>(&reader_);
  FrameHandle latest_picture, before_picture;
  for (;; progress.update(++index_)) {
    const bool is_skipped = index_ < std::max(range_.first_frame, unread);
    if (stream != nullptr) {
      latest_picture = stream->next_unconverted(latest.frame);
      more = latest_picture != nullptr;
    } else {
      more = is_skipped ? reader_.skip(latest.frame) : decode(latest);
    }
    if (!more) break;
    throw_if_interrupted();
    if (index_ == 0) zero_pts_ = latest.frame.pts;
    if (is_skipped) continue;
    if (seconds_of(latest.frame.pts) >= range_.first_second) break;
    std::swap(before, latest);
    std::swap(before_picture, latest_picture);
    has_before = index_ < range_.end_frame;
  }
  progress.finish_if_shown();
  const auto convert = [&](FrameHandle picture, Decoded& decoded) {
    if (!picture) return;
    stream->convert(std::move(picture), decoded.frame);
    decoded.yuv = last_yuv_of(reader_);
  };
  convert(std::move(before_picture), before);
  convert(std::move(latest_picture), latest);
  if (has_before) {
    const std::int64_t until = more ? latest.frame.pts : end_of_video(before.frame);
    const bool is_followed = more && in_range(index_, seconds_of(until));
    const bool stands =
        seconds_of(until) - range_.first_second >= (is_followed ? kShortestCut : kRounding);
    if (stands && start == Start::frame_on_screen) {
      const double ticks = range_.first_second / reader_.info().time_base.value();
      before.frame.pts =
          std::max(before.frame.pts, zero_pts_ + static_cast<std::int64_t>(ticks + kRounding));
      before.frame.duration = until - before.frame.pts;
      // A rounding error may have put the next frame after the start.
      if (before.frame.duration > 0) ahead_.push_back(std::move(before));
    }
  }
  accept(std::move(latest), more);
  if (ahead_.empty()) {
    throw Error(ExitCode::unreadable_input,
                index_ == 0 ? std::string("the input has no decodable frame")
                            : fmt::format("the requested range is outside the input: it has {} "
                                          "frames; choose another --frames or --time",
                                          index_));
  }
  first_pts_ = first().pts;
}

bool RangedReader::is_timed() const {
  return range_.first_second > 0 || std::isfinite(range_.end_second);
}

bool RangedReader::in_range(std::int64_t frame, double seconds) const {
  return frame >= range_.first_frame && frame < range_.end_frame &&
         seconds >= range_.first_second && seconds < range_.end_second;
}

double RangedReader::seconds_of(std::int64_t pts) const {
  return static_cast<double>(pts - zero_pts_) * reader_.info().time_base.value() + rounding_;
}

bool RangedReader::decode(Decoded& decoded) {
  if (!reader_.next(decoded.frame)) return false;
  decoded.yuv = last_yuv_of(reader_);
  return true;
}

std::int64_t RangedReader::end_of_video(const Frame& last) const {
  constexpr double kUsualExcess = 0.25;  // seconds by which audio may normally outlast the video
  const std::int64_t own = last.pts + last.duration;
  const auto* stream = dynamic_cast<const StreamReader*>(&reader_);
  if (stream == nullptr) return own;
  const double tick = reader_.info().time_base.value();
  const double end = stream->end_of_all_streams();
  return end > static_cast<double>(own) * tick + kUsualExcess ? std::llround(end / tick) : own;
}

void RangedReader::accept(Decoded&& decoded, bool exists) {
  if (exists && in_range(index_++, seconds_of(decoded.frame.pts))) {
    ahead_.push_back(std::move(decoded));
    return;
  }
  over_ = true;
  if (!is_timed() || ahead_.empty()) return;
  Frame& last = ahead_.back().frame;
  const double tick = reader_.info().time_base.value();
  std::int64_t until = exists ? decoded.frame.pts : end_of_video(last);
  if (seconds_of(until) > range_.end_second) {
    until = zero_pts_ + std::llround(range_.end_second / tick);
  }
  const std::int64_t duration = std::max<std::int64_t>(1, until - last.pts);
  if (std::abs(static_cast<double>(duration - last.duration)) * tick >= kShortestCut) {
    last.duration = duration;
  }
}

bool RangedReader::next(Frame& frame) {
  // A time range needs one frame of lookahead, because the next frame determines a frame's
  // duration.
  const std::size_t needed = is_timed() ? 2 : 1;
  // Check `end_frame` before decoding, because the data after the range may be corrupt.
  while (ahead_.size() < needed && !over_ && index_ < range_.end_frame) {
    Decoded decoded{std::exchange(spare_, {})};
    const bool exists = decode(decoded);
    accept(std::move(decoded), exists);
  }
  if (ahead_.empty()) return false;
  spare_ = std::exchange(frame, std::move(ahead_.front().frame));
  yuv_ = std::move(ahead_.front().yuv);
  ahead_.pop_front();
  return true;
}

std::int64_t RangedReader::expected_frames() const {
  const auto& info = reader_.info();
  std::int64_t total = info.frame_count;
  if (total == 0) total = std::llround(info.duration_seconds * info.frame_rate.value());
  const auto at = [&](double seconds) {
    return static_cast<std::int64_t>(
        std::ceil(std::min(seconds, kEndless) * info.frame_rate.value()));
  };
  const std::int64_t first = std::max(range_.first_frame, at(range_.first_second));
  std::int64_t end = std::min(range_.end_frame, at(range_.end_second));
  if (total > 0) end = std::min(end, total);
  if (total == 0 && end >= at(kEndless)) return 0;
  return std::max<std::int64_t>(0, end - first);
}

std::optional<PtsRange> RangedReader::pts_range() const {
  if (range_ == FrameRange{}) return std::nullopt;
  const auto& info = reader_.info();
  double seconds = kEndless;
  if (range_.end_frame != FrameRange{}.end_frame) {
    seconds = static_cast<double>(range_.end_frame - range_.first_frame) / info.frame_rate.value();
  }
  std::int64_t end =
      first_pts_ + std::llround(std::min(seconds, kEndless) / info.time_base.value());
  if (std::isfinite(range_.end_second)) {
    end = zero_pts_ + std::llround(range_.end_second / info.time_base.value());
  }
  return PtsRange{first_pts_, std::max(end, first_pts_ + 1)};
}

}  // namespace oasis::media
