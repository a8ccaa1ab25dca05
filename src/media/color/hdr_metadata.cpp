#include "media/color/hdr_metadata.h"

extern "C" {
#include <libavutil/dovi_meta.h>
#include <libavutil/mastering_display_metadata.h>
}

#include <fmt/format.h>

#include <cmath>
#include <new>

#include "media/av_versions.h"
#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

constexpr int kChromaticityUnits = 50000;
constexpr int kLuminanceUnits = 10000;

int in_units(AVRational value, int units) {
  return value.den == 0 ? 0 : static_cast<int>(std::lround(av_q2d(value) * units));
}

template <typename T>
const T* data_of(const AVFrame& frame, AVFrameSideDataType kind) {
  const AVFrameSideData* data = av_frame_get_side_data(&frame, kind);
  return data != nullptr ? reinterpret_cast<const T*>(data->data) : nullptr;
}

template <typename T>
T& new_data(AVStream& stream, AVPacketSideDataType kind) {
  std::uint8_t* data = add_side_data(stream, kind, sizeof(T));
  if (data == nullptr) throw std::bad_alloc();
  return *new (data) T{};
}

}  // namespace

void read_hdr_metadata(const AVFrame& frame, ColorInfo& color) {
  const auto* screen =
      data_of<AVMasteringDisplayMetadata>(frame, AV_FRAME_DATA_MASTERING_DISPLAY_METADATA);
  if (screen != nullptr && screen->has_primaries != 0 && screen->has_luminance != 0) {
    MasteringDisplay& mastering = color.mastering.emplace();
    for (std::size_t i = 0; i < 8; ++i) {
      const AVRational* position = i < 6 ? screen->display_primaries[i / 2] : screen->white_point;
      mastering.chromaticities[i] = in_units(position[i % 2], kChromaticityUnits);
    }
    mastering.min_luminance = in_units(screen->min_luminance, kLuminanceUnits);
    mastering.max_luminance = in_units(screen->max_luminance, kLuminanceUnits);
  }
  const auto* light = data_of<AVContentLightMetadata>(frame, AV_FRAME_DATA_CONTENT_LIGHT_LEVEL);
  if (light != nullptr) {
    color.light_level = {static_cast<int>(light->MaxCLL), static_cast<int>(light->MaxFALL)};
  }
  if (av_frame_get_side_data(&frame, AV_FRAME_DATA_DOVI_RPU_BUFFER) != nullptr ||
      av_frame_get_side_data(&frame, AV_FRAME_DATA_DOVI_METADATA) != nullptr) {
    color.scene_data = "Dolby Vision";
  } else if (av_frame_get_side_data(&frame, AV_FRAME_DATA_DYNAMIC_HDR_PLUS) != nullptr) {
    color.scene_data = "HDR10+";
  }
}

bool has_dolby_colors(const AVFrame& frame) {
  constexpr int ipt = 2;  // the value of `signal_color_space` for IPT
  const auto* data = data_of<AVDOVIMetadata>(frame, AV_FRAME_DATA_DOVI_METADATA);
  return data != nullptr && av_dovi_get_color(data)->signal_color_space == ipt;
}

void write_hdr_metadata(const ColorInfo& color, AVStream& stream) {
  if (color.mastering) {
    auto& screen =
        new_data<AVMasteringDisplayMetadata>(stream, AV_PKT_DATA_MASTERING_DISPLAY_METADATA);
    for (std::size_t i = 0; i < 8; ++i) {
      AVRational* position = i < 6 ? screen.display_primaries[i / 2] : screen.white_point;
      position[i % 2] = {color.mastering->chromaticities[i], kChromaticityUnits};
    }
    screen.min_luminance = {color.mastering->min_luminance, kLuminanceUnits};
    screen.max_luminance = {color.mastering->max_luminance, kLuminanceUnits};
    screen.has_primaries = screen.has_luminance = 1;
  }
  if (color.light_level) {
    auto& light = new_data<AVContentLightMetadata>(stream, AV_PKT_DATA_CONTENT_LIGHT_LEVEL);
    light.MaxCLL = static_cast<unsigned>(color.light_level->brightest_pixel);
    light.MaxFALL = static_cast<unsigned>(color.light_level->brightest_frame);
  }
}

void write_hdr_metadata(const ColorInfo& color, PngChunks& chunks) {
  if (!color.is_hdr()) return;
  constexpr int rgb = 0, full_range = 1;
  std::string& kind = chunks.emplace_back("cICP", "").second;
  for (const int code : {color.primaries, color.transfer, rgb, full_range}) {
    kind += static_cast<char>(code);
  }
  if (color.mastering) {
    std::string& screen = chunks.emplace_back("mDCV", "").second;
    for (const int position : color.mastering->chromaticities) screen += big_endian(position, 2);
    screen += big_endian(color.mastering->max_luminance, 4);
    screen += big_endian(color.mastering->min_luminance, 4);
  }
  if (color.light_level) {
    std::string& levels = chunks.emplace_back("cLLI", "").second;
    for (const std::int64_t level :
         {color.light_level->brightest_pixel, color.light_level->brightest_frame}) {
      levels += big_endian(level * kLuminanceUnits, 4);
    }
  }
}

std::string encoder_metadata(const ColorInfo& color, const char* screen, const char* light) {
  std::string options;
  if (color.mastering) {
    const auto& at = color.mastering->chromaticities;
    options += fmt::format(":{}=G({},{})B({},{})R({},{})WP({},{})L({},{})", screen, at[2], at[3],
                           at[4], at[5], at[0], at[1], at[6], at[7], color.mastering->max_luminance,
                           color.mastering->min_luminance);
  }
  if (color.light_level) {
    options += fmt::format(":{}={},{}", light, color.light_level->brightest_pixel,
                           color.light_level->brightest_frame);
  }
  return options;
}

}  // namespace oasis::media
