#include "media/encode/encoder_options.h"

extern "C" {
#include <libavutil/dict.h>
#include <libavutil/opt.h>
#include <libavutil/pixdesc.h>
}

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "media/color/hdr_metadata.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// Returns how many frames x265 encodes in parallel with a pool of `threads` threads.
int x265_frame_threads(int threads) {
  return threads >= 32 ? 5 : threads >= 16 ? 4 : threads >= 8 ? 3 : threads >= 4 ? 2 : 1;
}

/// Returns OASIS's default options for the chosen encoder, under FFmpeg's option names.
EncoderOptions suitable_options(const CodecChoice& choice) {
  const std::string library = choice.encoder->name;
  EncoderOptions options;
  if (library.ends_with("_nvenc")) {
    options = {{"b", "0"}, {"rc", "vbr"}};  // constant quality, with no target bitrate
  } else if (library == "libx265") {
    // x265 would otherwise log directly to standard error, and its info SEI message would make the
    // bitstream depend on the CPU.
    options = {
        {"x265-params", fmt::format("log-level=none:info=0:frame-threads={}:pools={}{}",
                                    x265_frame_threads(choice.threads), choice.threads,
                                    encoder_metadata(choice.color, "master-display", "max-cll"))}};
  } else if (library == "libx264") {
    // Without cpu-independent, x264's macroblock tree reads stale memory at some widths, which
    // makes the output nondeterministic.
    options = {{"x264-params",
                "cpu-independent=1" + encoder_metadata(choice.color, "mastering-display", "cll")}};
  } else if (library == "libvpx-vp9") {
    options = {{"b", "0"}, {"row-mt", "1"}, {"cpu-used", "2"}};
  } else if (library == "libaom-av1") {
    options = {{"b", "0"}, {"row-mt", "1"}, {"cpu-used", "4"}};
  } else if (library == "ffv1") {
    options = {{"level", "3"}, {"slicecrc", "1"}};
  } else if (library == "exr") {
    options = {{"format", "half"}, {"compression", "zip1"}};
  }
  if (choice.crf >= 0 && library.ends_with("_nvenc")) {
    options.emplace_back("cq", std::to_string(std::max(1, choice.crf)));  // 0 means "automatic"
  } else if (choice.crf >= 0) {
    options.emplace_back("crf", std::to_string(choice.crf));
  }
  return options;
}

/// Without a maximum, NVENC caps constant quality at the bitrate of the lowest level that fits the
/// frames, about 20 Mbit/s for HEVC at 1440p. One bit per pixel is ample, up to what the codecs'
/// highest levels allow.
std::int64_t nvenc_max_bitrate(const AVCodecContext& encoder) {
  const double frame_rate = encoder.framerate.num > 0 ? av_q2d(encoder.framerate) : 60;
  const double highest_level = encoder.codec_id == AV_CODEC_ID_AV1 ? 160e6 : 240e6;
  return static_cast<std::int64_t>(
      std::clamp(frame_rate * encoder.width * encoder.height, 10e6, highest_level));
}

int set_option(AVCodecContext& encoder, const std::string& name, const std::string& value) {
  return av_opt_set(&encoder, name.c_str(), value.c_str(), AV_OPT_SEARCH_CHILDREN);
}

/// FFV1 level 3 omits the last chroma row or column of an odd side if the last slice starts at an
/// odd pixel. Unlike patched versions, FFmpeg 6.1.2 does not avoid such slices. This takes the
/// first safe grid among those that FFmpeg accepts, or else level 1, which has no slices.
void choose_ffv1_slices(AVCodecContext& encoder) {
  const AVPixFmtDescriptor& format = *av_pix_fmt_desc_get(encoder.pix_fmt);
  const int width = encoder.width, height = encoder.height;
  const bool odd_width = format.log2_chroma_w > 0 && width % 2 == 1;
  const bool odd_height = format.log2_chroma_h > 0 && height % 2 == 1;
  if (!odd_width && !odd_height) return;
  const int most_pixels = (1 << 27) / (3 * (format.comp[0].depth + 1));  // FFmpeg's limit per slice
  // Beyond nine rows, the number of slices no longer identifies the grid.
  for (int rows = 2; rows <= std::min(9, (height + 1) / 2); ++rows) {
    for (int columns = rows; columns < 2 * rows && columns <= (width + 1) / 2; ++columns) {
      const int last_width = (width - 1) / columns + 1, last_height = (height - 1) / rows + 1;
      if ((odd_width && last_width % 2 == 0) || (odd_height && last_height % 2 == 0)) continue;
      if (last_width > most_pixels / last_height) continue;
      encoder.slices = rows * columns;
      return;
    }
  }
  encoder.level = 1;
  set_option(encoder, "slicecrc", "0");
}

}  // namespace

EncoderOptions parse_encoder_options(const std::string& text, const AVCodec& encoder) {
  AVDictionary* parsed = nullptr;
  const int error = av_dict_parse_string(&parsed, text.c_str(), "=", ":", 0);
  EncoderOptions options;
  const AVDictionaryEntry* entry = nullptr;
  while ((entry = av_dict_get(parsed, "", entry, AV_DICT_IGNORE_SUFFIX)) != nullptr) {
    options.emplace_back(entry->key, entry->value);
  }
  av_dict_free(&parsed);
  if (error < 0) {
    throw Error(ExitCode::usage, fmt::format("encoder options \"{}\" are not of the form "
                                             "name=value:name=value",
                                             text));
  }
  const CodecHandle trial(avcodec_alloc_context3(&encoder));
  for (const auto& [name, value] : options) {
    const int refused = set_option(*trial, name, value);
    if (refused >= 0) continue;
    throw Error(ExitCode::usage,
                refused == AVERROR_OPTION_NOT_FOUND
                    ? fmt::format("the encoder {0} has no option \"{1}\"; ffmpeg -h encoder={0} "
                                  "lists them",
                                  encoder.name, name)
                    : fmt::format("the encoder {0} does not accept \"{2}\" for {1}; ffmpeg -h "
                                  "encoder={0} lists the valid values",
                                  encoder.name, name, value));
  }
  return options;
}

void set_encoder_options(AVCodecContext& encoder, const CodecChoice& choice) {
  if (std::string(choice.encoder->name).ends_with("_nvenc")) {
    encoder.rc_max_rate = nvenc_max_bitrate(encoder);
  }
  encoder.thread_count = choice.threads;
  const EncoderOptions suitable = suitable_options(choice);
  for (const auto& [name, value] : suitable) set_option(encoder, name, value);
  for (const auto& [name, value] : choice.options) {
    // The user's x264-params or x265-params are appended to the defaults instead of replacing them.
    const bool adds =
        !suitable.empty() && name == suitable.front().first && name.ends_with("-params");
    set_option(encoder, name, adds ? suitable.front().second + ":" + value : value);
  }
  if (encoder.codec_id == AV_CODEC_ID_FFV1 && encoder.level == 3 &&
      std::ranges::count(choice.options, "slices", &EncoderOptions::value_type::first) == 0) {
    choose_ffv1_slices(encoder);
  }
}

}  // namespace oasis::media
