#pragma once

#include <fmt/format.h>

#include <array>
#include <cmath>
#include <complex>
#include <cstddef>
#include <fstream>
#include <numbers>
#include <string>
#include <vector>

#include "../media_fixture.h"
#include "support/forked.h"

namespace oasis::media {

/// Generates videos of a moving wave from sections with different field structures. The wave's
/// phase gives the time at which each row was captured, so one measurement detects combing, a wrong
/// field order and lost synchronisation.
class WaveVideoTest : public MediaTest {
 protected:
  enum Structure { progressive, soft_pulldown, hard_pulldown, top_first, bottom_first };

  struct Section {
    Structure structure;
    /// Counted at the video's frame rate. With pulldown, this must be a multiple of 5.
    int frames;
    /// 1 or 0: flagged as interlaced, top or bottom field first; -1: as the structure suggests.
    int flag = -1;
  };

  struct Shown {
    double time;   ///< seconds from the first frame
    double end;    ///< the time at which the frame ends
    double error;  ///< seconds between the frame's timestamp and its capture time
    double comb;   ///< seconds between the capture times of its two fields
  };

  /// The extension of `name` selects the container. `codec` is mpeg2video or libx264.
  std::string make_video(const std::string& name, const std::vector<Section>& sections,
                         const std::string& muxing = "", Rational rate = {30000, 1001},
                         const std::string& codec = "mpeg2video") {
    std::string stream;
    int frames = 0;
    for (const Section& section : sections) {
      stream += encode(section, frames / rate.value(), rate, codec);
      frames += section.frames;
    }
    std::ofstream(at("stream"), std::ios::binary) << stream;
    const char* input = codec == "libx264" ? "-f h264" : "-f mpegvideo";
    return make(name,
                fmt::format("-fflags +genpts {} -i {} -f lavfi -i sine=r=48000:d={} -c:v copy "
                            "-c:a ac3 {}",
                            input, at("stream"), frames / rate.value(), muxing));
  }

  static std::vector<Shown> watch(const std::string& path, const ReaderOptions& options) {
    const auto reader = VideoReader::open(path, options);
    const double tick = reader->info().time_base.value();
    std::vector<Shown> shown;
    for (Frame frame; reader->next(frame);) {
      const double time = static_cast<double>(frame.pts - reader->info().start_pts) * tick;
      const double even = moment(frame, 0), odd = moment(frame, 1);
      shown.push_back({time, time + static_cast<double>(frame.duration) * tick,
                       std::abs(std::remainder(even - time, kPeriod)),
                       std::abs(std::remainder(even - odd, kPeriod))});
    }
    return shown;
  }

  static ReaderOptions automatically() {
    ReaderOptions options;
    options.quiet = true;
    options.deinterlace = Deinterlace::automatic;
    return options;
  }

  /// Expects a duration of `seconds`, no combing, and no frame whose content is more than `error`
  /// seconds from its timestamp.
  static void expect_clean(const std::vector<Shown>& shown, double seconds, double error) {
    ASSERT_FALSE(shown.empty());
    EXPECT_NEAR(shown.back().end, seconds, 0.04);
    for (const Shown& frame : shown) {
      ASSERT_LT(frame.comb, 0.008) << "at " << frame.time;
      ASSERT_LT(frame.error, error) << "at " << frame.time;
    }
  }

 private:
  static constexpr double kPeriod = 0.5;  // seconds
  static constexpr int kWavelength = 48;  // pixels

  /// Returns the capture time of the even or odd rows, in seconds modulo the wave's period.
  static double moment(const Frame& frame, int parity) {
    constexpr double kTurn = 2 * std::numbers::pi;
    std::array<double, kWavelength> period{};  // the sum of all periods of the wave
    double* const sums = period.data();
    for (int y = 8 + parity; y < frame.height - 8; y += 2) {
      const float* row = frame.plane(1) + static_cast<std::ptrdiff_t>(y) * frame.width;
      for (int x = 0; x < frame.width; ++x) sums[x % kWavelength] += row[x] - 0.5;
    }
    std::complex<double> sum;
    for (int x = 0; x < kWavelength; ++x) sum += std::polar(1.0, kTurn * x / kWavelength) * sums[x];
    return std::arg(sum) / kTurn * kPeriod;
  }

  std::string encode(const Section& section, double start, Rational rate,
                     const std::string& codec) {
    const Structure structure = section.structure;
    const bool film = structure == soft_pulldown || structure == hard_pulldown;
    const bool fields = structure == top_first || structure == bottom_first;
    const int moments = film ? section.frames * 4 / 5 : section.frames * (fields ? 2 : 1);
    const int flag = section.flag >= 0                      ? section.flag
                     : structure == bottom_first            ? 0
                     : fields || structure == hard_pulldown ? 1
                                                            : -1;
    const char* weave = structure == hard_pulldown  ? ",telecine"
                        : structure == top_first    ? ",tinterlace=interleave_top"
                        : structure == bottom_first ? ",tinterlace=interleave_bottom"
                                                    : "";
    const std::string flags =
        flag < 0 ? "" : fmt::format(",setfield={} -flags +ildct+ilme", flag == 1 ? "tff" : "bff");
    const char* output =
        codec == "libx264" ? "-preset veryfast -crf 8 -f h264" : "-q:v 2 -f mpeg2video";
    std::string stream = run(test::forked(
        fmt::format("ffmpeg -nostdin -v error -f lavfi -i "
                    "\"nullsrc=s=96x2:r={}/{},trim=end_frame={},format=gray,"
                    "geq='128+100*cos(2*PI*(X/{}-(T+{})/{}))'\" -vf "
                    "scale=96:64,format=yuv420p{}{} -c:v {} -g 12 "
                    "-bf 0 {} -",
                    film ? 24000 : rate.num * (fields ? 2 : 1), film ? 1001 : rate.den, moments,
                    kWavelength, start, kPeriod, weave, flags, codec, output)));
    if (structure == soft_pulldown) flag_pulldown(stream);
    return stream;
  }

  /// Sets the repeat-field flags (soft pulldown) in a progressive 24 fps MPEG-2 stream.
  static void flag_pulldown(std::string& stream) {
    const auto change = [&](std::size_t index, int keep, int set) {
      stream[index] = static_cast<char>((stream[index] & keep) | set);
    };
    const std::string start_code("\0\0\1", 3);
    constexpr int kTopFirstAndRepeat[] = {0x82, 0, 2, 0x80};
    int frame = 0;
    for (auto i = stream.find(start_code); i != std::string::npos;
         i = stream.find(start_code, i + 3)) {
      const int code = stream[i + 3] & 0xff, extension = (stream[i + 4] & 0xff) >> 4;
      if (code == 0xb3) change(i + 7, 0xf0, 4);                    // 29.97 fps
      if (code == 0xb5 && extension == 1) change(i + 5, 0xf7, 0);  // clears progressive_sequence
      if (code == 0xb5 && extension == 8) change(i + 7, 0x7d, kTopFirstAndRepeat[frame++ % 4]);
    }
  }
};

}  // namespace oasis::media
