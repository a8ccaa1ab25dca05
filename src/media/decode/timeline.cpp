#include "media/decode/timeline.h"

#include <algorithm>
#include <cstdlib>

namespace oasis::media {
namespace {

constexpr std::int64_t kSecond = AV_TIME_BASE;
constexpr AVRational kMicroseconds = {1, AV_TIME_BASE};

/// In formats that allow timestamp discontinuities, gaps up to this length count as pauses.
constexpr std::int64_t kLargestPause = 10 * kSecond;
/// After outlier timestamps, a stream returns to the previous segment's offset if that puts it this
/// close to its expected time.
constexpr std::int64_t kNear = kSecond;

bool is_sound(const AVStream& stream) { return stream.codecpar->codec_type == AVMEDIA_TYPE_AUDIO; }

/// Whether the stream is audio or video (not cover art), whose packets follow without gaps.
bool is_continuous(const AVStream& stream) {
  return is_sound(stream) ||
         (stream.codecpar->codec_type == AVMEDIA_TYPE_VIDEO && !is_cover(stream));
}

std::int64_t to_microseconds(std::int64_t time, const AVStream& stream) {
  return av_rescale_q(time, stream.time_base, kMicroseconds);
}

std::int64_t duration_of(const AVPacket& packet, const AVStream& stream) {
  if (packet.duration > 0) return to_microseconds(packet.duration, stream);
  const AVRational rate = stream.avg_frame_rate;
  return rate.num > 0 && rate.den > 0 ? av_rescale_q(1, av_inv_q(rate), kMicroseconds) : 0;
}

}  // namespace

Timeline::Timeline(const AVFormatContext& input)
    : input_(&input), shifts_{0}, tracks_(input.nb_streams) {
  // In formats without discontinuities, negative timestamps are pre-roll that is not played, so
  // they do not shift the start.
  if (input.start_time != AV_NOPTS_VALUE && (input.start_time > 0 || may_jump())) {
    shifts_.front() = -input.start_time;
  }
  for (unsigned i = 0; i < input.nb_streams; ++i) {
    const AVStream& stream = *input.streams[i];
    if (is_continuous(stream) && stream.nb_frames == 0) sequential_ = true;
  }
}

bool Timeline::may_jump() const { return (input_->iformat->flags & AVFMT_TS_DISCONT) != 0; }

bool Timeline::follows(int stream) const {
  return sequential_ && is_continuous(*input_->streams[stream]);
}

bool Timeline::goes_on(const Track& track, std::int64_t time) const {
  // Formats without discontinuities have real gaps of any length, and their DTS may be guessed, so
  // they may step back further.
  const std::int64_t back = may_jump() ? kSecond / 10 : kSecond;
  if (track.last != AV_NOPTS_VALUE && time < track.last - back) return false;
  if (!may_jump()) return true;
  // A video frame that stays on screen while the audio continues is not a discontinuity.
  const std::int64_t there = std::max(track.next, reached_);
  return time <= there + kLargestPause &&
         (track.last != AV_NOPTS_VALUE || time >= there - kLargestPause);
}

std::size_t Timeline::piece_of(const Track& track, std::int64_t dts, std::int64_t pts) {
  if (goes_on(track, dts + shifts_[track.piece])) return track.piece;
  const std::int64_t next = track.next == AV_NOPTS_VALUE ? reached_ : track.next;
  const auto distance = [&](std::size_t piece) { return std::abs(dts + shifts_[piece] - next); };
  for (std::size_t piece = track.piece + 1; piece < shifts_.size(); ++piece) {
    // Another stream already started this segment.
    if (distance(piece) <= kLargestPause) return piece;
  }
  if (track.piece > 0 && distance(track.piece - 1) <= kNear) return track.piece - 1;
  // Start the new segment after the longest stream has ended, so that none is cut short, unless
  // that delays this stream by more than `kLargestPause`.
  const std::int64_t shift = next - dts, later = reached_ - pts;
  shifts_.push_back(later > shift && later - shift <= kLargestPause ? later : shift);
  return shifts_.size() - 1;
}

std::size_t Timeline::nearest_piece(std::int64_t time) const {
  constexpr std::size_t kLookBack = 16;
  std::size_t best = shifts_.size() - 1;
  const auto distance = [&](std::size_t piece) {
    return std::abs(time + shifts_[piece] - reached_);
  };
  for (std::size_t back = 2; back <= std::min(kLookBack, shifts_.size()); ++back) {
    const std::size_t piece = shifts_.size() - back;
    if (distance(piece) < distance(best)) best = piece;
  }
  return best;
}

bool Timeline::place(AVPacket& packet) {
  const auto index = static_cast<std::size_t>(packet.stream_index);
  if (index >= tracks_.size()) tracks_.resize(index + 1, Track{shifts_.size() - 1});
  Track& track = tracks_[index];
  const AVStream& stream = *input_->streams[index];
  const std::int64_t stored = packet.dts != AV_NOPTS_VALUE ? packet.dts : packet.pts;
  const bool followed = follows(packet.stream_index) && packet.dts != AV_NOPTS_VALUE;
  const std::size_t before = track.piece;
  if (followed) {
    const std::int64_t dts = to_microseconds(packet.dts, stream);
    if (track.last == AV_NOPTS_VALUE) track.piece = nearest_piece(dts);
    const bool shown = packet.pts != AV_NOPTS_VALUE;
    track.piece = piece_of(track, dts, shown ? to_microseconds(packet.pts, stream) : dts);
  } else if (stored != AV_NOPTS_VALUE && !is_continuous(stream)) {
    track.piece = nearest_piece(to_microseconds(stored, stream));
  }
  const std::int64_t shift = av_rescale_q(shifts_[track.piece], kMicroseconds, stream.time_base);
  if (packet.dts != AV_NOPTS_VALUE) packet.dts += shift;
  if (packet.pts != AV_NOPTS_VALUE) packet.pts += shift;
  if (!followed) return true;

  const std::int64_t time = to_microseconds(packet.dts, stream);
  const std::int64_t duration = duration_of(packet, stream);
  if (track.piece != before && is_sound(stream) && track.next != AV_NOPTS_VALUE) {
    track.covered_until = track.next;
  }
  track.last = time;
  track.next = time + duration;
  const std::int64_t shown =
      packet.pts == AV_NOPTS_VALUE ? time : to_microseconds(packet.pts, stream);
  reached_ = std::max(reached_, shown + duration);
  return time + duration / 2 >= track.covered_until;
}

}  // namespace oasis::media
