#include <gmock/gmock.h>

#include <fstream>

#include "../media_fixture.h"
#include "media/stored_bytes.h"
#include "support/forked.h"

namespace oasis::media {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class SpatialVideo : public MediaTest {
 protected:
  std::string clip(const std::string& name, const std::string& options) {
    return make(name, "-f lavfi -i testsrc2=s=64x32 -frames:v 2 -c:v libx264 " + options);
  }

  /// Writes an MP4 whose track ends with a Spherical Video V1 box.
  std::string sphere() {
    using std::string_literals::operator""s;
    std::string file = run("cat " + clip("sphere.mp4", ""));
    const std::string contents =
        "uuid\xff\xcc\x82\x63\xf8\x55\x4a\x93\x88\x14\x58\x7a\x02\x52\x1f\xdd"
        "<GSpherical:Spherical>true</GSpherical:Spherical>"
        "<GSpherical:Stitched>true</GSpherical:Stitched>"
        "<GSpherical:StitchingSoftware>none</GSpherical:StitchingSoftware>"
        "<GSpherical:ProjectionType>equirectangular</GSpherical:ProjectionType>"s;
    const std::string box = big_endian(contents.size() + 4, 4) + contents;
    std::size_t end = 0;
    for (const char* parent : {"moov", "trak"}) {
      const std::size_t begin = file.rfind(parent) - 4;
      end = begin + stored_number(file, begin, 4, false);
      file.replace(begin, 4, big_endian(end - begin + box.size(), 4));
    }
    std::ofstream(at("sphere.mp4"), std::ios::binary) << file.insert(end, box);
    return at("sphere.mp4");
  }

  /// Upscales by 2, and returns what ffprobe says of the output's stream.
  std::string upscaled(const std::string& in, const std::string& out, const std::string& codec = "",
                       const std::string& filter = "") {
    ReaderOptions reading;
    reading.filter = filter;
    const auto reader = VideoReader::open(in, reading);
    const VideoInfo& info = reader->info();
    WriterOptions options;
    options.source = in;
    options.codec = codec;
    options.overwrite = true;
    const auto writer =
        VideoWriter::create(at(out), options, info, 2 * info.width, 2 * info.height);
    for (Frame frame, large; reader->next(frame);) {
      enlarge(frame, 2, large);
      writer->write(large);
    }
    writer->finish();
    warnings_ = writer->warnings();
    return out == "frames" ? "" : run(test::forked("ffprobe -v error -show_streams ") + at(out));
  }

  std::vector<std::string> warnings_;
};

TEST_F(SpatialVideo, KeepsTheProjection) {
  std::string in = sphere();
  for (const char* out : {"a.mkv", "b.mp4", "c.webm"}) {
    EXPECT_THAT(upscaled(in, out), HasSubstr("projection=equirectangular")) << out;
    EXPECT_THAT(warnings_, IsEmpty()) << out;
    in = at(out);
  }
}

TEST_F(SpatialVideo, KeepsTheStereoPackingOfABitstream) {
  for (const auto& [packing, name] : {std::pair{"3", "side by side"}, {"4", "top and bottom"}}) {
    const std::string in = clip("in.mp4", std::string("-x264-params frame-packing=") + packing);
    for (const char* out : {"a.mkv", "a.mp4", "a.webm"}) {
      const std::string stream = upscaled(in, out);
      EXPECT_THAT(stream, HasSubstr(std::string("type=") + name)) << out;
      EXPECT_THAT(stream, HasSubstr("sample_aspect_ratio=1:1")) << out;
      EXPECT_THAT(warnings_, IsEmpty()) << out;
    }
    upscaled(in, "a.mov");  // MOV keeps the stereo packing only in the bitstream.
    EXPECT_THAT(warnings_, IsEmpty());
    EXPECT_THAT(run(test::forked("ffprobe -v error -show_frames ") + at("a.mov")),
                HasSubstr("Stereo 3D"));
  }
}

// FFmpeg 7.1 writes a second box when it remuxes such a file, and then reads no stereo packing from
// the container.
TEST_F(SpatialVideo, KeepsTheStereoPackingOfARemuxedMp4) {
  const std::string source =
      clip("in.mkv", "-x264-params frame-packing=3 -metadata:s:v stereo_mode=left_right");
  const std::string in = make("in.mp4", "-i " + source + " -c copy -strict unofficial");
  EXPECT_THAT(upscaled(in, "a.mkv"), HasSubstr("type=side by side"));
  EXPECT_THAT(warnings_, IsEmpty());
}

TEST_F(SpatialVideo, KeepsTheOrderOfTheEyesOrWarns) {
  const std::string in = clip("in.mkv", "-metadata:s:v stereo_mode=right_left");
  EXPECT_THAT(upscaled(in, "a.mkv"), HasSubstr("stereo_mode=right_left"));
  EXPECT_THAT(upscaled(in, "a.mp4"), Not(HasSubstr("Stereo 3D")));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("stereo 3D")));
}

TEST_F(SpatialVideo, WarnsWhereTheOutputCannotHoldIt) {
  const std::string in = sphere();
  for (const char* out : {"a.mov", "frames"}) {
    upscaled(in, out);
    EXPECT_THAT(warnings_, ElementsAre(HasSubstr("360-degree"))) << out;
  }
  upscaled(clip("stereo.mp4", "-x264-params frame-packing=3"), "b.mov", "prores");
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("stereo 3D")));
}

TEST_F(SpatialVideo, DropsWhatNoLongerDescribesTheFrames) {
  const std::string in = clip("in.mkv", "-metadata:s:v stereo_mode=left_right");
  for (const char* filter : {"stereo3d=sbsl:ml", "hqdn3d,crop=32:32:0:0"}) {
    EXPECT_THAT(upscaled(in, "a.mkv", "", filter), Not(HasSubstr("Stereo 3D"))) << filter;
    EXPECT_THAT(warnings_, ElementsAre(HasSubstr("stereo 3D"))) << filter;
  }
  EXPECT_THAT(upscaled(in, "a.mkv", "", "crop=64:24"), HasSubstr("side by side"));
  EXPECT_THAT(upscaled(sphere(), "a.mkv", "", "crop=64:24"), Not(HasSubstr("Spherical")));
  const std::string rows = clip("rows.mkv", "-metadata:s:v stereo_mode=row_interleaved_lr");
  for (const char* out : {"b.mkv", "b.webm"}) {
    EXPECT_THAT(upscaled(rows, out), Not(HasSubstr("Stereo 3D"))) << out;
    EXPECT_THAT(warnings_, ElementsAre(HasSubstr("unpack the views"))) << out;
  }
}

TEST_F(SpatialVideo, WarnsThatAPipeLosesIt) {
  const std::string in = clip("in.mkv", "-metadata:s:v stereo_mode=left_right");
  run("mkfifo " + at("pipe") + " && (timeout 60 cp " + in + " " + at("pipe") + " >/dev/null &)");
  EXPECT_THAT(VideoReader::open(at("pipe"))->warnings(), ElementsAre(HasSubstr("stereo 3D")));
}

TEST_F(SpatialVideo, AFlatVideoStaysFlat) {
  const std::string stream = upscaled(clip("in.mp4", ""), "a.mkv");
  EXPECT_THAT(stream, Not(testing::AnyOf(HasSubstr("Stereo 3D"), HasSubstr("Spherical"))));
}

}  // namespace
}  // namespace oasis::media
