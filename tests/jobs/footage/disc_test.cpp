// Tests with the stream formats of DVDs and Blu-rays.
#include <string>

#include "footage_fixture.h"

namespace oasis::jobs {
namespace {

using Disc = FootageTest;

TEST_F(Disc, LpcmStaysLosslessInMatroska) {
  const struct {
    const char *name, *audio;
  } cases[] = {{"a.vob", "pcm_dvd -sample_fmt s16 -ac 2"},
               {"b.vob", "pcm_dvd -sample_fmt s32 -ac 2"},
               {"c.m2ts", "pcm_bluray -sample_fmt s32 -ac 6"}};
  const auto samples = [this](const std::string& file) {
    return output_of(test::forked(kFfmpeg) + "-i " + file + " -vn -c:a pcm_s32le -f md5 -");
  };
  for (const auto& [name, audio] : cases) {
    SCOPED_TRACE(name);
    make_clip(name, std::string("-f lavfi -i testsrc2=s=64x48:d=1 -f lavfi -i anoisesrc=d=1:seed=1 "
                                "-c:v mpeg2video -c:a ") +
                        audio);
    const std::string arguments = std::string(name) + " out.mkv --scale 1 --overwrite";
    ASSERT_EQ(infer(arguments), 0) << said();
    EXPECT_EQ(stream_entry("out.mkv", "codec_name", "a"), "flac");
    EXPECT_EQ(samples("out.mkv"), samples(name));
    EXPECT_EQ(infer(arguments + " --verify"), 0) << said();
  }
}

TEST_F(Disc, ASplitTitleGetsAdviceToJoinIt) {
  make_clip("VIDEO_TS/VTS_01_1.VOB", "-f lavfi -i testsrc2=s=64x48:d=0.2 -f vob");
  for (const char* name : {"VTS_01_2.VOB", "VTS_02_0.VOB", "VTS_02_1.VOB"}) {
    write_file(std::string("VIDEO_TS/") + name, read_file("VIDEO_TS/VTS_01_1.VOB"));
  }
  ASSERT_EQ(infer("VIDEO_TS large --scale 1 --json report.json"), 0) << said();
  ASSERT_EQ(times_said("join them first: "), 1) << said();
  EXPECT_THAT(read_file("report.json"), testing::HasSubstr("join them first"));
  const std::string advice = said().substr(said().find("cat "));
  ASSERT_EQ(shell(advice.substr(0, advice.find('\n'))), 0) << said();
  EXPECT_EQ(frame_count("title.vob"), 10);

  ASSERT_EQ(infer("VIDEO_TS/VTS_01_1.VOB first.mkv --scale 1"), 0) << said();
  EXPECT_EQ(times_said("join them first: "), 1) << said();
}

}  // namespace
}  // namespace oasis::jobs
