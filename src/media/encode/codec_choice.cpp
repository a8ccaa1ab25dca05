#include "media/encode/codec_choice.h"

extern "C" {
#include <libavutil/opt.h>
#include <libavutil/pixdesc.h>
}

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>

#include "media/av_versions.h"
#include "media/encode/encoder_options.h"
#include "media/encode/output_codec.h"
#include "media/encode/size_limits.h"
#include "media/file_kind.h"
#include "media/streams/container_fit.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

struct KnownCodec {
  const char* name;
  const char* encoder;
  int default_crf;
  int largest_crf;
};

constexpr int kHdrDepth = 10;  // fewer bits show steps

constexpr KnownCodec kCodecs[] = {
    {"h264", "libx264", 16, 51},
    {"hevc", "libx265", 18, 51},
    {"hevc10", "libx265", 18, 51},
    {"av1", "libaom-av1", 24, 63},  // SVT-AV1 never returns when it is closed before a frame came
    {"vp9", "libvpx-vp9", 24, 63},
    {"prores", "prores_ks", -1, -1},
    {"ffv1", "ffv1", -1, -1},
    {"png", "png", -1, -1},
    {"png16", "png", -1, -1},
    {"h264_nvenc", "h264_nvenc", 19, 51},
    {"hevc_nvenc", "hevc_nvenc", 21, 51},
    {"av1_nvenc", "av1_nvenc", 26, 51},
};

const KnownCodec& known_codec(const std::string& name) {
  for (const KnownCodec& codec : kCodecs) {
    if (name == codec.name) return codec;
  }
  if (name == "jpeg") throw Error(ExitCode::usage, "codec jpeg is for photos; omit it for videos");
  throw Error(
      ExitCode::usage,
      fmt::format(
          "unknown codec '{}'; choose h264, hevc, hevc10, av1, vp9, prores, ffv1, png, png16, on "
          "an NVIDIA GPU h264_nvenc, hevc_nvenc or av1_nvenc, or for a folder of frames exr",
          name));
}

/// The format of FFmpeg's `<family><bits>` naming: yuv420p, yuv420p10, gray12, ...
AVPixelFormat numbered_format(const std::string& family, int bits) {
  const std::string name = bits == 8 ? family : fmt::format("{}{}le", family, bits);
  return av_get_pix_fmt(name.c_str());
}

/// Lossless: the source's layout and depth, rounded up to what FFV1 knows.
AVPixelFormat ffv1_format(const VideoInfo& input) {
  const int bits = input.bit_depth <= 8    ? 8
                   : input.bit_depth <= 10 ? 10
                   : input.bit_depth <= 12 ? 12
                                           : 16;
  if (input.layout == PixelLayout::rgb && bits == 8) return AV_PIX_FMT_BGR0;
  // In the order of `PixelLayout`.
  constexpr const char* families[] = {"gbrp", "gray", "yuv420p", "yuv422p", "yuv444p"};
  return numbered_format(families[static_cast<int>(input.layout)], bits);
}

AVPixelFormat format_for(const std::string& codec, const VideoInfo& input, int width, int height) {
  if (codec == "png16") return AV_PIX_FMT_RGB48BE;
  if (codec == "prores") {
    const bool full = input.layout == PixelLayout::rgb || input.layout == PixelLayout::yuv444;
    return full ? AV_PIX_FMT_YUV444P10LE : AV_PIX_FMT_YUV422P10LE;
  }
  if (codec == "png") return input.bit_depth > 8 ? AV_PIX_FMT_RGB48BE : AV_PIX_FMT_RGB24;
  if (codec == "ffv1") return ffv1_format(input);
  // H.264 and HEVC cannot state an odd size with halved chroma.
  const bool free_size = codec == "vp9" || codec == "av1";
  const bool odd = !free_size && (width % 2 != 0 || height % 2 != 0);
  const bool follows_source = free_size || codec == "hevc_nvenc" || codec == "av1_nvenc";
  const bool deep =
      codec == "hevc10" || (follows_source && input.bit_depth > 8) || input.color.is_hdr();
  if (deep && codec.ends_with("_nvenc")) return AV_PIX_FMT_P010LE;
  return numbered_format(odd ? "yuv444p" : "yuv420p", deep ? 10 : 8);
}

/// Tags of the output: those of the source; an RGB source coded as Y'CbCr becomes BT.709, limited,
/// or BT.2020 if it is HDR.
ColorInfo output_color(const VideoInfo& input, bool rgb) {
  ColorInfo color = input.color;
  const bool from_rgb = input.color.matrix == 0;
  if (rgb) {
    color.matrix = 0;
    color.full_range = true;
  } else if (from_rgb) {
    color.matrix = color.is_hdr() ? 9 : 1;
    color.full_range = false;
  }
  if (from_rgb || rgb) {
    if (color.primaries == 2) color.primaries = 1;
    if (color.transfer == 2) color.transfer = 13;
  }
  return color;
}

/// An encoder, by default a small one; null if it does not open here.
CodecHandle open_trial(const CodecChoice& choice, int width = 256, int height = 256) {
  CodecHandle encoder(avcodec_alloc_context3(choice.encoder));
  encoder->width = width;
  encoder->height = height;
  encoder->pix_fmt = choice.pixel_format;
  encoder->time_base = {1, 25};
  encoder->flags |= AV_CODEC_FLAG_GLOBAL_HEADER;
  set_encoder_options(*encoder, choice);
  if (avcodec_open2(encoder.get(), choice.encoder, nullptr) < 0) encoder.reset();
  return encoder;
}

/// Muxers look at the header that an encoder makes, so a small one is opened. One that does not
/// open here says why when it is needed, unless the user's options are the reason.
bool fits(const CodecChoice& choice, const AVOutputFormat& container) {
  route_av_log();
  take_av_message();
  const CodecHandle encoder = open_trial(choice);
  if (!encoder) {
    const std::string reason = take_av_message().value_or("no reason given");
    CodecChoice plain = choice;
    plain.options.clear();
    if (choice.options.empty() || !open_trial(plain)) return true;
    throw Error(ExitCode::usage,
                fmt::format("the encoder {} cannot be opened with these options: {}",
                            choice.encoder->name, reason));
  }
  return muxer_takes(container, [&](AVFormatContext& output) {
    AVStream& stream = *avformat_new_stream(&output, nullptr);
    avcodec_parameters_from_context(stream.codecpar, encoder.get());
    stream.time_base = encoder->time_base;
  });
}

/// The extensions of the containers that hold a codec, the most suitable first.
std::string suitable_extensions(const CodecChoice& choice) {
  std::vector<std::string> extensions = {".mkv", ".mp4", ".mov", ".webm"};
  if (choice.name == "prores") std::swap(extensions[0], extensions[2]);  // Editors expect MOV.
  std::erase_if(extensions, [&](const std::string& extension) {
    return !fits(choice, *container_for("any" + extension));
  });
  return fmt::format("{}", fmt::join(extensions, " or "));
}

/// The largest `--crf`; -1: the codec has none. That of NVENC depends on codec and FFmpeg version.
int largest_crf(const KnownCodec& known, const AVCodec& encoder) {
  if (!std::string_view(known.name).ends_with("_nvenc")) return known.largest_crf;
  const AVClass* options = encoder.priv_class;
  const AVOption* quality =
      av_opt_find(static_cast<void*>(&options), "cq", nullptr, 0, AV_OPT_SEARCH_FAKE_OBJ);
  return quality != nullptr ? static_cast<int>(quality->max) : known.largest_crf;
}

CodecChoice set_up_codec(const std::string& name, const WriterOptions& options,
                         const VideoInfo& input, int width, int height,
                         const AVOutputFormat& container) {
  const int crf = options.crf;
  CodecChoice choice;
  choice.name = name;
  choice.threads = std::max(1, options.threads);
  const KnownCodec& known = known_codec(choice.name);
  choice.encoder = avcodec_find_encoder_by_name(known.encoder);
  if (choice.encoder == nullptr) {
    throw Error(ExitCode::usage,
                fmt::format("codec {} is not available: this FFmpeg was built without {}",
                            choice.name, known.encoder));
  }
  choice.options = parse_encoder_options(options.encoder_options, *choice.encoder);
  choice.pixel_format = format_for(choice.name, input, width, height);
  if (input.color.is_hdr() &&
      (choice.name == "h264_nvenc" || !takes_format(*choice.encoder, choice.pixel_format))) {
    throw Error(ExitCode::usage,
                fmt::format("codec {} is 8-bit here, but HDR needs 10 bits: choose another one, "
                            "such as hevc, or convert to SDR with --sdr",
                            choice.name));
  }
  const int largest = largest_crf(known, *choice.encoder);
  if (crf > largest && largest >= 0) {
    throw Error(ExitCode::usage,
                fmt::format("crf {} is too large for {}: 0 to {}", crf, choice.name, largest));
  }
  const bool has_rate =
      std::any_of(choice.options.begin(), choice.options.end(),
                  [](const auto& option) { return option.first == "b" || option.first == "qp"; });
  choice.crf = largest < 0 ? -1 : crf >= 0 ? crf : has_rate ? -1 : known.default_crf;
  const bool rgb =
      choice.name.starts_with("png") || (choice.name == "ffv1" && input.layout == PixelLayout::rgb);
  choice.color = output_color(input, rgb);
  if (!fits(choice, container)) {
    throw Error(ExitCode::usage, fmt::format("codec {} is not supported in {}; use {}", choice.name,
                                             container.long_name, suitable_extensions(choice)));
  }
  const bool keeps_layout = choice.name == "ffv1" && input.chroma_location != 0;
  choice.chroma_location = keeps_layout ? input.chroma_location : AVCHROMA_LOC_LEFT;
  return choice;
}

bool is_webm(const AVOutputFormat& container) { return std::string_view(container.name) == "webm"; }

/// Whether 8-bit video is too large for hardware H.264 decoders, and not too narrow for x265.
bool calls_for_hevc(int width, int height) {
  constexpr int shortest_side = 16;
  return std::max(width, height) > kLargestH264Side && std::min(width, height) >= shortest_side;
}

/// The first of two codecs that is available and accepts the options.
CodecChoice set_up_either(const std::string& first, const std::string& second,
                          const WriterOptions& options, const VideoInfo& input, int width,
                          int height, const AVOutputFormat& container) {
  std::string reason;
  try {
    return set_up_codec(first, options, input, width, height, container);
  } catch (const Error& error) {
    reason = error.what();
  }
  try {
    return set_up_codec(second, options, input, width, height, container);
  } catch (const Error& error) {
    if (reason == error.what()) throw;
    throw Error(error.code(),
                fmt::format("{} (and with --codec {}: {})", reason, second, error.what()));
  }
}

}  // namespace

const AVOutputFormat* container_for(const std::string& path) {
  const std::string extension = extension_of(path);
  const char* name = extension == ".mp4" || extension == ".m4v" ? "mp4"
                     : extension == ".mkv"                      ? "matroska"
                     : extension == ".mov"                      ? "mov"
                     : extension == ".webm"                     ? "webm"
                                                                : nullptr;
  if (name == nullptr) {
    throw Error(ExitCode::usage,
                fmt::format("{}: the output's name must end in .mp4, .mkv, .mov, .webm or "
                            ".y4m, or be a folder for PNG images",
                            path));
  }
  return av_guess_format(name, nullptr, nullptr);
}

CodecChoice choose_codec(const WriterOptions& options, const VideoInfo& source, int width,
                         int height, const AVOutputFormat& container) {
  VideoInfo input = source;
  if (input.color.is_hdr()) input.bit_depth = std::max(kHdrDepth, input.bit_depth);
  const std::string name = !options.codec.empty() ? options.codec
                           : is_webm(container)   ? "vp9"
                           : input.bit_depth > 8  ? "hevc10"
                                                  : "h264";
  if (options.codec.empty() && name == "h264" && calls_for_hevc(width, height)) {
    // Options that only x264 knows, such as tune=film, ask for H.264.
    return set_up_either("hevc", name, options, input, width, height, container);
  }
  return set_up_codec(name, options, input, width, height, container);
}

CodecChoice choose_y4m(const WriterOptions& options, const VideoInfo& source) {
  CodecChoice choice;
  choice.name = "y4m";
  const char* unfit = !options.codec.empty() && options.codec != choice.name ? "--codec"
                      : options.crf >= 0                                     ? "--crf"
                      : !options.encoder_options.empty()                     ? "--encoder-options"
                                                                             : nullptr;
  if (unfit != nullptr) {
    throw Error(ExitCode::usage,
                fmt::format("{}: a pipe or .y4m file gets uncompressed Y4M; omit the option, or "
                            "write a .mkv or .mp4 file",
                            unfit));
  }
  VideoInfo input = source;
  if (input.color.is_hdr()) input.bit_depth = std::max(kHdrDepth, input.bit_depth);
  if (input.layout == PixelLayout::rgb) input.layout = PixelLayout::yuv444;
  choice.pixel_format = ffv1_format(input);
  choice.color = output_color(input, /*rgb=*/false);
  choice.chroma_location = input.chroma_location != 0 ? input.chroma_location : AVCHROMA_LOC_LEFT;
  return choice;
}

bool has_crf(const std::string& codec) {
  return codec == "jpeg" || std::ranges::any_of(kCodecs, [&](const KnownCodec& known) {
           return codec == known.name && known.largest_crf >= 0;
         });
}

bool encoder_opens(const CodecChoice& choice, int width, int height) {
  return open_trial(choice, width, height) != nullptr;
}

FrameHandle picture_template(const CodecChoice& choice, int width, int height) {
  FrameHandle picture = new_frame();
  picture->format = choice.pixel_format;
  picture->width = width;
  picture->height = height;
  picture->color_range = choice.color.full_range ? AVCOL_RANGE_JPEG : AVCOL_RANGE_MPEG;
  picture->colorspace = static_cast<AVColorSpace>(choice.color.matrix);
  picture->color_primaries = static_cast<AVColorPrimaries>(choice.color.primaries);
  picture->color_trc = static_cast<AVColorTransferCharacteristic>(choice.color.transfer);
  picture->chroma_location = static_cast<AVChromaLocation>(choice.chroma_location);
  return picture;
}

void check_codec(const WriterOptions& options, const AVOutputFormat& container) {
  constexpr int side = 64;
  if (options.codec.empty() && !is_webm(container) && !options.encoder_options.empty()) {
    set_up_either("h264", "hevc", options, {}, side, side, container);
  } else {
    choose_codec(options, {}, side, side, container);
  }
}

}  // namespace oasis::media
