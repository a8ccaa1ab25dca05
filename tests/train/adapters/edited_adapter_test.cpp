// A model notices that the code of its adapter was edited, and nothing else.
#include <gmock/gmock.h>

#include "adapters_fixture.h"
#include "model/oasis/adapter.h"
#include "model/oasis/adapter_summary.h"
#include "support/forked.h"
#include "train/run/stored_settings.h"

namespace oasis::train::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class EditedAdapter : public Adapters {
 protected:
  ~EditedAdapter() override { SlipAdapter::is_rebuilt = false; }

  std::string refusal_of(const std::string& name) const {
    return test::error_of([&] { open(name); });
  }
  static bool says_once(const std::string& log, const std::string& text) {
    return log.find(text) != std::string::npos && log.find(text) == log.rfind(text);
  }

  static constexpr const char* kChanged = "has changed since";
  const std::string slip_ = "adapter.name=slip";
};

TEST_F(EditedAdapter, IsRefusedInEveryFormOfTheModelUnlessThatIsAllowed) {
  train("run", {slip_, "optimizer.lr=0.1"});
  for (const std::string& command :
       Overrides{"pack " + step_2_ + " packed --precision bf16",
                 "import --dit base/dit.safetensors --model run imported"}) {
    ASSERT_EQ(shell(test::forked("oasis-convert " + command)), 0) << said();
  }
  const Overrides models = {"run/model", step_2_, "packed", "imported"};
  for (const std::string& name : models) EXPECT_EQ(refusal_of(name), "");
  SlipAdapter::is_rebuilt = true;
  for (const std::string& name : models) {
    EXPECT_THAT(refusal_of(name), ::testing::ContainsRegex("adapter 'slip' has changed since .*"
                                                           "after_projector differs by 100%"));
    model::OasisModel::load(stored(name), {.allow_edited_adapter = true});
  }
  EXPECT_THAT(test::error_of([&] { model::Network::load(folder_ / "packed"); }),
              HasSubstr("--allow-edited-adapter"));
}

TEST_F(EditedAdapter, TheErrorNamesTheScriptOfThatStep) {
  train("run", {slip_, "train={steps: 3, save_every: 2}"});
  for (const char* name : {"script.py", "script-before-1.py", "script-before-2.py"}) {
    write_file(std::string("run/") + name, "");
  }
  SlipAdapter::is_rebuilt = true;
  EXPECT_THAT(refusal_of("run/model"), HasSubstr("run/script.py"));
  EXPECT_THAT(refusal_of(step_2_), HasSubstr("run/script-before-2.py"));
}

TEST_F(EditedAdapter, AResumeWarnsOnceAndRecordsTheStep) {
  const auto recorded = [&] {
    return text_of(compared_settings(StoredRun(folder_ / "run")), kAdapterEditsSetting);
  };
  train("run", {slip_, "train.steps=1"});
  EXPECT_THAT(log_of("run", {slip_}), Not(HasSubstr(kChanged)));
  EXPECT_EQ(recorded(), "never");
  SlipAdapter::is_rebuilt = true;
  EXPECT_TRUE(says_once(log_of("next", {}, "run/model"), kChanged));
  EXPECT_TRUE(says_once(log_of("run", {slip_, "train.steps=3"}), "has changed since step 2"));
  EXPECT_THAT(log_of("run", {slip_, "train.steps=4"}), Not(HasSubstr(kChanged)));
  EXPECT_EQ(recorded(), "2");
  EXPECT_EQ(refusal_of("run/model"), "");
}

TEST_F(EditedAdapter, AResultThatIsWrittenAgainKeepsTheSummaryOfItsTraining) {
  train("run", {slip_});
  std::filesystem::remove_all(folder_ / "run/model");
  SlipAdapter::is_rebuilt = true;
  EXPECT_THAT(log_of("run", {slip_}), HasSubstr("gets no new scores"));
  EXPECT_THAT(refusal_of("run/model"), HasSubstr(kChanged));
}

TEST_F(EditedAdapter, OtherSettingsAreNoEdit) {
  train("run", {slip_, "optimizer.lr=0.1"});
  EXPECT_THAT(log_of("run", {slip_, "adapter.strength=5", "train.steps=3"}),
              Not(HasSubstr("of the adapter has changed")));
  ASSERT_EQ(shell("sed -i 's/strength: 5/strength: 2/' run/model/model.yaml"), 0);
  EXPECT_EQ(refusal_of("run/model"), "");
}

TEST_F(EditedAdapter, OneWithoutARepeatableResultIsReportedOnceAndNeverRefused) {
  for (const std::string slip : {"noise", "constant", "stale_cache"}) {
    SlipAdapter::is_rebuilt = false;
    const std::string log = log_of(slip, {slip_, "adapter.slip=" + slip, "optimizer.lr=0.1",
                                          "optimizer.ema=off", "train.save_every=1"});
    EXPECT_TRUE(says_once(log, "will not notice edits")) << log;
    SlipAdapter::is_rebuilt = true;
    EXPECT_EQ(refusal_of(slip + "/model"), "");
  }
}

TEST_F(EditedAdapter, TheCheckLeavesTheRandomGeneratorAlone) {
  train("run", {active_});
  const auto draw_after_loading = [&](bool allowed) {
    at::manual_seed(7);
    model::Network::load(folder_ / "run/model", {.allow_edited_adapter = allowed});
    return at::rand({});
  };
  EXPECT_TRUE(draw_after_loading(false).equal(draw_after_loading(true)));
}

// Every saved model would be refused if the fixed input or the projections changed.
TEST_F(EditedAdapter, AStoredSummaryIsReproduced) {
  model::ModelDescription about = model::read_model_description(folder_ / "base");
  about.adapter = "{name: probe, gains: [1, 1, 1]}";
  checkpoint::StateDict state =
      adapter_state(*make_adapter(model::adapter_document({}), about, at::kCPU));
  state["weight"] = at::eye(about.dit.dim);
  state["frozen"] = at::ones({1});
  const model::AdapterSummary now = model::AdapterProbe(about, at::kCPU).run(&state, {5, 8, 12});
  const auto stored = model::AdapterSummary::parse(
      "e757f6667469bac4:5:8:12:0.372:0.455:-0.0351:-0.571:0.0967:-0.152:-0.738:-0.444:-0.316:-0"
      ".0709:0.218:0.114:-0.161:0.183:0.000658:0.0539:-0.159:-0.637:0.11:-0.462:-0.97:-0.261:-0"
      ".219:0.261:0.959:-0.14:0.133:0.0879:-0.282:0.749:1.35:-0.297:-0.491:-0.205:0.527:-0.0114"
      ":-0.268:-0.455:-0.408:-0.346:-0.855:-0.561:-0.433:0.0457:-0.132:0.0756:0.0337:0.222:-0.1"
      "16:-0.0626:-0.275");
  ASSERT_TRUE(stored) << now.text();
  EXPECT_EQ(now.settings, stored.value_or(now).settings);
  EXPECT_EQ(now.difference_from(stored.value_or(now)), "") << now.text();
}

}  // namespace
}  // namespace oasis::train::testing
