#include "infer/memory/memory_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "infer/frame_queues.h"
#include "media/yuv_image.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::infer {
namespace {

/// Which plans of model `index` are acceptable.
using PlanFilter = std::function<bool(std::size_t index, const CostedPlan&)>;
using PlanFit = std::function<bool(const MemoryNeed&)>;

std::string gigabytes(std::int64_t bytes) {
  return fmt::format("{:.2f} GB", static_cast<double>(bytes) / 1e9);
}

std::string record_of(const ModelPlan& plan) {
  std::string text = fmt::format("{}/{}/{}x{}/{}", plan.chunk, plan.overlap, plan.tile.width,
                                 plan.tile.height, plan.on_host ? "host" : "device");
  if (plan.dit_tiles > 0) text += fmt::format("/{}x{}", plan.dit_tile.width, plan.dit_tile.height);
  return text;
}

/// The part of `MemoryPlan::record` for one model; empty if there is none.
std::string recorded_part(const std::string& record, std::size_t index) {
  const std::size_t plus = record.find('+');
  if (index == 0) return record.substr(0, plus);
  return plus == std::string::npos ? std::string() : record.substr(plus + 1);
}

std::string layout_of(const ModelPlan& plan, std::int64_t scale) {
  std::string text = plan.chunk == 0   ? "streaming"
                     : plan.chunk == 1 ? "frame by frame"
                                       : fmt::format("{} frames at a time", plan.chunk);
  const auto tiles = [scale](std::int64_t count, Size tile) {
    return fmt::format(" in {} tiles of {}x{}", count, scale * tile.width, scale * tile.height);
  };
  if (plan.dit_tiles > 0) {
    text += ", the DiT" +
            (plan.dit_tiles == 1 ? " untiled" : tiles(plan.dit_tiles, plan.dit_tile)) +
            ", the decoder";
  }
  if (plan.tiles == 1 && plan.dit_tiles == 0) text += ',';
  text += plan.tiles == 1 ? " untiled" : tiles(plan.tiles, plan.tile);
  if (plan.on_host) text += plan.chunk == 0 ? ", caches in RAM" : ", staged in RAM";
  return text;
}

/// Whether `plan` is clearly smaller than `failed`, judged by chunk and tile sizes rather than by
/// the models' cost estimates.
bool is_step_down(const ModelPlan& plan, const ModelPlan& failed) {
  if (failed.chunk == 0) return plan.chunk > 0 || (plan.on_host && !failed.on_host);
  const auto volume = [](const ModelPlan& of) {
    return of.chunk * std::max(frame_bytes(of.dit_tile), frame_bytes(of.tile));
  };
  return plan.chunk > 0 && volume(plan) <= volume(failed) / 5 * 3 &&
         plan.chunk * frame_bytes(plan.tile) <= failed.chunk * frame_bytes(failed.tile);
}

/// Combines the possible plans of a chain's models.
class PlanSearch {
 public:
  PlanSearch(const ModelChain& models, const SceneSettings& settings, const PlanRequest& request,
             const MemoryBudget& budget)
      : models_(models), settings_(settings), request_(request), budget_(budget) {
    for (std::size_t i = 0; i < models.size(); ++i) {
      plans_.push_back(possible_plans(*models[i], settings_in_chain(models, i, settings),
                                      {request.frame, request.frames, request.hdr}));
    }
  }

  /// Returns the accepted plan that fits and has the least work for the last model, and then for
  /// the first model.
  std::optional<MemoryPlan> least_work(const PlanFilter& accepts, const PlanFit& fits) const {
    std::int64_t tried = MemoryBudget::kUnlimited;
    for (const CostedPlan& last : plans_.back()) {
      if (!accepts(plans_.size() - 1, last)) continue;
      const MemoryNeed alone = need_of(nullptr, last);
      if (!fits(alone)) continue;
      if (plans_.size() == 1) return plan_of(nullptr, last);
      // Skip plans that leave the first model no more memory than one that was already tried.
      if (alone.device >= tried) continue;
      tried = alone.device;
      for (const CostedPlan& first : plans_.front()) {
        if (accepts(0, first) && fits(need_of(&first, last))) return plan_of(&first, last);
      }
    }
    return std::nullopt;
  }

  std::optional<MemoryPlan> least_work(const PlanFilter& accepts, double of_margin = 1) const {
    return least_work(accepts,
                      [&](const MemoryNeed& need) { return budget_.holds(need, of_margin); });
  }

  /// Returns the accepted plan that needs the least memory, preferring plans that fit in host RAM.
  std::optional<MemoryPlan> least_memory(const PlanFilter& accepts) const {
    const auto least = [&](std::size_t index, const auto& need_with) {
      const auto rank = [&](const CostedPlan& plan) {
        const MemoryNeed need = need_with(plan);
        const bool held = budget_.host_holds(need);
        return std::pair(!held, held ? budget_.on_device(need) : need.host);
      };
      const CostedPlan* best = nullptr;
      for (const CostedPlan& plan : plans_[index]) {
        if (accepts(index, plan) && (best == nullptr || rank(plan) < rank(*best))) best = &plan;
      }
      return best;
    };
    const CostedPlan* last =
        least(plans_.size() - 1, [&](const CostedPlan& of) { return need_of(nullptr, of); });
    if (last == nullptr) return std::nullopt;
    if (plans_.size() == 1) return plan_of(nullptr, *last);
    const CostedPlan* first = least(0, [&](const CostedPlan& of) { return need_of(&of, *last); });
    return first == nullptr ? std::nullopt : std::optional(plan_of(first, *last));
  }

  const std::vector<CostedPlan>& plans_of(std::size_t index) const { return plans_[index]; }

 private:
  /// Returns the peak memory of a chain's plans; `first` is null for a single model. The last model
  /// runs while the first one delivers a frame.
  MemoryNeed need_of(const CostedPlan* first, const CostedPlan& last) const {
    const ModelCost before = first == nullptr ? ModelCost() : first->cost;
    const ModelCost& cost = last.cost;
    const std::int64_t finishing = std::max(cost.working, cost.delivering + post_processing_);
    const std::int64_t queued = queued_bytes(std::max(before.burst, cost.burst));
    const std::int64_t held = before.held + cost.held + staged_bytes();
    return {held + std::max(before.working, before.delivering + finishing),
            before.host + cost.host + queued, before.pinned + cost.pinned + (on_gpu_ ? queued : 0)};
  }

  /// The bytes of the temporary frames in `OutputChain` and `FrameTransfer`.
  std::int64_t post_processing_bytes() const {
    const std::int64_t frame = frame_bytes(request_.frame, models_.back()->scale());
    const bool corrects = !settings_.color_fix.empty() && settings_.color_fix != "none";
    const std::int64_t halves = request_.yuv_bytes > 0 ? 4 : 5;  // RGB is rounded to 16 bits
    return std::max((corrects || request_.hdr ? 7 : 3) * frame,
                    frame + frame_bytes(request_.output) / 2 * halves);
  }

  /// The bytes of the YUV frames in a GPU's copy streams. A source has at most 3 bytes per pixel.
  std::int64_t staged_bytes() const {
    if (!on_gpu_ || request_.output == Size{}) return 0;
    return static_cast<std::int64_t>(kStagedFrames) *
           (frame_bytes(request_.frame) / 4 + request_.yuv_bytes);
  }

  /// The bytes of the frames queued between the stages of `upscale_frames`, if the model finishes
  /// `burst` frames at once.
  std::int64_t queued_bytes(std::int64_t burst) const {
    if (request_.output == Size{}) return 0;
    const auto in_transit = [this](Size size, std::int64_t yuv_bytes) {
      if (!on_gpu_) return yuv_bytes > 0 ? yuv_bytes : frame_bytes(size);
      // RGB is transferred in 16 bits. Pinned allocations are rounded up to powers of two.
      const auto bytes = yuv_bytes > 0 ? yuv_bytes + media::kYuvPadding : frame_bytes(size) / 2;
      return static_cast<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(bytes)));
    };
    constexpr auto queue = static_cast<std::int64_t>(kQueueFrames);
    const std::int64_t batch = std::min(burst, frames_per_batch(request_.output));
    const std::int64_t frames = 2 * batch + queue;
    // Source frames are counted as RGB, because a video may switch to RGB at any frame.
    return (queue + 2) * in_transit(request_.frame, 0) +
           (request_.frames > 0 ? std::min(frames, request_.frames) : frames) *
               in_transit(request_.output, request_.yuv_bytes);
  }

  MemoryPlan plan_of(const CostedPlan* first, const CostedPlan& last) const {
    MemoryPlan plan{{last.plan}, need_of(first, last), budget_, {}, !last.keeps_chunk};
    if (first != nullptr) {
      plan.models.insert(plan.models.begin(), first->plan);
      plan.shortened = plan.shortened || !first->keeps_chunk;
      plan.layout = layout_of(first->plan, models_.front()->scale()) + ", then ";
    }
    plan.layout += layout_of(last.plan, models_.back()->scale());
    return plan;
  }

  const ModelChain& models_;
  const SceneSettings& settings_;
  const PlanRequest& request_;
  const MemoryBudget& budget_;
  const bool on_gpu_ = !models_.back()->device().is_cpu();
  const std::int64_t post_processing_ = post_processing_bytes();
  std::vector<std::vector<CostedPlan>> plans_;  ///< the possible plans of each model
};

PlanFilter chunk_filter(const PlanRequest& request) {
  return [keeps = request.keep_chunk](std::size_t, const CostedPlan& plan) {
    return plan.keeps_chunk || !keeps;
  };
}

/// Returns a plan that fits with the whole margin, if there is one. On the CPU the margin is
/// optional, and the fallback is the plan with the least memory.
std::optional<MemoryPlan> fitting_plan(const PlanSearch& search, const PlanFilter& accepts,
                                       const MemoryBudget& budget) {
  if (auto plan = search.least_work(accepts)) return plan;
  if (budget.kind == MemoryBudget::Kind::gpu) return std::nullopt;
  auto plan = search.least_memory(accepts);
  if (plan && budget.kind == MemoryBudget::Kind::cpu && !budget.holds(plan->need, 0)) plan.reset();
  return plan;
}

/// Returns advice for a request that does not fit. Advice that can be verified by planning again
/// comes first.
std::vector<std::string> remedies(const ModelChain& models, const SceneSettings& settings,
                                  const PlanRequest& request, const MemoryBudget& budget) {
  const auto fits = [&](const PlanRequest& other, const MemoryBudget& within) {
    return fitting_plan(PlanSearch(models, settings, other, within), chunk_filter(other), within);
  };
  std::vector<std::string> advice;
  PlanRequest changed = request;
  changed.keep_chunk = false;
  if (const auto plan = request.keep_chunk ? fits(changed, budget) : std::nullopt) {
    std::int64_t chunk = settings.chunk;
    for (const ModelPlan& each : plan->models) {
      if (each.chunk > 1) chunk = std::min(chunk, each.chunk);
    }
    advice.push_back(
        fmt::format("use --chunk {} --overlap {}", chunk, std::min(settings.overlap, chunk / 2)));
  }
  // This process's CUDA context, which `budget.others` includes.
  constexpr std::int64_t context = 600'000'000;
  MemoryBudget emptied = budget;
  emptied.device += budget.others - context;
  if (budget.others > context && fits(request, emptied)) {
    advice.push_back(fmt::format("close the other programs that hold {} of VRAM",
                                 gigabytes(budget.others - context)));
  }
  changed = request;
  const std::int64_t scale = models.back()->scale();
  const auto reduced = [](Size size) {
    return Size{size.width * 3 / 8 * 2, size.height * 3 / 8 * 2};
  };
  while (std::min(changed.frame.width, changed.frame.height) >= 64) {
    if (frame_bytes(changed.output) == frame_bytes(changed.frame, scale)) {
      changed.output = {scale * reduced(changed.frame).width,
                        scale * reduced(changed.frame).height};
    }
    changed.frame = reduced(changed.frame);
    if (!fits(changed, budget)) continue;
    advice.push_back(fmt::format("downscale the input with --filter scale={}:{}",
                                 changed.frame.width, changed.frame.height));
    break;
  }
  if (budget.kind == MemoryBudget::Kind::gpu && !budget.shared) {
    advice.emplace_back("choose a smaller --model or --device cpu");
  } else {
    advice.emplace_back("free some RAM or raise --max-memory");
  }
  return advice;
}

std::string shortage(const MemoryPlan& least) {
  const MemoryBudget& budget = least.budget;
  if (!budget.host_holds(least.need)) {
    return fmt::format("needs {} of RAM, too much of the {} that are free",
                       gigabytes(least.need.host), gigabytes(budget.host));
  }
  if (budget.kind == MemoryBudget::Kind::cpu) {
    return fmt::format("needs {} of RAM, and {} are free", gigabytes(budget.on_device(least.need)),
                       gigabytes(budget.device));
  }
  return fmt::format("needs {} of {} in addition to {} of weights, and {} are free",
                     gigabytes(budget.on_device(least.need) + budget.margin(least.need)),
                     budget.shared ? "shared RAM" : "VRAM", gigabytes(budget.weights),
                     gigabytes(budget.device));
}

/// Returns the recorded plan if it fits, otherwise a plan with the same chunk length and overlap.
std::optional<MemoryPlan> recorded_plan(const PlanSearch& search, const std::string& record,
                                        const MemoryBudget& budget) {
  const PlanFilter same = [&](std::size_t index, const CostedPlan& plan) {
    return record_of(plan.plan) == recorded_part(record, index);
  };
  // The margin is reduced, so that slightly less free memory does not change the plan.
  if (auto plan = search.least_work(same, budget.kind == MemoryBudget::Kind::gpu ? 0.5 : 0.0)) {
    return plan;
  }
  const PlanFilter same_chunks = [&](std::size_t index, const CostedPlan& plan) {
    return recorded_part(record, index)
        .starts_with(fmt::format("{}/{}/", plan.plan.chunk, plan.plan.overlap));
  };
  return search.least_work(same_chunks);
}

}  // namespace

std::string MemoryPlan::record() const {
  std::string text;
  for (const ModelPlan& plan : models) {
    if (!text.empty()) text += '+';
    text += record_of(plan);
  }
  return text;
}

MemoryPlan plan_memory(const ModelChain& models, const SceneSettings& settings,
                       const PlanRequest& request, const MemoryBudget& budget) {
  const PlanSearch search(models, settings, request, budget);
  const PlanFilter chunks = chunk_filter(request);
  const PlanFilter requested = [&](std::size_t index, const CostedPlan& plan) {
    return plan.keeps_tile && chunks(index, plan);
  };
  const bool names_tile = settings.tiles.tile != Size{};
  std::optional<MemoryPlan> plan;
  if (!request.recorded.empty()) plan = recorded_plan(search, request.recorded, budget);
  if (!plan) plan = fitting_plan(search, requested, budget);
  const bool retiles = !plan && names_tile;
  if (retiles) plan = fitting_plan(search, chunks, budget);
  if (!plan) {
    const auto least = search.least_memory(chunks);
    throw Error(ExitCode::out_of_memory,
                fmt::format("not enough memory for frames of {}x{}: the smallest plan {}; {}",
                            request.frame.width, request.frame.height,
                            least ? shortage(*least) : "does not fit",
                            fmt::join(remedies(models, settings, request, budget), ", or ")));
  }
  if (!request.recorded.empty() && plan->record() != request.recorded) {
    log::warn("the tiles that this job began with do not fit here: continuing with {}",
              plan->layout);
  } else if (retiles) {
    log::warn(
        "--tile does not fit in memory{}: using {}",
        budget.kind == MemoryBudget::Kind::gpu ? ", or needs a tensor of over 2^31 elements" : "",
        plan->layout);
  }
  return *plan;
}

MemoryPlan plan_memory(const ModelChain& models, const SceneSettings& settings,
                       const PlanRequest& request) {
  return plan_memory(models, settings, request,
                     request.fixed_budget ? *request.fixed_budget : measure_budget_of(models));
}

std::optional<MemoryPlan> smaller_plan(const ModelChain& models, const SceneSettings& settings,
                                       const PlanRequest& request, const MemoryBudget& budget,
                                       const MemoryPlan& failed) {
  const PlanSearch search(models, settings, request, budget);
  std::vector<bool> shrinks;
  shrinks.reserve(models.size());
  for (std::size_t i = 0; i < models.size(); ++i) {
    shrinks.push_back(std::ranges::any_of(search.plans_of(i), [&](const CostedPlan& plan) {
      return is_step_down(plan.plan, failed.models[i]);
    }));
  }
  if (std::ranges::count(shrinks, true) == 0) return std::nullopt;
  const PlanFilter smaller = [&](std::size_t index, const CostedPlan& plan) {
    const ModelPlan& before = failed.models[index];
    return shrinks[index] ? is_step_down(plan.plan, before) : plan.plan == before;
  };
  const PlanFit clearly_less = [&](const MemoryNeed& need) {
    return budget.holds(need) && need.device <= failed.need.device / 5 * 4;
  };
  if (auto plan = search.least_work(smaller, clearly_less)) return plan;
  if (auto plan = search.least_work(smaller)) return plan;
  return search.least_memory(smaller);
}

std::string describe(const MemoryPlan& plan) {
  const MemoryBudget& budget = plan.budget;
  const std::int64_t bytes = budget.on_device(plan.need);
  if (budget.kind != MemoryBudget::Kind::gpu) {
    return fmt::format("{}; about {}", plan.layout, gigabytes(bytes));
  }
  return fmt::format("{}; VRAM {} (weights {}) + margin {}, of {} free; RAM {} ({} pinned){}",
                     plan.layout, gigabytes(budget.weights + plan.need.device),
                     gigabytes(budget.weights), gigabytes(budget.margin(plan.need)),
                     gigabytes(budget.weights + budget.device), gigabytes(plan.need.host),
                     gigabytes(plan.need.pinned), budget.shared ? ", from the same memory" : "");
}

bool is_notable(const MemoryPlan& plan) {
  return plan.budget.kind == MemoryBudget::Kind::gpu ||
         std::ranges::any_of(plan.models,
                             [](const ModelPlan& each) {
                               return each.tiles > 1 || each.dit_tiles > 1 || each.on_host;
                             }) ||
         plan.shortened;
}

MemoryBudget measure_budget_of(const ModelChain& models) {
  std::vector<c10::Device> devices;
  for (const model::ClipModel* copy : models.back()->copies()) devices.push_back(copy->device());
  return measure_budget(devices);
}

SceneSettings settings_in_chain(const ModelChain& models, std::size_t index,
                                SceneSettings settings) {
  if (index + 1 == models.size()) return settings;
  settings.repeats = 1;
  settings.state_tag = "first-";
  // For a second model that sees several frames, a resumed run must reproduce earlier frames, for
  // which no state of the stabiliser is kept.
  settings.stabilise = settings.stabilise && models.back()->rules().frames_alone;
  return settings;
}

}  // namespace oasis::infer
