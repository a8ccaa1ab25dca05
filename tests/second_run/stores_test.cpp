// Runs each program, changes one thing, and runs it again (docs/restarts.md, "What is reused").
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis {
namespace {

enum Change : std::uint8_t { kNothing, kCopy, kContent, kModel, kSetting, kRepair, kOddName };
constexpr std::array kChangeNames = {"nothing",
                                     "a copied input",
                                     "other content",
                                     "another model",
                                     "another setting",
                                     "a repaired file",
                                     "nothing, with a name that is not UTF-8"};

// The results of a second run. Any other text is the cause with which it must refuse.
constexpr std::string_view kReused = "reused", kFresh = "fresh", kNoModel = "has no model";

/// Commands read in/$CLIP and write below out/. $MODEL is also the user's default model. $N is 0,
/// or 1 for another setting.
struct Store {
  std::string name;
  std::string extension;  ///< of the clip; empty for a folder of frames
  std::vector<std::string> commands;
  std::array<std::string_view, kChangeNames.size()> expected;
  std::string stored = {};  ///< Files that a run leaves untouched if it reuses them,
  std::string phrase = {};  ///< or else what it says then.
  std::string result = {};  ///< Prints what must equal a fresh run's.
  std::array<std::string, 2> models = {"bicubic", "oasis-student"};
  std::vector<std::string> first = {};  ///< The first run, if `commands` only continue it.
  std::string interrupt_after = {};
  int side = 32;  ///< of the clip
};

void PrintTo(const Store& store, std::ostream* stream) { *stream << store.name; }

// clang-format off
std::vector<Store> stores() {
  const std::string infer = "oasis-infer --offline --device cpu --threads 1 --precision fp32 --scale $((N + 3)) ";
  const std::string video = infer + "in/$CLIP out/a.mkv --codec ffv1 --model $MODEL --part-frames 2 ";
  const std::string sizes = " --threads 1 --set data.train=in --set output=out --set data.width=64 --set data.height=64"
      " --set data.threads=1 --set degradation=bicubic ";
  const std::string data = " --config nano-stage1.yaml --set start=oasis-tiny --set data.frames=5" + sizes;
  const std::string route = "oasis-route --device cpu --threads 1 --model $MODEL --videos in --out out --frames $((5 - 4 * N))";
  const std::string eval = "oasis-eval --offline --device cpu --threads 1 --metrics psnr --frames 0:$((3 + N)) ";
  const std::string frames = "ffmpeg -v error -i out/*.mkv -f md5 -", scores = "grep -o '\"psnr[a-z_]*\": [0-9.]*' out/scores.json";
  const std::string_view input = "another input", model = "another choice of model", options = "other options";
  // The columns: nothing, copy, content, model, setting, repair, odd name.
  return {
    {.name = "Journal", .extension = ".avi", .commands = {video + "--resume"},
     .expected = {kReused, kReused, input, "another model", "another output size", kFresh, kReused},
     .phrase = "resuming after", .result = frames, .interrupt_after = "out/a.mkv.part.d/000001.packets"},
    {.name = "Plan", .extension = "", .commands = {video + "--plan 2", video + "--part 2", video + "--part 1", video + "--join"},
     .expected = {kReused, kReused, input, "another model", "another output size", kFresh, kReused},
     .phrase = "frames 0 to 1, starting at 2", .result = frames, .first = {video + "--plan 2", video + "--part 1"}},
    {.name = "Batch", .extension = ".avi", .commands = {infer + "in out --codec ffv1"},
     .expected = {kReused, kReused, input, model, options, kFresh, kReused},
     .stored = "out/*.mkv", .result = frames},
    {.name = "BatchThatOverwrites", .extension = ".avi", .commands = {infer + "in out --codec ffv1 --resume --overwrite $AUTO"},
     .expected = {kReused, kReused, kFresh, kFresh, kFresh, kFresh, kReused},
     .stored = "out/*.mkv", .result = frames},
    {.name = "Photos", .extension = "", .commands = {infer + "in/$CLIP out --photos --resume $AUTO"},
     .expected = {kReused, kReused, input, model, options, kFresh, kReused},
     .stored = "out/*.png", .result = "ffmpeg -v error -i out/%d.png -f md5 -"},
    {.name = "ClipIndex", .extension = ".avi", .commands = {"oasis-data check" + data + "--set data.hdr=$HDR --json out/check.json"},
     .expected = {kReused, kFresh, kFresh, kNoModel, kFresh, kFresh, kReused},
     .stored = "out/index.json", .result = "cat out/check.json", .side = 64},
    {.name = "SharedIndex", .extension = ".avi",
     .commands = {"oasis-train --config student.yaml --set network.channels=4 --set network.layers=1" + sizes +
                  "--device cpu --set data.hdr=$HDR --out out/$RUN --set train.steps=1 --set batch.global=1"
                  " --set batch.micro=1 --set precision=fp32"},
     .expected = {kReused, kFresh, kFresh, kNoModel, kFresh, kFresh, kReused},
     .stored = "out/.cache/*", .result = "grep ,loss, out/$RUN/log.csv", .side = 64},
    {.name = "Pack", .extension = ".avi", .commands = {"oasis-data pack out/pack --samples 1 --config student.yaml --set seed=$N --set teacher=$MODEL --set teacher_frames=5" + sizes},
     .expected = {kReused, kReused, "has changed", "teacher", "seed 0, now 1", kFresh, kReused},
     .stored = "out/pack/*.safetensors", .result = "cksum out/pack/*.safetensors", .side = 64},
    {.name = "EvaluationSet", .extension = "", .commands = {"oasis-data pack out --whole --frames $((3 + N))" + data},
     .expected = {kReused, kReused, "has changed", kNoModel, "frames 3, not 4", kFresh, kReused},
     .stored = "out/hq/*", .result = "ffmpeg -v error -i out/lq/seed0/* -f md5 -", .side = 64},
    {.name = "RoutedVideos", .extension = ".avi", .commands = {route},
     .expected = {kReused, kReused, kFresh, kFresh, kFresh, kFresh, kReused},
     .stored = "out/statistics/*", .result = "cat out/scores.csv out/head_map.yaml", .models = {"oasis-tiny", "wan-mini"}, .side = 64},
    {.name = "RoutedFrames", .extension = "", .commands = {route},
     .expected = {kReused, kReused, kFresh, kFresh, kFresh, kFresh, kReused},
     .stored = "out/statistics/*", .result = "cat out/scores.csv out/head_map.yaml", .models = {"oasis-tiny", "wan-mini"}, .side = 64},
    {.name = "Scores", .extension = ".avi", .commands = {eval + "in/$CLIP set/GT/$CLIP --json out/scores.json"},
     .expected = {kReused, kFresh, kFresh, kNoModel, kFresh, kFresh, kReused},
     .phrase = "already done", .result = "cat out/scores.json"},
    {.name = "TestSet", .extension = ".avi", .commands = {eval + "--model $MODEL --precision fp32 --dataset set --output out --json out/scores.json"},
     .expected = {kReused, kReused, kFresh, kFresh, kFresh, kFresh, kReused},
     .stored = "out/set/*.mkv", .result = scores},
  };
}
// clang-format on

class SecondRun : public test::FolderTest, public testing::WithParamInterface<Store> {
 protected:
  /// Raw clips, so that other content has the same size. An old date differs from any copy's.
  void SetUp() override {
    for (const auto& [name, hue] : {std::pair{"original", 0}, {"other", 10}, {"truth", 3}}) {
      const std::string& extension = store_.extension;
      if (extension.empty()) create_directory(folder_ / name);
      make_clip(
          name + (extension.empty() ? "/%d.bmp" : extension),
          fmt::format("-f lavfi -i testsrc2=s={0}x{0},hue=h={1} -frames:v 5 -pix_fmt bgr24 {2}",
                      store_.side, hue, extension.empty() ? "" : "-c:v rawvideo"));
    }
    write_file("oasis/catalogue.yaml",
               "models: {realesrgan-x4plus: {summary: a stand-in, author: nobody, licence: MIT, "
               "folder: '" +
                   test::source_dir() + "/models/oasis-student'}}");
    must("find original$EXT -exec touch -d @1000000000 {} +");
  }

  int call(const std::string& command) const {
    const bool model = change_ == kModel, setting = change_ == kSetting;
    return shell(fmt::format(
        "export XDG_CONFIG_HOME=$PWD OASIS_CLIP_CACHE_DIR=$PWD/out/.cache; EXT={}; CLIP={}$EXT "
        "MODEL={} AUTO={} N={:d} HDR={} RUN={}; echo $MODEL > oasis/default_model; {}",
        store_.extension, change_ == kOddName ? "\xb7\xe7" : "a",
        own_model_ ? "$PWD/mine" : store_.models[model ? 1 : 0], model ? "--model=auto" : "",
        setting, setting ? "pass" : "skip", runs_, command));
  }

  std::string must(const std::string& command) const {
    EXPECT_EQ(call(command), 0) << command << "\n" << said();
    return said();
  }

  int run(const std::vector<std::string>& commands) {
    ++runs_;
    std::string all = "mkdir -p out";
    for (const std::string& command : commands) all += " && " + test::forked(command);
    return call(all);
  }

  void run_first() {
    if (store_.interrupt_after.empty()) {
      ASSERT_EQ(run(store_.first.empty() ? store_.commands : store_.first), 0) << said();
      return;
    }
    const auto hooks = test::FileHooks::interrupt_after(folder_ / store_.interrupt_after);
    ASSERT_EQ(call("mkdir out && exec " + store_.commands.front()), 130) << said();
  }

  /// Leaves the first run's work in out/, and applies the change.
  void prepare() {
    must(
        "rm -rf in out set && mkdir -p in set/GT && ln -s ../in set/LQ && "
        "cp -a original$EXT in/$CLIP && cp -a truth$EXT set/GT/$CLIP");
    if (change_ == kRepair) {  // The damage keeps sizes and times, as a lost permission would.
      must("find in -type f -exec shred -xzn0 {} + && find in -exec touch -r original$EXT {} +");
      EXPECT_NE(run(store_.commands), 0) << said();
      must("cp -aT original$EXT in/$CLIP");
    } else if (change_ == kNothing || change_ == kOddName) {
      run_first();
      must("rm -rf first && cp -a out first");
    } else {
      must("cp -a first out");
    }
    if (change_ == kCopy) must("rm -r in/$CLIP && cp -r original$EXT in/$CLIP");
    if (change_ == kContent) must("cp -rT other$EXT in/$CLIP");
  }

  std::string stored_files() const {
    call("stat -c '%n %i %y' " + store_.stored);
    return said();
  }

  std::string result() const {
    return must(store_.result.starts_with("ffmpeg") ? test::forked(store_.result) : store_.result);
  }

  const Store& store_ = GetParam();
  Change change_ = kNothing;
  bool own_model_ = false;  ///< whether $MODEL is the folder mine/
  int runs_ = 0;
};

TEST_P(SecondRun, ReusesOrEqualsAFreshRunOrRefuses) {
  std::string unchanged;  // the result of a fresh run without any change
  for (std::size_t column = 0; column < kChangeNames.size(); ++column) {
    SCOPED_TRACE(kChangeNames[column]);
    const std::string_view expected = store_.expected[column];
    if (expected == kNoModel) continue;
    change_ = static_cast<Change>(column);
    prepare();
    const std::string before = stored_files();
    const int status = run(store_.commands);
    const std::string messages = said();
    if (expected != kReused && expected != kFresh) {
      EXPECT_THAT(status, testing::AnyOf(2, 6)) << messages;
      EXPECT_THAT(messages, testing::HasSubstr(std::string(expected)));
      must("diff -rq -x index.json -x '*.cache' first out");
      continue;
    }
    EXPECT_EQ(status, 0) << messages;
    const bool reused = store_.phrase.empty() ? stored_files() == before
                                              : messages.find(store_.phrase) != std::string::npos;
    EXPECT_EQ(reused ? kReused : kFresh, expected) << messages;
    const std::string second = result();
    if (change_ == kCopy || change_ == kRepair) {
      EXPECT_EQ(second, unchanged);
      continue;
    }
    must("rm -r out");
    EXPECT_EQ(run(store_.commands), 0) << said();
    EXPECT_EQ(second, result());
    if (change_ == kNothing) unchanged = said();
  }
}

INSTANTIATE_TEST_SUITE_P(, SecondRun, testing::ValuesIn(stores()),
                         testing::PrintToStringParamName());

class EditedModel : public SecondRun {
 protected:
  /// Edits model.yaml with sed, and returns whether the first run's work is then reused.
  bool reuses_after(const std::string& edit) {
    must("rm -r out && cp -a first out && sed -i '" + edit + "' mine/model.yaml");
    const std::string before = stored_files();
    status_ = run(store_.commands);
    messages_ = said();
    return status_ == 0 &&
           (store_.phrase.empty() ? stored_files() == before
                                  : messages_.find(store_.phrase) != std::string::npos);
  }

  int status_ = 0;
  std::string messages_;
};

TEST_P(EditedModel, OnlyAChangedValueEndsTheReuse) {
  own_model_ = true;
  std::filesystem::copy(test::source_dir() + "/models/oasis-mini", folder_ / "mine");
  prepare();
  EXPECT_TRUE(reuses_after("s/^sigma.*/sigma: 7.990e-1 # a comment/")) << messages_;
  EXPECT_THAT(messages_, testing::Not(testing::HasSubstr("could not be checked")));
  EXPECT_FALSE(reuses_after("s/^sigma.*/sigma: 0.1/")) << messages_;
  if (store_.expected[kModel] != kFresh) {
    EXPECT_THAT(status_, testing::AnyOf(2, 6));
    EXPECT_THAT(messages_, testing::HasSubstr("settings in model.yaml"));
    must("diff -rq -x index.json -x '*.cache' first out");
    return;
  }
  const std::string second = result();
  must("rm -r out");
  EXPECT_EQ(run(store_.commands), 0) << said();
  EXPECT_EQ(second, result());
}

std::vector<Store> stores_with_a_model() {
  std::vector<Store> all = stores();
  std::erase_if(all, [](const Store& store) { return store.expected[kModel] == kNoModel; });
  return all;
}

INSTANTIATE_TEST_SUITE_P(, EditedModel, testing::ValuesIn(stores_with_a_model()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace oasis
