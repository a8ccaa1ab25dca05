#include "train/training_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/format_size.h"
#include "core/gpu_inventory.h"
#include "core/gpu_memory.h"
#include "core/memory.h"
#include "model/oasis/flop_count.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/memory_plan.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

// Assumed speeds of a GPU and of its bus to the host. They are used only to rank the memory plans
// by the time that each adds to a step.
constexpr double kGpuMacsPerSecond = 30e12;
constexpr double kBusBytesPerSecond = 20e9;

double in_gb(std::int64_t bytes) { return static_cast<double>(bytes) / 1e9; }

/// Returns the bytes of RAM for the data loaders of all ranks on this machine: their working
/// memory, plus the prefetched samples if `data.ahead` is `auto`.
std::int64_t loader_need(const TrainConfig& config, const TrainingRoom& budget) {
  const DataConfig& data = config.data;
  return budget.local_ranks *
         (std::min(data.threads, data.ahead) * loader_thread_bytes(config) +
          (data.automatic_ahead ? prefetch_bytes(config, data.ahead, budget.world) : 0));
}

/// Returns the host RAM in bytes for the offloaded optimizer state, the data loader, and the copies
/// of the weights from which rank 0 writes a model.
std::int64_t host_need(std::int64_t trained, const TrainConfig& config, bool offload,
                       const TrainingRoom& budget) {
  const DataConfig& data = config.data;
  const std::int64_t prefetch =
      data.automatic_ahead ? 0 : prefetch_bytes(config, data.ahead, budget.world);
  const std::int64_t state = offload ? optimizer_bytes(trained, config, budget.world) : 0;
  const std::int64_t sets = config.optimizer.ema_decay ? 2 : 1;
  const std::int64_t gathered = offload && budget.world == 1 ? 0 : 4 * sets * trained;
  return budget.local_ranks * (state + prefetch) + loader_need(config, budget) + gathered +
         2 * trained;
}

/// Estimates the seconds that a plan's gradient checkpointing and offloading add to a step.
double added_seconds(const TrainingPlan& plan, const model::StageMacs& macs,
                     const ParameterCounts& counts, const TrainConfig& config, int world) {
  const double again = (plan.recompute == Recompute::off ? 0 : macs.dit.total()) +
                       (plan.recompute == Recompute::all ? macs.decode : 0);
  const std::int64_t moved = plan.offload ? 2 * optimizer_bytes(counts.trained, config, world) : 0;
  return again * static_cast<double>(config.global_batch) / world / kGpuMacsPerSecond +
         static_cast<double>(moved) / kBusBytesPerSecond;
}

struct SettingChange {
  std::string text;
  std::function<void(TrainConfig&)> apply;
};

/// Lists the settings that can reduce memory use, the least harmful first. Each inner list has
/// increasingly strong changes to one setting, such as ever fewer frames.
std::vector<std::vector<SettingChange>> memory_savings(const TrainConfig& config) {
  std::vector<std::vector<SettingChange>> ways;
  const auto offer = [&ways](bool possible, const SettingChange& change) {
    if (possible) ways.push_back({change});
  };
  offer(config.recompute == Recompute::off || config.recompute == Recompute::dit,
        {"train.recompute=auto", [](TrainConfig& c) { c.recompute = Recompute::automatic; }});
  offer(config.offload != Offload::automatic,
        {"train.offload=auto", [](TrainConfig& c) { c.offload = Offload::automatic; }});
  offer(config.micro_batch > 1, {"batch.micro=1", [](TrainConfig& c) { c.micro_batch = 1; }});
  offer(config.precision == "fp32",
        {"precision=bf16", [](TrainConfig& c) { c.precision = "bf16"; }});
  offer(config.optimizer.ema_decay.has_value(),
        {"optimizer.ema=off", [](TrainConfig& c) { c.optimizer.ema_decay.reset(); }});
  offer(!config.lora && trains_dit(config.parts),
        {"lora.rank=32", [](TrainConfig& c) { c.lora = LoraOptions(); }});
  ways.emplace_back();
  for (std::int64_t frames = config.data.frames; frames > 5;) {
    frames = frames > 33 ? frames / 8 * 4 + 1 : frames - 4;
    ways.back().push_back({fmt::format("data.frames={}", frames),
                           [frames](TrainConfig& c) { c.data.frames = frames; }});
  }
  ways.emplace_back();
  for (const std::int64_t eighths : {6, 4, 3, 2, 1}) {
    const auto side = [eighths](std::int64_t full) {
      return std::max<std::int64_t>(64, full * eighths / 8 / 16 * 16);
    };
    const std::int64_t width = side(config.data.width), height = side(config.data.height);
    ways.back().push_back({fmt::format("data.width={} --set data.height={}", width, height),
                           [width, height](TrainConfig& c) {
                             c.data.width = width;
                             c.data.height = height;
                           }});
  }
  return ways;
}

TrainingRoom budget_of_this_rank(c10::Device device, int world) {
  const FreeVram vram = free_vram(device);
  return {TrainingRoom::usable_vram(vram.free, vram.total), available_memory(), world,
          std::min(world, gpu_count()), vram.shared};
}

/// Returns the smallest free VRAM and RAM of any rank, so that all ranks choose the same memory
/// plan. It is also a barrier: no rank allocates before all have measured.
TrainingRoom budget_of_all_ranks(c10::Device device, Comm& comm) {
  TrainingRoom budget = budget_of_this_rank(device, comm.world());
  budget.vram = std::ranges::min(comm.all_gather(budget.vram));
  budget.host = std::ranges::min(comm.all_gather(budget.host));
  budget.shared = std::ranges::max(comm.all_gather(std::int64_t{budget.shared ? 1 : 0})) > 0;
  return budget;
}

std::string plan_shortage(const TrainingPlan& plan, const TrainingRoom& budget) {
  if (plan.of_vram(budget) > budget.vram) {
    return fmt::format("training needs about {:.1f} GB of {}, but {:.1f} GB are usable",
                       in_gb(plan.of_vram(budget)), budget.shared ? "shared RAM" : "VRAM",
                       in_gb(std::max<std::int64_t>(budget.vram, 0)));
  }
  return fmt::format(
      "training with the optimizer state in host RAM needs about {:.1f} GB there, but {:.1f} GB "
      "are available",
      in_gb(plan.host), in_gb(budget.host));
}

bool fixes_plan(const TrainConfig& config) {
  return config.recompute != Recompute::automatic && config.offload != Offload::automatic;
}

TrainingPlan fitting_plan(const TrainConfig& config, const TrainingRoom& budget) {
  const auto about = describe_start(config);
  const TrainingPlan plan = fastest_plan(about, config, budget);
  if (plan.fits(budget) || fixes_plan(config)) return plan;
  const std::string settings = settings_that_fit(about, config, budget);
  throw Error(ExitCode::out_of_memory,
              fmt::format("{}: {}", plan_shortage(plan, budget),
                          settings.empty() ? "no setting makes this model fit; free some memory or "
                                             "use a larger GPU"
                                           : "it would fit with " + settings));
}

TrainingPlan fitting_plan(const AdamW::Parameters& trained, const TrainConfig& config,
                          const TrainingRoom& budget) {
  const TrainingPlan plan = fastest_plan(trained, config, budget);
  if (plan.fits(budget)) return plan;
  throw Error(
      ExitCode::out_of_memory,
      fmt::format("{}, even before the model's activations: {}", plan_shortage(plan, budget),
                  config.offload == Offload::automatic
                      ? "train fewer parameters, or free some memory"
                      : "try --set train.offload=auto"));
}

TrainingPlan plan_for_cpu(const TrainConfig& config) {
  TrainingPlan plan;
  if (config.recompute != Recompute::automatic) plan.recompute = config.recompute;
  plan.offload = config.offload == Offload::on;
  return plan;
}

const char* state_location(const TrainingPlan& plan) {
  return plan.offload ? "in host RAM" : "on the GPU";
}

const char* sharing_note(const TrainingRoom& budget) {
  return budget.shared ? " from the same memory" : "";
}

}  // namespace

TrainingPlan fastest_plan(const model::ModelDescription& about, const TrainConfig& config,
                          const TrainingRoom& budget) {
  const DataConfig& data = config.data;
  const model::StageMacs macs =
      model::stage_macs(about, model::latent_of(data.frames, data.height / 4, data.width / 4));
  ParameterCounts counts = count_parameters(about, config.parts, config.lora);
  counts.trained += config.added_parameters();
  std::vector<TrainingPlan> plans;
  TrainConfig fixed = config;
  for (const Offload offload : {Offload::off, Offload::on}) {
    if (config.offload != Offload::automatic && config.offload != offload) continue;
    for (const Recompute recompute : {Recompute::off, Recompute::dit, Recompute::all}) {
      if (config.recompute != Recompute::automatic && config.recompute != recompute) continue;
      fixed.offload = offload;
      fixed.recompute = recompute;
      const bool in_host = offload == Offload::on;
      plans.push_back({recompute, in_host, plan_memory(about, fixed, budget.world).reserved(),
                       host_need(counts.trained, config, in_host, budget) + counts.merge_bytes(),
                       loader_need(config, budget)});
    }
  }
  return std::ranges::min(plans, {}, [&](const TrainingPlan& plan) {
    return plan.fits(budget) ? std::pair(0, added_seconds(plan, macs, counts, config, budget.world))
                             : std::pair(1, in_gb(plan.of_vram(budget)));
  });
}

TrainingPlan fastest_plan(const AdamW::Parameters& trained, const TrainConfig& config,
                          const TrainingRoom& budget) {
  const std::int64_t count = element_count(trained);
  // The VRAM for one step: a 4-byte gradient per trained element, plus the activation memory that
  // the user's code declares. Weights are not counted, because they are already on the GPU.
  const std::int64_t step = 4 * count + config.needs.activation_bytes;
  const std::int64_t state = optimizer_bytes(count, config, budget.world);
  const TrainingPlan resident{Recompute::off, false, step + state,
                              host_need(count, config, false, budget), loader_need(config, budget)};
  const TrainingPlan offloaded{Recompute::off, true, step, host_need(count, config, true, budget),
                               loader_need(config, budget)};
  if (config.offload != Offload::automatic) {
    return config.offload == Offload::on ? offloaded : resident;
  }
  const bool crowded = !budget.shared && 2 * state > budget.vram - step;
  return !resident.fits(budget) || (crowded && offloaded.fits(budget)) ? offloaded : resident;
}

std::string settings_that_fit(const model::ModelDescription& about, const TrainConfig& config,
                              const TrainingRoom& budget) {
  // Tries the changes in `way` from the mildest on, and stops at the first with which the run fits.
  // Returns whether the run fits, and the text of the last change applied.
  const auto try_way = [&](const std::vector<SettingChange>& way, TrainConfig& changed) {
    for (const SettingChange& change : way) {
      change.apply(changed);
      if (fastest_plan(about, changed, budget).fits(budget)) return std::pair(true, change.text);
    }
    return std::pair(false, way.back().text);
  };
  auto ways = memory_savings(config);
  std::erase_if(ways, [](const auto& way) { return way.empty(); });
  std::vector<std::string> options;
  for (const auto& way : ways) {
    TrainConfig alone = config;
    const auto [fits, text] = try_way(way, alone);
    if (fits) options.push_back("--set " + text);
  }
  if (!options.empty()) return fmt::format("{}", fmt::join(options, ", or "));
  TrainConfig together = config;
  for (const auto& way : ways) {
    const auto [fits, text] = try_way(way, together);
    options.push_back("--set " + text);
    if (fits) return fmt::format("{}", fmt::join(options, " "));
  }
  return {};
}

TrainingPlan plan_training(const TrainConfig& config, c10::Device device, Comm& comm) {
  if (device.is_cpu()) return plan_for_cpu(config);
  const TrainingRoom budget = budget_of_all_ranks(device, comm);
  const TrainingPlan plan = fitting_plan(config, budget);
  if (comm.rank() != 0) return plan;
  log::info(
      "memory plan: gradient checkpointing {}, optimizer state {}; about {:.1f} of {:.1f} GB of "
      "usable VRAM, {:.1f} GB of host RAM{}",
      to_string(plan.recompute), state_location(plan), in_gb(plan.vram), in_gb(budget.vram),
      in_gb(plan.host), sharing_note(budget));
  const std::int64_t ram = plan.of_host(budget);
  if (!plan.fits(budget)) {
    log::warn("{}; starting anyway, because train.recompute and train.offload are both set",
              plan_shortage(plan, budget));
  } else if (budget.host > 0 && ram > budget.host && ram - plan.loader <= budget.host) {
    log::warn(
        "the data loader may need {:.1f} GB of RAM, but only {:.1f} GB are left for it: if the run "
        "is killed, lower data.threads",
        in_gb(plan.loader), in_gb(budget.host - ram + plan.loader));
  }
  return plan;
}

TrainingPlan plan_training(const AdamW::Parameters& trained, const TrainConfig& config,
                           c10::Device device, Comm& comm) {
  if (device.is_cpu()) return plan_for_cpu(config);
  const TrainingRoom budget = budget_of_all_ranks(device, comm);
  const TrainingPlan plan = fitting_plan(trained, config, budget);
  if (comm.rank() != 0) return plan;
  log::info(
      "memory plan: optimizer state {}; {:.1f} of {:.1f} GB of usable VRAM plus the model's "
      "activations, {:.1f} GB of host RAM{}",
      state_location(plan), in_gb(plan.vram), in_gb(budget.vram), in_gb(plan.host),
      sharing_note(budget));
  return plan;
}

std::int64_t training_ram(TrainConfig config, c10::Device device, Comm& comm, int ranks) {
  if (device.is_cpu()) {
    config.recompute = plan_for_cpu(config).recompute;
    return ranks * plan_memory(describe_start(config), config, comm.world(), device).peak();
  }
  const TrainingRoom budget = budget_of_all_ranks(device, comm);
  const TrainingPlan plan = fastest_plan(describe_start(config), config, budget);
  return plan.of_host(budget) - plan.loader;
}

void plan_loader(TrainConfig& config, c10::Device device, Comm& comm) {
  if (!config.data.automatic_threads) return;
  const MachineShare share = share_of_machine(comm);
  const std::int64_t ram = available_memory();
  const std::int64_t others = config.kind->ram_bytes(config, device, comm, share.ranks);
  size_loader(config, share.cpus, (ram - ram / 10 - others) / share.ranks, comm.world());
  if (comm.rank() != 0) return;
  log::info("data loader: {} threads and {} prefetched samples per process", config.data.threads,
            config.data.ahead * config.data.repeats);
}

std::pair<std::int64_t, std::int64_t> held_between_steps(TrainConfig config, c10::Device device,
                                                         int world) {
  const model::ModelDescription about = describe_start(config);
  const TrainingRoom room = device.is_cpu() ? TrainingRoom() : budget_of_this_rank(device, world);
  const bool offloads = !device.is_cpu() && fastest_plan(about, config, room).offload;
  config.recompute = Recompute::off;
  config.offload = Offload::off;
  const MemoryPlan plan = plan_memory(about, config, world, device);
  const std::int64_t held = plan.weights + plan.gradients + plan.helpers;
  if (device.is_cpu()) return {0, world * (held + plan.optimizer)};
  return offloads ? std::pair(held, room.local_ranks * plan.optimizer)
                  : std::pair(held + plan.optimizer, std::int64_t{0});
}

void require_training_room(const TrainConfig& config, c10::Device device, int world) {
  if (!device.is_cpu()) fitting_plan(config, budget_of_this_rank(device, world));
}

void require_training_room(const AdamW::Parameters& trained, const TrainConfig& config,
                           c10::Device device, int world) {
  if (!device.is_cpu()) fitting_plan(trained, config, budget_of_this_rank(device, world));
}

void require_ram(const TrainConfig& config, std::int64_t ram, const char* remedy) {
  if (ram <= available_memory()) return;
  throw Error(ExitCode::out_of_memory,
              fmt::format("{} needs about {} of RAM, more than is available: {}",
                          config.output.string(), format_size(ram), remedy));
}

}  // namespace oasis::train
