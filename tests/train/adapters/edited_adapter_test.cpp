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
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(refusal_of(slip + "/model"), "");
    EXPECT_TRUE(says_once(::testing::internal::GetCapturedStderr(), "go unnoticed"));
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
      "e757f6667469bac4:5:8:12:0.3243:0.4547:0.5866:-0.5711:0.09672:-0.1516:-0.7381:-0.4442:-0."
      "3161:-0.3935:0.2181:0.1144:-0.2345:0.1833:0.0006576:0.05394:-0.1321:-0.6369:0.11:-0.4623"
      ":-0.97:-0.2607:-0.2189:1.892:5.39:2.659:0.1328:0.08791:-0.2817:0.7493:1.349:-0.2966:-0.4"
      "91:-0.2051:0.4797:-0.01142:0.3535:-0.4546:-0.4082:-0.3458:-0.8546:-0.5607:-0.4326:-0.277"
      ":-0.1315:0.07555:-0.04031:0.2221:-0.1159:-0.06258:-0.2486");
  ASSERT_TRUE(stored) << now.text();
  EXPECT_EQ(now.settings, stored.value_or(now).settings);
  EXPECT_EQ(now.difference_from(stored.value_or(now)), "") << now.text();
}

}  // namespace
}  // namespace oasis::train::testing
