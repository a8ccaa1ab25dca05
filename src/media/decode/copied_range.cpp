#include "media/decode/copied_range.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <system_error>

#include "media/decode/skip_frames.h"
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
  const InputHandle file = open_input(input.string());
  const bool needs_end = ends_by_count(range) && has_more_than_video(*file);
  survey_file(input.string(), *file,
              {.first_frame = needs_end ? range.end_frame : range.first_frame,
               .first_second = range.first_second});
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;  // The video reader reports that one.
}

std::optional<PtsRange> copied_range(const std::filesystem::path& input, const FrameRange& range,
                                     const RangedReader& frames,
                                     const std::function<std::unique_ptr<VideoReader>()>& reopen) {
  std::optional<PtsRange> span = frames.pts_range();
  std::error_code error;
  if (!span || !ends_by_count(range) || is_pipe(input) || is_directory(input, error)) return span;
  PacketReader packets(input.string());
  if (!has_more_than_video(packets.file())) return span;
  const auto reader = reopen();
  const auto* stream = dynamic_cast<const StreamReader*>(reader.get());
  const FrameRange rest{.first_frame = range.end_frame};
  // Where the reader can seek, decoding a few frames is cheaper than reading all packets again.
  if (stream != nullptr && !stream->is_filtered() && range.first_second == 0 &&
      !survey_start(input.string(), packets.file(), rest)->entries.before(rest, reader->info())) {
    const auto end = find_end_of_frames(packets, span->begin, range.end_frame - range.first_frame);
    if (end) return PtsRange{span->begin, *end};
  }
  Frame frame = skip_frames(*reader, range.end_frame);
  const std::int64_t last_end = frame.pts + frame.duration;
  span->end = std::max(reader->skip(frame) ? frame.pts : last_end, span->begin + 1);
  return span;
}

}  // namespace oasis::media
