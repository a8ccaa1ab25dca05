// Tests that outputs keep the input's transparency, pixel shape, frame names and audio.
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "footage_fixture.h"
#include "media/image/image_io.h"

namespace oasis::jobs {
namespace {

class GivenPicture : public FootageTest {
 protected:
  /// Writes three equal gray frames, whose right half turns transparent in the last one.
  void make_cutout(const std::string& name) const {
    make_clip(name,
              "-f lavfi -i \"color=s=32x32,format=rgba,geq=r=128:g=128:b=128:"
              "a='255*(lt(X,16)+gte(X,16)*lt(N,2))'\" -frames:v 3");
  }

  /// Writes five gray frames, of which only the second is visible.
  void make_title(const std::string& name) const {
    make_clip(name,
              "-f lavfi -i \"color=s=32x32,format=rgba,geq=r=128:g=128:b=128:a='255*eq(N,1)'\" "
              "-frames:v 5 -c:v ffv1");
  }

  /// Makes the journal of `out.mkv` look as if a release with that reader had written it.
  void set_reader_version(const std::string& version) const {
    auto journal = nlohmann::json::parse(read_file("out.mkv.part.d/journal.json"));
    journal["settled"].at("reader") = version;
    write_file("out.mkv.part.d/journal.json", journal.dump());
  }

  /// Replaces the filters that the journal of `out.mkv` records.
  void set_filters(const std::string& filters) const {
    auto journal = nlohmann::json::parse(read_file("out.mkv.part.d/journal.json"));
    journal["work"].at("filters") = filters;
    write_file("out.mkv.part.d/journal.json", journal.dump());
  }

  /// Returns the first value of a video's first frame.
  float first_value(const std::string& video) const {
    make_clip("first.png", "-y -i " + video + " -frames:v 1");
    return image("first.png").rgb.front();
  }

  media::Frame image(const std::string& name) const {
    return media::read_image(folder_ / name).frame;
  }
};

TEST_F(GivenPicture, PngFramesKeepAlphaAndOtherOutputsAreOnBlack) {
  make_cutout("in/%d.png");
  for (const std::string options : {"", "--codec png16 --scale 2 --prescale"}) {
    ASSERT_EQ(infer("in out/ --overwrite " + options), 0) << said();
    const media::Frame last = image("out/000003.png");
    ASSERT_EQ(last.alpha.size(), last.plane_size());
    EXPECT_EQ(last.alpha.front(), 1);
    EXPECT_EQ(last.alpha.back(), 0);
  }
  EXPECT_EQ(times_said("composited"), 0) << said();
  ASSERT_EQ(infer("in out.mkv --codec ffv1"), 0) << said();
  EXPECT_EQ(times_said("composited on black"), 1) << said();
  make_clip("shown/%d.png", "-i out.mkv");
  EXPECT_NEAR(image("shown/3.png").rgb.front(), 0.5, 0.01);
  EXPECT_EQ(image("shown/3.png").rgb.back(), 0);
}

TEST_F(GivenPicture, ATitleBetweenTheSampledFramesIsTransparent) {
  make_title("in.mkv");
  ASSERT_EQ(infer("in.mkv frames/ --frames 3:5"), 0) << said();
  EXPECT_EQ(stream_entry("frames/000001.png", "pix_fmt"), "rgba");
  for (const std::string filter : {"", " --filter hqdn3d"}) {
    ASSERT_EQ(infer("in.mkv out.mkv --codec ffv1 --overwrite" + filter), 0) << said();
    EXPECT_EQ(times_said("composited on black"), 1) << said();
    EXPECT_NEAR(first_value("out.mkv"), 0, 0.01);
  }
  ASSERT_EQ(infer("- stored.mkv --codec ffv1 --filter format=rgb24 < in.mkv"), 0) << said();
  EXPECT_EQ(times_said("composited"), 0) << said();
  EXPECT_NEAR(first_value("stored.mkv"), 0.5, 0.01);
}

TEST_F(GivenPicture, AVideoOfAnEarlierReleaseContinuesOnBlack) {
  make_title("in.mkv");
  for (const std::string reader : {"4", "5"}) {
    ASSERT_EQ(infer("in.mkv out.mkv --codec ffv1 --overwrite --plan 1"), 0) << said();
    set_reader_version(reader);
    for (const std::string step : {"--part 1", "--join"}) {
      ASSERT_EQ(infer("in.mkv out.mkv --codec ffv1 --overwrite " + step), 0) << said();
      EXPECT_EQ(times_said("an earlier version began this job"), 1) << said();
    }
    EXPECT_NEAR(first_value("out.mkv"), 0, 0.01) << reader;
  }
}

TEST_F(GivenPicture, AJobOfAnEarlierReleaseContinuesWithItsFormatFilter) {
  make_cutout("in/%d.png");
  make_clip("in.mkv", "-i in/%d.png -c:v ffv1");
  // Each input with the filters that release 0.15.0 recorded for it.
  for (const auto& [input, recorded] :
       {std::pair("in", ""), {"in.mkv", "premultiply=inplace=1,format=yuv420p"}}) {
    const std::string job = std::string(input) + " out.mkv --codec ffv1 --overwrite ";
    ASSERT_EQ(infer(job + "--filter format=yuv420p --plan 1"), 0) << said();
    set_filters(recorded);
    EXPECT_EQ(infer(job + "--filter format=yuv420p --part 1"), 2) << "this release's job";
    set_reader_version("5");
    for (const char* step : {"--part 1", "--join"}) {
      ASSERT_EQ(infer(job + "--filter format=yuv420p " + step), 0) << said();
    }
    EXPECT_EQ(frame_count("out.mkv"), 3);
  }
}

TEST_F(GivenPicture, AFilteredJobOfAnEarlierReleaseKeepsItsPixelFormat) {
  make_title("title.mkv");
  make_clip("in.mkv", "-i title.mkv -c:v ffv1 -pix_fmt yuva420p");
  const std::string job = "in.mkv out.mkv --codec ffv1 --overwrite ";
  for (const std::string reader : {"4", "5"}) {
    ASSERT_EQ(infer(job + "--filter hqdn3d --plan 1"), 0) << said();
    set_reader_version(reader);
    set_filters("hqdn3d");
    EXPECT_EQ(infer(job + "--filter hflip --part 1"), 2) << said();
    for (const char* step : {"--part 1", "--join"}) {
      ASSERT_EQ(infer(job + "--filter hqdn3d " + step), 0) << said();
    }
    EXPECT_EQ(stream_entry("out.mkv", "pix_fmt"), "yuv420p") << reader;
  }
}

TEST_F(GivenPicture, APipeThatStartsInvisibleMustStaySo) {
  const std::string gray = "-f lavfi -i color=gray:s=32x32,format=rgba,";
  make_clip("capture.mkv", gray + "lut=a=0 -frames:v 3 -c:v ffv1");
  ASSERT_EQ(infer("- capture/ < capture.mkv"), 0) << said();
  EXPECT_EQ(stream_entry("capture/000001.png", "pix_fmt"), "rgb24");
  make_clip("fade.mkv", gray + "fade=in:0:2:alpha=1 -frames:v 3 -c:v ffv1");
  EXPECT_NE(infer("- fade/ < fade.mkv"), 0);
  EXPECT_THAT(said(), testing::HasSubstr("pass a file"));
}

TEST_F(GivenPicture, NonSquarePixelsSurviveInFrames) {
  make_clip("in.mkv", "-f lavfi -i testsrc2=s=48x32,setsar=32/27 -frames:v 2 -c:v ffv1");
  ASSERT_EQ(infer("in.mkv png/"), 0) << said();
  EXPECT_EQ(stream_entry("png/000001.png", "sample_aspect_ratio"), "32:27");
  make_clip("jpg/%d.jpg", "-i in.mkv");
  for (const std::string frames : {"png", "jpg"}) {
    ASSERT_EQ(infer(frames + " out.mp4 --scale 1 --overwrite"), 0) << said();
    EXPECT_EQ(stream_entry("out.mp4", "display_aspect_ratio"), "16:9");
  }
  ASSERT_EQ(infer("jpg/1.jpg photo.png"), 0) << said();
  EXPECT_EQ(stream_entry("photo.png", "sample_aspect_ratio"), "32:27");
}

TEST_F(GivenPicture, OnlyFramesWithGapsKeepTheirNames) {
  make_cutout("in/a%d.png");
  ASSERT_EQ(infer("in whole/"), 0) << said();
  EXPECT_EQ(output_of("ls whole | xargs"), "000001.png 000002.png 000003.png\n");
  remove(folder_ / "in/a2.png");
  ASSERT_EQ(infer("in gaps/"), 0) << said();
  EXPECT_EQ(output_of("ls gaps | xargs"), "a1.png a3.png\n");
}

TEST_F(GivenPicture, AJobOfAnEarlierReleaseContinuesAsItBegan) {
  make_clip("in/%d.png", "-f lavfi -i color=red@0.5:s=32x32,format=rgba,setsar=2 -frames:v 2");
  ASSERT_EQ(infer("in out.mkv --codec ffv1 --plan 1"), 0) << said();
  set_reader_version("4");
  ASSERT_EQ(infer("in out.mkv --codec ffv1 --part 1"), 0) << said();
  EXPECT_EQ(times_said("an earlier version began this job"), 1) << said();
  ASSERT_EQ(infer("in out.mkv --codec ffv1 --join"), 0) << said();
  EXPECT_EQ(stream_entry("out.mkv", "sample_aspect_ratio"), "1:1");
}

TEST_F(GivenPicture, APipeWithAudioIsRefusedIfTheOutputCouldHoldIt) {
  make_clip("in.mkv", "-f lavfi -i testsrc2=s=32x32:d=0.1 -f lavfi -i sine=d=0.1 -c:v ffv1");
  EXPECT_EQ(infer("- out.mkv < in.mkv"), 2);
  EXPECT_THAT(said(), testing::HasSubstr("has audio"));
  EXPECT_EQ(output_of("ls"), "in.mkv\n");
  EXPECT_EQ(infer("- out.y4m < in.mkv"), 0) << said();
  EXPECT_EQ(infer("- out/ < in.mkv"), 0) << said();
}

}  // namespace
}  // namespace oasis::jobs
