#include "media/streams/copied_metadata.h"

extern "C" {
#include <libavutil/opt.h>
}

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <sstream>
#include <vector>

#include "config/words.h"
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

/// Whether a lower-case key is one that FFmpeg's MP4 or MOV muxer writes by default, or that some
/// muxer adds by itself. It may end in a language, as in "title-eng".
bool is_standard(std::string key, bool mov) {
  if (key.size() > 4 && key[key.size() - 4] == '-') key.resize(key.size() - 4);
  // The lists are those of mov_write_udta_tag and mov_write_ilst_tag in FFmpeg's movenc.c.
  const std::string of_container =
      mov ? "author make model "
          : "album_artist compilation composer description disc episode_id episode_sort "
            "gapless_playback grouping hd_video lyrics media_type network season_number show "
            "synopsis tmpo track ";
  std::istringstream names(
      of_container +
      "album artist comment copyright creation_time date genre keywords location timecode title "
      // Muxers and encoders; the second half is from FLV and ASF
      "bps duration encoder_options encoder_settings encoding* handler_name itun* number_of_* "
      "_statistics* premiere_version quicktime_version software variant_bitrate writing* "
      "aspectratio* audiodelay audiosize buffer* canseektoend datasize deviceconformance* hasaudio "
      "hascuepoints haskeyframes hasmetadata hasvideo isvbr lastkeyframe* lasttimestamp "
      "metadatacreator metadatadate vbr* videosize wm/* wmfsdk*");
  for (std::string name; names >> name;) {
    const bool is_prefix = name.ends_with('*');
    if (is_prefix ? key.starts_with(name.substr(0, name.size() - 1)) : key == name) return true;
  }
  return false;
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
  if (!is_mp4_family(*output.oformat)) return;
  const std::string source = input.iformat->name;
  if (source == "avi" || source == "mxf") return;  // These define all of their keys.
  const bool mov = std::string(output.oformat->name) == "mov";
  std::vector<std::string> own;
  bool from_phone = false;
  const AVDictionaryEntry* entry = nullptr;
  while ((entry = av_dict_get(input.metadata, "", entry, AV_DICT_IGNORE_SUFFIX)) != nullptr) {
    const std::string key = config::small_letters(entry->key);  // Matroska's are upper-case
    if (describes_coding(key)) {
      av_dict_set(&output.metadata, entry->key, nullptr, 0);
    } else if (!is_standard(key, mov) && *entry->value != '\0') {
      own.emplace_back(entry->key);
      from_phone |= key.starts_with("com.apple.") || key.starts_with("com.android.");
    }
  }
  // The muxer writes keys such as "workflow" or a phone's "com.apple.quicktime.creationdate" only
  // with a flag. It then drops cover art, and stores standard tags where fewer players find them.
  if (own.empty()) return;
  const std::span streams(output.streams, output.nb_streams);
  const bool has_cover =
      std::ranges::any_of(streams, [](const AVStream* stream) { return is_cover(*stream); });
  const AVDictionaryEntry* title = av_dict_get(input.metadata, "title", nullptr, 0);
  if (has_cover || (title != nullptr && *title->value != '\0' && !from_phone)) {
    log::warn(
        "{}: {} cannot hold these tags beside {}, so they are dropped: {}; an output named "
        ".mkv keeps them",
        path, output.oformat->name, has_cover ? "cover art" : "a title", fmt::join(own, ", "));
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
