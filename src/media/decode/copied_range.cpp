#include "media/decode/copied_range.h"

#include <cmath>
#include <cstdint>
#include <system_error>
#include <utility>

#include "media/decode/stream_reader.h"
#include "media/decode/survey.h"
#include "media/stream_address.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

bool ends_by_count(const FrameRange& range) {
  return range.end_frame != FrameRange{}.end_frame && !std::isfinite(range.end_second);
}

bool has_more_than_video(const AVFormatContext& file) {
  return file.nb_streams > 1 || file.nb_chapters > 0 || streams_may_change(file);
}

}  // namespace

void survey_excerpt(const std::filesystem::path& input, const ReaderOptions& reading,
                    const FrameRange& range) try {
  std::error_code error;
  if (range == FrameRange{} || !reading.filter.empty() || input == "-") return;
  if (!is_regular_file(input, error)) return;
  survey_file(input.string(), *open_input(input.string()),
              {.first_frame = range.first_frame, .first_second = range.first_second});
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;  // The video reader reports that one.
}

std::optional<PtsRange> copied_range(const std::filesystem::path& input, const FrameRange& range,
                                     const RangedReader& frames) {
  std::optional<PtsRange> span = frames.pts_range();
  std::error_code error;
  if (!span || !ends_by_count(range) || is_pipe(input) || is_directory(input, error)) return span;
  if (has_more_than_video(*open_input(input.string()))) span->end = kUntilLastFrame;
  return span;
}

NativeSource hold_last_frame(NativeSource frames, VideoReader& reader, std::int64_t count) {
  auto* const stream = dynamic_cast<StreamReader*>(&reader);
  return [frames = std::move(frames), stream, count](NativeFrame& native) mutable {
    if (!frames(native)) return false;
    if (--count != 0 || stream == nullptr) return true;
    if (const auto next = stream->end_of_last_read()) {
      native.frame.duration = *next - native.frame.pts;
    }
    return true;
  };
}

}  // namespace oasis::media
