#include "jobs/plan/plan_fields.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <functional>
#include <map>
#include <set>
#include <string>

#include "core/files/input_identity.h"
#include "support/paths.h"

namespace oasis::jobs {
namespace {

using OptionChanges = std::map<std::string, std::function<void(FileOptions&)>>;

const std::filesystem::path kFingerprintedInput = test::source_dir() + "/samples/sample.mp4";

infer::Fingerprint fingerprint_after(const std::function<void(FileOptions&)>& change,
                                     Product product) {
  FileOptions options;
  change(options);
  return fingerprint_of({options, kFingerprintedInput, ""}, product);
}

void no_change(FileOptions& /*options*/) {}

const OptionChanges& option_changes() {
  static const OptionChanges changes = {
      {"precision", [](FileOptions& o) { o.precision = "bf16"; }},
      {"reuse", [](FileOptions& o) { o.scene.reuse = false; }},
      {"stabilise", [](FileOptions& o) { o.scene.stabilise = false; }},
      {"denoise", [](FileOptions& o) { o.denoise = 0.5; }},
      {"model option", [](FileOptions& o) { o.model_options["repeat-frames"] = "2"; }},
      {"strength", [](FileOptions& o) { o.frames.strength = 0.5; }},
      {"color fix", [](FileOptions& o) { o.scene.color_fix = "none"; }},
      {"sdr", [](FileOptions& o) { o.frames.to_sdr = true; }},
      {"scale", [](FileOptions& o) { o.size.scale = 2; }},
      {"size",
       [](FileOptions& o) {
         o.size.size = Size{64, 64};
       }},
      {"fit",
       [](FileOptions& o) {
         o.size.fit = Size{64, 64};
       }},
      {"short side", [](FileOptions& o) { o.size.short_side = 64; }},
      {"prescale", [](FileOptions& o) { o.size = {.scale = 2, .prescale = true}; }},
      {"chunk", [](FileOptions& o) { o.scene.chunk = 17; }},
      {"overlap", [](FileOptions& o) { o.scene.overlap = 2; }},
      {"tile",
       [](FileOptions& o) {
         o.tile = {256, 256};
       }},
      {"range", [](FileOptions& o) { o.range.end_frame = 3; }},
      {"filter", [](FileOptions& o) { o.reading.filter = "hflip"; }},
      {"deinterlace", [](FileOptions& o) { o.reading.deinterlace = media::Deinterlace::off; }},
      {"codec", [](FileOptions& o) { o.writing.codec = "hevc"; }},
      {"png16", [](FileOptions& o) { o.writing.codec = "png16"; }},
      {"encoder", [](FileOptions& o) { o.writing.encoder_options = "preset=slow"; }},
      {"crf", [](FileOptions& o) { o.writing.crf = 10; }},
  };
  return changes;
}

/// The options that change a product's fingerprint.
std::set<std::string> options_that_count(Product product) {
  std::set<std::string> names;
  for (const auto& [name, change] : option_changes()) {
    const infer::Fingerprint changed = fingerprint_after(change, product);
    if (!changed.matches(fingerprint_after(no_change, product).mark({}))) names.insert(name);
  }
  return names;
}

TEST(PlanFields, EveryOptionGivesAVideoAnotherMark) {
  std::set<std::string> marks = {fingerprint_after(no_change, Product::video).mark({})};
  for (const auto& [name, change] : option_changes()) {
    EXPECT_TRUE(marks.insert(fingerprint_after(change, Product::video).mark({})).second) << name;
  }
}

TEST(PlanFields, PhotosAndStudentsDependOnTheirOwnOptionsOnly) {
  EXPECT_THAT(options_that_count(Product::photo),
              testing::UnorderedElementsAre("precision", "denoise", "model option", "strength",
                                            "color fix", "scale", "size", "fit", "short side",
                                            "prescale", "tile", "png16", "crf"));
  EXPECT_THAT(
      options_that_count(Product::student),
      testing::UnorderedElementsAre("denoise", "prescale", "range", "filter", "deinterlace"));
}

TEST(PlanFields, TheMachineDoesNotCount) {
  const auto elsewhere = [](FileOptions& options) {
    options.device = "cuda:1";
    options.threads = 3;
    options.within = 60;
    options.scene.tiles.memory_budget = 1 << 20;
  };
  EXPECT_EQ(fingerprint_after(elsewhere, Product::video).mark({}),
            fingerprint_after(no_change, Product::video).mark({}));
}

/// A new field that is not empty by default would invalidate every finished output.
TEST(PlanFields, TheDefaultMarkIsAStoredFormat) {
  const std::string text = fmt::format(
      "chunk: 33\ncolour correction: true \ncrf: -1\nfilters:  1\ninput: sample.mp4\noverlap: 8\n"
      "pictures: 1\nrange: 0:9223372036854775807 0-inf\nstabilised: yes\n"
      "state of the input: {}\nstrength: 1\ntile: 0x0 0x0\n",
      file_stamp(kFingerprintedInput));
  EXPECT_EQ(fingerprint_after(no_change, Product::video).version1,
            fmt::format("{:016x}", hash_text(text)));
  EXPECT_EQ(fingerprint_after(no_change, Product::video).options, "578fbbe8de3c9d94");
}

TEST(PlanFields, AModelIsSelectedOnlyIfNothingButTheRequestDiffers) {
  infer::Fingerprint work = fingerprint_after(no_change, Product::video);
  const std::string stored = work.mark({"one"});
  int selections = 0;
  const auto selected = [&selections] { return ++selections == 1 ? "one" : "two"; };
  EXPECT_EQ(work.compare(stored, selected), infer::Mismatch::none);
  EXPECT_EQ(work.compare("damaged:" + work.version1.substr(8), selected), infer::Mismatch::none);
  EXPECT_EQ(selections, 0);
  work.request = "another";
  EXPECT_EQ(work.compare(stored, selected), infer::Mismatch::none);
  EXPECT_EQ(work.compare(stored, selected), infer::Mismatch::model);
  work.options = "others";
  EXPECT_EQ(work.compare(stored, selected), infer::Mismatch::options);
  EXPECT_EQ(selections, 2);
}

TEST(PlanFields, ReleasedMarksCountOnlyForOptionsOfTheRelease) {
  const std::string released = fingerprint_after(no_change, Product::video).released;
  ASSERT_FALSE(released.empty());
  std::set<std::string> still_valid;
  for (const auto& item : option_changes()) {
    if (fingerprint_after(item.second, Product::video).matches(released)) {
      still_valid.insert(item.first);
    }
    const auto overwriting = [&item](FileOptions& options) {
      item.second(options);
      options.writing.overwrite = true;
    };
    EXPECT_FALSE(fingerprint_after(overwriting, Product::video).matches(released)) << item.first;
  }
  // The earlier release accepted these two options without recording them, and rerunning its
  // command must still succeed.
  EXPECT_THAT(still_valid, testing::UnorderedElementsAre("precision", "reuse"));
}

TEST(PlanFields, AutomaticChoicesComeBackFromTheJournal) {
  FileOptions options;
  options.input = kFingerprintedInput;
  JobPlan plan;
  plan.model = "oasis-tiny";
  plan.loading.precision = c10::kBFloat16;
  plan.writing.codec = "hevc";
  plan.memory_plan = "9/2/64x64/device";
  plan.color_correction = kSourceColors;
  const EarlierChoices choices = adopt_choices(journal_record(options, plan));
  EXPECT_EQ(choices.model, "oasis-tiny");
  EXPECT_EQ(choices.device, "cpu");
  EXPECT_EQ(choices.precision, "bf16");
  EXPECT_EQ(choices.codec, "hevc");
  EXPECT_EQ(choices.memory_plan, "9/2/64x64/device");
  EXPECT_TRUE(choices.source_colors);
}

}  // namespace
}  // namespace oasis::jobs
