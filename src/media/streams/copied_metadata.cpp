#include "media/streams/copied_metadata.h"

extern "C" {
#include <libavutil/opt.h>
}

#include <algorithm>
#include <iterator>
#include <span>

#include "media/streams/container_fit.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

/// Whether a tag describes how the source was encoded rather than its contents.
bool describes_coding(const std::string& key) {
  static const char* const known[] = {"major_brand", "minor_version",   "compatible_brands",
                                      "encoder",     "DURATION",        "NUMBER_OF_FRAMES",
                                      "BPS",         "NUMBER_OF_BYTES", "alpha_mode",
                                      "rotate",      "vendor_id"};
  return key.rfind("_STATISTICS", 0) == 0 ||
         std::any_of(std::begin(known), std::end(known), [&](const char* name) {
           return key == name || key.rfind(std::string(name) + "-", 0) == 0;
         });
}

}  // namespace

void copy_tags(const AVDictionary* source, AVDictionary** target) {
  const AVDictionaryEntry* entry = nullptr;
  while ((entry = av_dict_get(source, "", entry, AV_DICT_IGNORE_SUFFIX)) != nullptr) {
    if (!describes_coding(entry->key)) av_dict_set(target, entry->key, entry->value, 0);
  }
}

void copy_file_tags(const AVFormatContext& input, const std::string& path,
                    AVFormatContext& output) {
  copy_tags(input.metadata, &output.metadata);
  // Phones store location and date under keys like com.apple.quicktime.creationdate. The MP4 muxer
  // writes such keys only with a flag, which makes it drop cover art.
  if (!is_mp4_family(*output.oformat) ||
      av_dict_get(output.metadata, "com.", nullptr, AV_DICT_IGNORE_SUFFIX) == nullptr) {
    return;
  }
  const std::span streams(output.streams, output.nb_streams);
  if (std::ranges::any_of(streams, [](const AVStream* stream) { return is_cover(*stream); })) {
    log::warn(
        "{}: metadata such as com.apple.quicktime.creationdate is dropped, since {} cannot hold it "
        "together with cover art; .mkv can",
        path, output.oformat->name);
    return;
  }
  av_opt_set(output.priv_data, "movflags", "+use_metadata_tags", 0);
}

void copy_chapters(const AVFormatContext& input, std::int64_t start,
                   const std::optional<PtsRange>& range, AVRational range_base,
                   AVFormatContext& output) {
  const unsigned count = input.nb_chapters;
  if (count == 0) return;
  output.chapters = static_cast<AVChapter**>(av_calloc(count, sizeof(AVChapter*)));
  for (unsigned i = 0; i < count; ++i) {
    const AVChapter& source = *input.chapters[i];
    const std::int64_t zero = av_rescale_q(start, {1, AV_TIME_BASE}, source.time_base);
    if (source.end < zero) continue;
    std::int64_t begin = std::max<std::int64_t>(0, source.start - zero), end = source.end - zero;
    if (range) {
      const std::int64_t from = av_rescale_q(range->begin, range_base, source.time_base);
      const std::int64_t to = av_rescale_q(range->end, range_base, source.time_base);
      begin = std::max(begin, from) - from;
      end = std::min(end, to) - from;
      if (end <= begin) continue;
    }
    auto* chapter = static_cast<AVChapter*>(av_mallocz(sizeof(AVChapter)));
    chapter->id = source.id;
    chapter->time_base = source.time_base;
    chapter->start = begin;
    chapter->end = end;
    av_dict_copy(&chapter->metadata, source.metadata, 0);
    output.chapters[output.nb_chapters++] = chapter;
  }
}

}  // namespace oasis::media
