// Runs the real training loop through random histories, and checks what docs/runs.md promises.
// OASIS_HISTORY=SEED repeats one history, and OASIS_HISTORIES=N draws more of them.
//
// A kill is a copy of the run folder from just before some file operation. That copy replaces the
// folder when the launch is over.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <csignal>
#include <functional>
#include <random>
#include <set>
#include <utility>

#include "core/interrupt.h"
#include "core/interrupt_scope.h"
#include "core/work_step.h"
#include "file_faults.h"
#include "oasis/core/log.h"
#include "support/error_of.h"
#include "support/temporary_folder.h"
#include "tiny_run.h"
#include "train/kinds/run_kind.h"
#include "train/run/disk_space.h"
#include "train/run/run_results.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

enum Fate : std::uint8_t {
  kUndisturbed,
  kStopped,
  kKilled,
  kFullDisk,
  kDiverges,
  kStoppedValidating,
  kLosesClips,
  kCannotDelete,
  kFates
};

/// The truth about a validated model. Its label is its index in `History::validated_`.
struct Validated {
  std::int64_t step = 0;
  int clips = 0;
  bool by_ssim = false;
  double psnr = 0, ssim = 0;

  double score(bool use_ssim) const { return use_ssim ? ssim : psnr; }
  double gain() const { return psnr - 28 - 0.25 * clips; }
};

/// Calls a function in each forward pass.
class WatchedModel final : public LabelledModel {
 public:
  WatchedModel(const std::size_t& label, std::function<void()> watch)
      : LabelledModel(label), watch_(std::move(watch)) {}

  Output forward(const at::Tensor& lq, const at::Tensor& condition) override {
    watch_();
    return LabelledModel::forward(lq, condition);
  }

 private:
  std::function<void()> watch_;
};

class History {
 public:
  explicit History(unsigned seed) : random_(seed) {
    config_.output = run_;
    config_.kind = custom_run();
    config_.precision = "fp32";
    config_.global_batch = config_.data.threads = config_.data.ahead = 1;
    config_.loss.latent = config_.loss.warp = 0;
    config_.data.validation = "clips";
    config_.keep_last = draw_between(1, 3);
    config_.save_every = draw_between(1, 4);
    config_.validate_every = draw_between(2, 5);
    config_.stop_after_skipped = draw_between(1, 4);
    note("seed {}: keep_last {}, save_every {}, validate_every {}, stop_after_skipped {}", seed,
         config_.keep_last, config_.save_every, config_.validate_every, config_.stop_after_skipped);
  }

  /// Returns what happened.
  std::string play() {
    for (int launch = 0; launch < 4 && !::testing::Test::HasFailure(); ++launch) {
      if (launch > 0) interfere();
      const bool is_refused = !test::error_of([&] { refuse_finished_model(run_); }).empty();
      EXPECT_EQ(is_refused, fs::exists(run_ / "model") && checkpoints().empty());
      if (is_refused) break;
      launch_run(/*is_first=*/launch == 0);
    }
    return story_;
  }

 private:
  std::int64_t draw_between(std::int64_t min, std::int64_t max) {
    return min + static_cast<std::int64_t>(random_() % (max - min + 1));
  }
  template <typename... Values>
  void note(fmt::format_string<Values...> text, Values&&... values) {
    story_ += fmt::format(text, std::forward<Values>(values)...) + "\n";
  }
  std::vector<std::int64_t> checkpoints() const { return checkpoint_steps(run_ / "checkpoints"); }
  std::int64_t newest() const { return checkpoints().empty() ? 0 : checkpoints().back(); }
  fs::path path_of(std::int64_t step) const { return run_ / "checkpoints" / checkpoint_name(step); }
  static std::size_t label_in(const fs::path& folder) {
    return std::strtoul(test::read_file(folder / "label.safetensors").c_str(), nullptr, 10);
  }

  /// What a user may do between two launches.
  void interfere() {
    if (draw_between(0, 4) == 0) note("validates on clips {}", ++clips_);
    if (draw_between(0, 7) == 0) note("selects by SSIM: {}", by_ssim_ = !by_ssim_);
    while (newest() > 0 && draw_between(0, 3) == 0) {
      note("deletes checkpoint {}", newest());
      if (newest() == good_) good_ = 0;
      fs::remove_all(path_of(newest()));
    }
  }

  void launch_run(bool is_first) {
    resumed_at_ = newest();
    config_.steps = resumed_at_ + draw_between(1, 12);
    config_.best.metric = by_ssim_ ? BestMetric::ssim : BestMetric::psnr;
    fate_ = static_cast<Fate>(draw_between(0, kFates - 1));
    fatal_step_ = draw_between(resumed_at_ + 1, config_.steps);
    if (resumed_at_ > 0 && fate_ != kDiverges && draw_between(0, 3) == 0) {
      config_.steps = fatal_step_ = resumed_at_;
    }
    countdown_ = draw_between(0, 25);
    step_ = resumed_at_;
    cut_short_at_ = 0;
    scored_.erase(scored_.upper_bound(resumed_at_), scored_.end());
    label_ = scored_.contains(resumed_at_) ? scored_.at(resumed_at_) : 0;
    peak_checkpoints_ = peak_models_ = 0;
    is_dead_ = false;
    constexpr std::array names = {"undisturbed",
                                  "stopped",
                                  "killed",
                                  "full disk",
                                  "diverges",
                                  "stopped while validating",
                                  "loses its validation clips",
                                  "cannot delete"};
    note("trains from {} to {}: {} (step {}, file operation {})", resumed_at_, config_.steps,
         names.at(fate_), fatal_step_, countdown_);
    const std::size_t first_label = validated_.size();
    const DiskNeed announced = disk_need(config_, /*checkpoint=*/3);  // A model then has size 1.

    // A step that a signal stops is saved before its `on_step`, which may wait for the next launch.
    const auto hook = [this] {
      if (fate_ == kStopped && pending_signal() != 0) after_step(fatal_step_);
    };
    Trainer trainer(config_,
                    std::make_shared<BreakingSamples>(fate_ == kDiverges ? fatal_step_ : -1),
                    c10::kCPU, std::make_shared<Comm>(),
                    [this](TrainableModel&, std::int64_t step) { return validate(step); },
                    {.model = [&](auto...) { return std::make_unique<WatchedModel>(label_, hook); },
                     .on_step = [this](StepInfo& info) { after_step(info.step); }});
    const InterruptScope forgets_the_signal;
    ImitatedFileSystem disk;
    if (fate_ == kCannotDelete) {
      disk.refusal = [](FileCall call, auto) { return call == FileCall::remove ? EBUSY : 0; };
    }
    watch_files([this](std::string_view path, bool) { return before_operation(path); });
    const std::string error = test::error_of([&] {
      trainer.resume();
      trainer.run();
    });
    watch_files({});
    disk.refusal = {};
    if (is_dead_) {
      fs::remove_all(run_);
      fs::rename(folder_.path() / "killed", run_);
    }
    check_nothing_is_lost();
    check_ending(error);
    if (fate_ != kUndisturbed) return;
    EXPECT_FALSE(fs::exists(run_ / ".oasis-trash"));
    ASSERT_TRUE(scored_.contains(step_)) << "the last step was not validated";
    ASSERT_TRUE(trainer.scores().last.has_value());
    if (label_ >= first_label) check_advice(trainer.scores());
    if (is_first) check_disk(announced);
  }

  ValidationResult validate(std::int64_t step) {
    after_step(step);  // `on_step` follows the validation.
    work_step();
    EXPECT_EQ(work_steps(), 0) << "validation counts as training progress";
    if (step >= fatal_step_ && (fate_ == kStoppedValidating || fate_ == kLosesClips)) {
      cut_short_at_ = step;
      if (fate_ == kLosesClips) throw Error(ExitCode::unreadable_input, "no clips");
      std::raise(SIGINT);
      throw_if_interrupted();
    }
    // No difference of these scores is within rounding of a margin.
    const double psnr = 24.005 + 0.93 * static_cast<double>(draw_between(0, 7)) +
                        0.06 * static_cast<double>(draw_between(0, 2));
    const double ssim = 0.8 + 0.0015 * static_cast<double>(draw_between(0, 5));
    label_ = validated_.size();
    const Validated& model = validated_.emplace_back(step, clips_, by_ssim_, psnr, ssim);
    if (step == 0) start_ = model;
    EXPECT_TRUE(step == 0 || !scored_.contains(step) || may_repeat_) << "validated twice: " << step;
    if (!is_dead_) scored_[step] = label_;
    may_repeat_ |= step > 0 && step == resumed_at_ && (fate_ == kKilled || fate_ == kFullDisk);
    if (!is_dead_)
      note("  model {} at step {}: PSNR {:.2f}, SSIM {:.4f}", label_, step, psnr, ssim);
    return {model.score(by_ssim_),
            {{"validation/psnr_y", psnr},
             {"validation/ssim_y", ssim},
             {"validation/gain_db", model.gain()},
             {"validation/weight", 1}}};
  }

  void after_step(std::int64_t step) {
    if (step == step_) return;
    EXPECT_EQ(step, step_ + 1) << "a run resumes from its newest checkpoint";
    if (step_ > 0 && step_ % config_.validate_every == 0 && !is_dead_) {
      EXPECT_TRUE(scored_.contains(step_)) << "step " << step_ << " was not validated";
    }
    step_ = step;
    if (fate_ == kStopped && step + 1 == fatal_step_) std::raise(SIGINT);
    if (is_dead_ || (fate_ == kDiverges && step >= fatal_step_)) return;
    const std::int64_t proved = step - config_.stop_after_skipped;
    if (proved >= resumed_at_ && fs::exists(path_of(proved))) good_ = proved;
  }

  bool before_operation(std::string_view path) {
    if (is_dead_ || !fs::exists(run_)) return true;
    check_nothing_is_lost();
    if (fate_ == kUndisturbed) measure_disk();
    if (step_ < fatal_step_ || countdown_-- > 0) return true;
    if (fate_ == kKilled) {
      note("  killed after step {}, before changing {}", step_, path);
      fs::copy(run_, folder_.path() / "killed", fs::copy_options::recursive);
      is_dead_ = true;
    }
    // The empty mark of a good checkpoint needs no space.
    return fate_ != kFullDisk || countdown_ < -20 || path.ends_with("proved.part");
  }

  void measure_disk() {
    const auto count = [](const fs::path& folder, const char* file) -> std::int64_t {
      std::error_code absent;
      return std::count_if(fs::directory_iterator(folder, absent), {},
                           [file](const auto& entry) { return fs::exists(entry.path() / file); });
    };
    peak_checkpoints_ = std::max(peak_checkpoints_, count(run_ / "checkpoints", "state.json"));
    peak_models_ = std::max(peak_models_, count(run_, "label.safetensors"));
  }

  bool is_set_aside(const std::string& name, std::size_t label) const {
    return std::any_of(fs::directory_iterator(run_), {}, [&](const fs::path& path) {
      return path.filename().string().starts_with(name + "-before-") && label_in(path) == label;
    });
  }

  void check_nothing_is_lost() {
    if (::testing::Test::HasFailure()) return;
    // At the last step, a full disk may cost the good checkpoint, once only the newest is left.
    const bool is_last_resort =
        fate_ == kFullDisk && step_ == config_.steps && checkpoints().size() == 1;
    if (is_last_resort && newest() > good_) good_ = 0;
    EXPECT_TRUE(fate_ != kFullDisk || newest() >= resumed_at_) << "lost the newest checkpoint";
    EXPECT_TRUE(good_ == 0 || fs::exists(path_of(good_))) << "lost the good checkpoint " << good_;
    for (const std::string name : {"model", "best"}) {
      const std::size_t now = label_in(run_ / name), before = std::exchange(labels_[name], now);
      if (before == 0 || before == now) continue;
      const Validated &old = validated_[before], &next = validated_[now];
      const bool succeeds = name == "model"
                                ? old.step <= resumed_at_
                                : old.clips == next.clips && old.by_ssim == next.by_ssim &&
                                      next.score(by_ssim_) > old.score(by_ssim_);
      if (now == 0 || !succeeds) set_aside_.emplace(name, before);
    }
  }

  void check_ending(const std::string& error) {
    for (const auto& [name, label] : set_aside_) {
      EXPECT_TRUE(is_set_aside(name, label)) << name << "/ has lost model " << label;
    }
    for (const std::int64_t step : checkpoints()) EXPECT_NO_THROW(read_checkpoint(path_of(step)));
    if (fate_ == kDiverges) {
      EXPECT_NE(error.find("has diverged"), std::string::npos) << error;
      EXPECT_TRUE(good_ == 0 || newest() == good_) << "the last good checkpoint is " << good_;
    } else if (fate_ != kFullDisk && !is_dead_) {
      EXPECT_EQ(error, fate_ == kLosesClips && cut_short_at_ > 0 ? "no clips" : "");
      EXPECT_TRUE(cut_short_at_ == 0 || cut_short_at_ == step_) << "it trained on to " << step_;
      EXPECT_EQ(newest(), step_);
      // The good checkpoint keeps up with a healthy run.
      const std::int64_t lag = 2 * (config_.stop_after_skipped + config_.save_every);
      EXPECT_TRUE(step_ - resumed_at_ <= lag || step_ - good_ <= lag) << "stuck at " << good_;
    }
  }

  void check_disk(const DiskNeed& announced) const {
    EXPECT_LE(peak_checkpoints_, announced.checkpoints);
    EXPECT_LE(peak_models_, announced.models);
    if (config_.steps % config_.save_every != 0 || config_.save_every < config_.stop_after_skipped)
      return;
    EXPECT_LE(announced.checkpoints, config_.keep_last + 1);
  }

  /// Judges the advice by the models that are really in the folders.
  void check_advice(const RunScores& scores) {
    const std::map<std::string, Validated> models = {{"", start_},
                                                     {"best", validated_[labels_["best"]]},
                                                     {"model", validated_[labels_["model"]]}};
    const auto score = [&](const std::string& name) { return models.at(name).score(by_ssim_); };
    EXPECT_GE(score("best"), score("model"));
    const bool is_comparable = start_.clips == clips_;
    const double start = is_comparable ? score("") : -HUGE_VAL;
    const double top = std::max(start, score("best")), behind = top - score("model");
    const bool beats_start = score("model") > start;
    for (const bool has_lpips_loss : {false, true}) {
      const Advice advice = advise(scores, has_lpips_loss);
      const bool keeps_model = behind <= (by_ssim_ ? 0.002 : has_lpips_loss ? 2 : 0.1);
      EXPECT_EQ(advice.folder, keeps_model ? "model" : top > start ? "best" : "");
      EXPECT_EQ(advice.verdict.has_value(), is_comparable);
      EXPECT_EQ(advice.verdict == Verdict::better, is_comparable && keeps_model && beats_start);
      EXPECT_EQ(advice.as_default, !advice.folder.empty() && models.at(advice.folder).gain() >= -2);
    }
  }

  std::mt19937 random_;
  std::string story_;
  test::TemporaryFolder folder_;
  fs::path run_ = folder_.path() / "run";
  TrainConfig config_;
  int clips_ = 0;
  bool by_ssim_ = false;

  // What must be on the disk. Label 0 and step 0 mean none.
  std::vector<Validated> validated_{1};
  Validated start_;
  std::size_t label_ = 0;
  std::map<std::string, std::size_t> labels_;
  std::set<std::pair<std::string, std::size_t>> set_aside_;
  std::int64_t good_ = 0;
  std::map<std::int64_t, std::size_t> scored_;  ///< the labels of the validated steps
  bool may_repeat_ = false;  ///< a made-up validation may not have reached its checkpoint

  // The current launch.
  Fate fate_ = kUndisturbed;
  std::int64_t resumed_at_ = 0, step_ = 0, fatal_step_ = 0, countdown_ = 0;
  std::int64_t peak_checkpoints_ = 0, peak_models_ = 0;
  std::int64_t cut_short_at_ = 0;  ///< the step whose validation did not finish
  bool is_dead_ = false;
};

TEST(RunHistories, KeepEveryPromise) {
  log::set_level(log::Level::off);
  Progress::silence(true);
  std::signal(SIGINT, [](int) {});
  const char *only = std::getenv("OASIS_HISTORY"), *many = std::getenv("OASIS_HISTORIES");
  const int first = only == nullptr ? 0 : std::atoi(only);
  const int count = only != nullptr ? 1 : many == nullptr ? 100 : std::atoi(many);
  int with_kills = 0;
  for (int seed = first; seed < first + count; ++seed) {
    const std::string story = History(seed).play();
    ASSERT_FALSE(HasFailure()) << story;
    with_kills += story.find("killed after") == std::string::npos ? 0 : 1;
  }
  EXPECT_GE(with_kills, count / 10) << "the file operations are not being watched";
}

}  // namespace
}  // namespace oasis::train
