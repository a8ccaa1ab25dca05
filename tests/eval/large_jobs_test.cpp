// The disk space, memory and reports of oasis-eval stay bounded as clips and sets grow.
#include <csignal>
#include <set>

#include "eval_shell.h"
#include "support/waiting.h"

namespace oasis::eval {
namespace {

using ::testing::HasSubstr;

class LargeEvaluation : public EvalShell {
 protected:
  /// Writes weights of zeros, and returns the options that use them.
  std::string zero_weights() const {
    EXPECT_EQ(shell(test::shell_word(test::source_dir() + "/tests/mock_cuda/zero_weights") + " w"),
              0);
    return " --weights w --unchecked-weights";
  }
};

TEST_F(LargeEvaluation, NeitherFilesNorMemoryGrowWithTheFrames) {
  pattern("a.mp4", "640x360", 100);
  write_file("peak.py",
             "import os, sys\n"
             "child = os.spawnvp(os.P_NOWAIT, sys.argv[1], sys.argv[1:])\n"
             "open('peak', 'w').write(str(os.wait4(child, 0)[2].ru_maxrss))\n");
  const auto peak_rss = [&](int frames) {
    shell(fmt::format("ulimit -f 200 && python3 peak.py {} --frames 0:{}",
                      command("a.mp4 a.mp4 --metrics psnr,luma_pulse,colour_drift"), frames));
    EXPECT_THAT(said(), HasSubstr(fmt::format("scoring: {0}/{0} frames", frames)));
    EXPECT_EQ(results()["clips"][0]["per_frame"]["luma_pulse"].size(), frames);
    return std::stod(read_file("peak"));
  };
  EXPECT_LT(peak_rss(100), 1.2 * peak_rss(10));
}

TEST_F(LargeEvaluation, TheSecondPassMeasuresTheStaticPixelsOfTheSameFrames) {
  // The left half flashes in both clips. The output's right half brightens by one level per frame
  // from frame 4.
  const auto clip = [&](const std::string& name, const std::string& right) {
    make_clip(name,
              fmt::format("-f lavfi -i \"color=s=32x32,format=gbrp,geq=r='{0}':g='{0}':b='{0}'\" "
                          "-frames:v 7 -c:v ffv1",
                          "if(lt(X,16),200*mod(N,2)," + right + ")"));
  };
  clip("gt.mkv", "100");
  clip("out.mkv", "96+max(N,4)");
  ASSERT_EQ(run("out.mkv gt.mkv --metrics luma_pulse --frames 4:7"), 0) << said();
  EXPECT_EQ(results()["means"]["luma_static"], 0.5);
  EXPECT_EQ(results()["clips"][0]["per_frame"]["luma_pulse"].dump(), "[-1.0,0.0,1.0]");
}

#ifndef __SANITIZE_ADDRESS__  // Its shadow memory exceeds any limit.
TEST_F(LargeEvaluation, AMetricWithoutMemoryLeavesTheOtherScores) {
  pattern("a.mp4", "3840x2160", 1);
  // One feature map of VGG's first layer has 2.1 GB.
  EXPECT_EQ(shell("ulimit -d 2000000 && " +
                  command("a.mp4 a.mp4 --metrics psnr,lpips_vgg,colour_drift" + zero_weights())),
            4);
  EXPECT_THAT(said(), HasSubstr("LPIPS (VGG) not computed: not enough memory"));
  EXPECT_EQ(results()["means"].dump(), R"({"colour_drift":0.0,"psnr_rgb":"inf"})");
  EXPECT_FALSE(std::filesystem::exists(folder_ / "r.json.clips"));
}
#endif

TEST_F(LargeEvaluation, RaftShowsProgressAndStopsWithinAFlow) {
  pattern("a.mp4", "128x128", 2);
  ASSERT_EQ(shell(fmt::format("sed 's/iterations: 20/iterations: 2000000000/' "
                              "'{}/configs/protocols/plain.yaml' > endless.yaml",
                              test::source_dir())),
            0);
  write_file("log");
  const pid_t program = test::start_shell(
      "exec " + command("a.mp4 a.mp4 --metrics psnr,ewarp --protocol endless.yaml 2> log" +
                        zero_weights()),
      folder_);
  EXPECT_TRUE(test::eventually(
      [&] { return read_file("log").find("scoring: 0/2 frames") != std::string::npos; }));
  EXPECT_EQ(test::exit_status_after(SIGINT, program), 130);
  EXPECT_FALSE(std::filesystem::exists(folder_ / "r.json.clips"));
}

TEST_F(LargeEvaluation, AReportShowsTheFirstMethodsFiftyWorstClips) {
  pattern("true.mp4", "16x16", 1);
  pattern("good.mp4", "16x16", 1, "noise=alls=5");
  pattern("bad.mp4", "16x16", 1, "noise=alls=50");
  ASSERT_EQ(shell("mkdir a b gt few && for n in $(seq 52); do ln true.mp4 gt/$n.mp4 && ln bad.mp4 "
                  "a/$n.mp4 && ln bad.mp4 b/$n.mp4; done && "
                  "for clip in a/7 a/9 b/1 b/2 few/1 few/2; do ln -f good.mp4 $clip.mp4; done"),
            0);
  ASSERT_EQ(run("--compare a b few --reference gt --metrics psnr --html r.html"), 6) << said();
  const std::string html = read_file("r.html");
  const std::size_t begin = html.find(R"({"format")");
  const auto page =
      nlohmann::json::parse(html.substr(begin, html.find("</script>", begin) - begin));
  for (const std::size_t method : {0U, 1U}) {
    std::set<std::string> without;
    for (const auto& clip : page["methods"][method]["clips"]) {
      if (clip["pictures"]["frames"].empty()) without.insert(clip["name"].get<std::string>());
    }
    EXPECT_THAT(without, testing::ElementsAre("7", "9"));
  }
  EXPECT_THAT(page["notes"].dump(), HasSubstr("only 50 of 52 clips have images"));
  EXPECT_THAT(page["notes"].dump(), HasSubstr("and 40 more clips that few lacks"));
}

}  // namespace
}  // namespace oasis::eval
