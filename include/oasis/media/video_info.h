#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "oasis/media/rational.h"

namespace oasis::media {

/// How samples are stored, apart from their depth.
enum class PixelLayout { rgb, gray, yuv420, yuv422, yuv444 };

/// The screen on which HDR was graded (SMPTE ST 2086), in the whole numbers that HEVC states.
struct MasteringDisplay {
  std::array<int, 8> chromaticities{};  ///< x, y of red, green, blue and white, in 0.00002
  int min_luminance = 0;                ///< in 0.0001 cd/m2
  int max_luminance = 0;                ///< in 0.0001 cd/m2

  friend bool operator==(const MasteringDisplay&, const MasteringDisplay&) = default;
};

/// How bright an HDR video becomes (CTA-861.3), in cd/m2.
struct LightLevel {
  int brightest_pixel = 0;  ///< MaxCLL
  int brightest_frame = 0;  ///< MaxFALL: the highest mean of a frame

  friend bool operator==(const LightLevel&, const LightLevel&) = default;
};

/// Colour description. The three numbers are the code points of ITU-T H.273 (the same as in H.264,
/// HEVC, MP4 and Matroska); 2 means unspecified.
struct ColorInfo {
  int matrix = 1;     ///< 0 RGB, 1 BT.709, 5 and 6 BT.601, 9 BT.2020; never 2: guessed when unset
  int primaries = 2;  ///< 1 BT.709, 5 and 6 BT.601, 9 BT.2020
  int transfer = 2;   ///< 1 BT.709, 13 sRGB, 16 PQ, 18 HLG
  bool full_range = false;
  bool guessed = false;  ///< matrix or range was not in the file and was guessed from the size
  std::optional<MasteringDisplay> mastering = {};  ///< of HDR that states it
  std::optional<LightLevel> light_level = {};      ///< of HDR that states it
  /// "Dolby Vision" or "HDR10+": HDR with data for each scene, which writers leave out.
  std::string scene_data = {};

  bool is_hdr() const { return transfer == 16 || transfer == 18; }

  friend bool operator==(const ColorInfo&, const ColorInfo&) = default;
};

/// What is known of a source when it is opened.
struct VideoInfo {
  int width = 0;   ///< as the caller sees frames: upright, after rotation
  int height = 0;  ///< as the caller sees frames
  int bit_depth = 8;
  PixelLayout layout = PixelLayout::yuv420;
  int chroma_location = 0;  ///< as stored: 0 unspecified, 1 left, 2 centre, 3 top left, 4 top
  ColorInfo color;
  Rational time_base{1, 25};     ///< unit of `Frame::pts`
  Rational frame_rate{25, 1};    ///< average
  Rational sample_aspect{1, 1};  ///< upright: swapped when the picture was turned by 90 degrees
  std::int64_t frame_count = 0;  ///< an estimate from headers; 0 when unknown
  std::int64_t start_pts = 0;    ///< time of the first frame
  double duration_seconds = 0;   ///< an estimate from headers; 0 when unknown
  int rotation = 0;              ///< clockwise turn already applied: 0, 90, 180, 270
  bool has_alpha = false;        ///< the source has an alpha channel, which may be opaque
  bool interlaced = false;
  bool variable_frame_rate = false;  ///< from headers
  bool image_folder = false;
  int stream_index = 0;      ///< of the decoded stream in the source file
  std::string codec_name;    ///< of the source, as FFmpeg names it
  std::string pixel_format;  ///< of the source, as FFmpeg names it
  std::string filters = {};  ///< of FFmpeg, that pictures went through
  /// Of a variable frame rate: the constant one that has a place for every frame; 0: unknown.
  Rational nominal_frame_rate = {};
  bool unused_alpha = false;  ///< the alpha channel was found to be zero, and is ignored
};

}  // namespace oasis::media
