#include "media/decode/later_alpha.h"

#include <limits>
#include <optional>
#include <utility>

#include "core/interrupt.h"
#include "media/decode/stream_reader.h"
#include "media/image/alpha_scan.h"

namespace oasis::media {
namespace {

struct ShownFrame {
  FrameHandle picture;
  double end = 0;  ///< when the next frame is due, in seconds
};

/// Decodes up to the frame that is on screen at `seconds`, or else to the last one.
ShownFrame decode_until(StreamReader& reader, double seconds) {
  ShownFrame shown;
  Frame times;
  while (FrameHandle next = reader.next_unconverted(times)) {
    throw_if_interrupted();
    const auto end = static_cast<double>(times.pts + times.duration);
    shown = {std::move(next), end * reader.info().time_base.value()};
    if (shown.end > seconds) break;
  }
  return shown;
}

/// Opens a video for its frames with their stored alpha.
StreamReader open_for_alpha(const std::string& path, int threads) {
  ReaderOptions options;
  options.threads = threads;
  options.allow_hdr = options.quiet = true;
  options.transparency = Transparency::keep;
  return {path, options, /*judges_alpha=*/false};
}

}  // namespace

ClipAlpha::Planes read_later_alpha(const std::string& path, const VideoInfo& info, int threads) {
  const auto open = [&] { return open_for_alpha(path, threads); };
  // The frames of an animation may store only what has changed, so it is decoded from its start.
  const bool seeks = info.codec_name != "gif" && info.codec_name != "apng";
  const auto frame_at = [&](double sought, double seconds) {
    StreamReader reader = open();
    if (seeks && sought > 0) reader.seek(sought);
    ShownFrame shown = decode_until(reader, seconds);
    if (shown.picture) return shown;
    StreamReader again = open();  // A truncated file has no frame where its header says.
    return decode_until(again, seconds);
  };
  const ShownFrame last = frame_at(info.duration_seconds, std::numeric_limits<double>::max());
  const double half = (static_cast<double>(info.start_pts) * info.time_base.value() + last.end) / 2;
  return {read_alpha(*frame_at(half, half).picture), read_alpha(*last.picture)};
}

bool has_visible_pixel(const std::string& path, const VideoInfo& info, int threads) {
  StreamReader reader = open_for_alpha(path, threads);
  return scan_for_visible_pixel(path, info.frame_count, [&] {
    const AVFrame* picture = reader.next_picture();
    return picture != nullptr ? std::optional(read_alpha(*picture)) : std::nullopt;
  });
}

}  // namespace oasis::media
