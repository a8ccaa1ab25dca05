#include "infer/planned_scenes.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <exception>
#include <functional>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "core/gpu_memory.h"
#include "infer/cleaned_scenes.h"
#include "infer/repeat_resumer.h"
#include "infer/scene_driver.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::infer {
namespace {

/// Returns the memory budget. It is called before the first plan, and after running out of memory.
using BudgetSource = std::function<MemoryBudget()>;

std::unique_ptr<SceneDriver> drive_chain(const ModelChain& models, const SceneSettings& settings,
                                         const std::vector<ModelPlan>& plans) {
  auto last = drive_scenes(*models.back(), settings, plans.back());
  if (models.size() == 1) return last;
  if (models.back()->scale() == 1 && models.front()->scale() > 1) {
    throw Error(ExitCode::usage,
                fmt::format("--model A+B: {} is a x1 model and must come before {}",
                            models.back()->description(), models.front()->description()));
  }
  std::int64_t context = plans.back().chunk;
  // A streaming model depends on all earlier frames.
  if (context == 0) context = std::numeric_limits<std::int64_t>::max();
  // A per-frame model compares each frame with the one before, to recognise a repeat.
  if (models.back()->rules().frames_alone) context = reuses_in_chunks(*models[0], settings) ? 1 : 0;
  auto chain = std::make_unique<CleanedScenes>(
      drive_scenes(*models.front(), settings_in_chain(models, 0, settings), plans.front()),
      std::move(last), context);
  if (!reuses_in_chunks(*models.back(), settings)) return chain;
  return std::make_unique<RepeatResumer>(std::move(chain), plans.front().chunk + context);
}

/// Runs `step` and returns false if it ran out of memory.
template <typename Step>
bool has_memory_for(const Step& step) {
  try {
    step();
    return true;
  } catch (const std::exception& error) {
    if (!is_out_of_memory(error)) throw;
    return false;
  }
}

class PlannedScenes final : public SceneDriver {
 public:
  PlannedScenes(ModelChain models, SceneSettings settings, PlanRequest request, BudgetSource budget,
                std::optional<MemoryPlan> plan)
      : models_(std::move(models)),
        settings_(std::move(settings)),
        request_(std::move(request)),
        measure_(std::move(budget)),
        context_(models_.back()->rules().frames_alone ? 0 : settings_.overlap),
        given_(std::move(plan)) {
    std::vector<ModelPlan> plans;
    plans.reserve(models_.size());
    for (std::size_t i = 0; i < models_.size(); ++i) {
      plans.push_back(unconstrained_plan(*models_[i], settings_in_chain(models_, i, settings_)));
    }
    // This provisional driver validates the settings and answers queries until the first frame.
    follow(plans);
    copy_output(*driver_);
  }

  void begin(const Scene& scene) override {
    // Frames of a scene that was not ended are abandoned.
    if (is_open_) {
      held_.clear();
      settled_ = 0;
    }
    rest_ = scene;
    ++scene_;
    is_open_ = true;
    if (driver_) driver_->begin(scene);
  }

  void add_frame(const SceneFrame& frame) override {
    const Size size{frame.pixels.size(2), frame.pixels.size(1)};
    if (!budget_ || size != request_.frame || !driver_) plan_for(size);
    hold(frame);
    attempt([&] { driver_->add_frame(frame); });
  }

  void end_scene() override {
    is_open_ = false;
    if (driver_) attempt([&] { driver_->end_scene(); });
  }

  void flush() override {
    while (driver_ && !has_memory_for([&] { driver_->flush(); })) recover();
  }

  ModelWork work() const override {
    if (!driver_) return retired_;
    ModelWork sum = driver_->work();
    sum.clips += retired_.clips - clips_at_start_;
    return sum;
  }

 private:
  /// A source frame that may have to be upscaled again.
  struct HeldFrame {
    SceneFrame frame;
    std::int64_t number;  ///< the frame's index in the video
    std::int64_t scene;
  };

  /// Destroys the current driver to free its memory, and keeps its statistics.
  void retire() {
    retired_ = work();
    driver_.reset();
  }

  void follow(const std::vector<ModelPlan>& plans) {
    driver_ = drive_chain(models_, settings_, plans);
    driver_->send_to([this](const SceneFrame& frame) {
      emit(frame);
      settle_one();
    });
    clips_at_start_ = driver_->work().clips;
  }

  /// Plans for frames of `size`. Called for the first frame, and whenever the frame size changes.
  void plan_for(Size size) {
    if (driver_ && settled_ < held_.size()) {
      const bool was_open = std::exchange(is_open_, false);
      if (held_.back().scene == scene_) attempt([&] { driver_->end_scene(); });
      flush();
      is_open_ = was_open;
    }
    retire();
    held_.clear();
    settled_ = 0;
    const bool is_first = !budget_;
    if (is_first) budget_ = given_ ? given_->budget : measure_();
    if (std::exchange(request_.frame, size) == size && is_first && given_) {
      plan_ = *given_;
    } else {
      plan_ = plan_memory(models_, settings_, request_, *budget_);
      if (is_first && !request_.quiet && is_notable(plan_)) log::info("plan: {}", describe(plan_));
    }
    request_.recorded.clear();
    follow(plan_.models);
    driver_->begin(rest_);
  }

  void hold(const SceneFrame& frame) {
    const std::int64_t number = rest_.first++;
    if (rest_.done == 0) {
      held_.push_back({frame, number, scene_});
      return;
    }
    --rest_.done;
    if (settled_ < held_.size()) return;
    held_.push_back({frame, number, scene_});
    settle_one();
  }

  void settle_one() {
    if (settled_ == held_.size()) return;
    if (static_cast<std::int64_t>(settled_) < context_) {
      ++settled_;
    } else {
      held_.pop_front();
    }
  }

  template <typename Step>
  void attempt(const Step& step) {
    if (!has_memory_for(step)) recover();
  }

  /// After running out of memory, switches to ever smaller plans until the held frames replay
  /// successfully, which also completes the failed step.
  void recover() {
    if (request_.fixed_budget) {
      throw Error(ExitCode::out_of_memory, "out of memory with " + plan_.layout);
    }
    do {
      retire();
      budget_ = measure_();
      const auto smaller = smaller_plan(models_, settings_, request_, *budget_, plan_);
      if (!smaller) {
        throw Error(ExitCode::out_of_memory,
                    fmt::format("not enough memory even for {}: close other programs, or downscale "
                                "the input with --filter scale=W:H",
                                plan_.layout));
      }
      plan_ = *smaller;
      log::warn("out of memory: continuing with {}, which may look slightly different",
                plan_.layout);
      follow(plan_.models);
    } while (!has_memory_for([&] { replay(); }));
  }

  /// Feeds the held frames to a new driver. Those already finished (`settled_`) only give context.
  void replay() {
    const std::int64_t first_scene = settled_ < held_.size() ? held_[settled_].scene : scene_;
    for (; settled_ > 0 && held_.front().scene != first_scene; --settled_) held_.pop_front();
    const std::deque<HeldFrame> frames = held_;
    auto done = static_cast<std::int64_t>(settled_);
    std::int64_t scene = 0;  // 0: no scene has begun
    for (const HeldFrame& held : frames) {
      if (held.scene != scene) {
        if (scene != 0) driver_->end_scene();
        scene = held.scene;
        driver_->begin({held.number, std::exchange(done, 0) + (scene == scene_ ? rest_.done : 0)});
      }
      driver_->add_frame(held.frame);
    }
    if (scene != 0 && (scene != scene_ || !is_open_)) driver_->end_scene();
    if (scene != scene_ && is_open_) driver_->begin(rest_);
  }

  const ModelChain models_;
  const SceneSettings settings_;
  PlanRequest request_;
  const BudgetSource measure_;
  const std::int64_t context_;  ///< number of finished frames that are replayed as context
  const std::optional<MemoryPlan> given_;

  std::optional<MemoryBudget> budget_;
  MemoryPlan plan_;
  ModelWork retired_;  ///< statistics of earlier drivers
  std::int64_t clips_at_start_ = 0;

  std::int64_t scene_ = 0;  ///< the current scene's number, counted from 1
  Scene rest_;              ///< the frames of the present scene that are still to come
  bool is_open_ = false;
  std::deque<HeldFrame> held_;
  std::size_t settled_ = 0;  ///< leading frames of `held_` that are finished or not wanted

  /// Null after an error. It must be the last member, because it uses the others.
  std::unique_ptr<SceneDriver> driver_;
};

}  // namespace

std::unique_ptr<SceneModel> make_planned_scenes(const ModelChain& models,
                                                const SceneSettings& settings,
                                                const PlanRequest& request,
                                                std::optional<MemoryPlan> plan) {
  return std::make_unique<PlannedScenes>(
      models, settings, request, [models] { return measure_budget_of(models); }, std::move(plan));
}

std::unique_ptr<SceneModel> make_budgeted_scenes(const ModelChain& models,
                                                 const SceneSettings& settings) {
  return std::make_unique<PlannedScenes>(
      models, settings, PlanRequest{.keep_chunk = true},
      [bytes = settings.tiles.memory_budget] { return fixed_budget(bytes); }, std::nullopt);
}

}  // namespace oasis::infer
