#include "cli/train/run_plan.h"

#include <fmt/format.h>

#include "catalogue/download.h"
#include "core/memory.h"
#include "core/threads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/loader_plan.h"
#include "train/memory_plan.h"
#include "train/precision.h"
#include "train/run/disk_space.h"
#include "train/start_model.h"
#include "train/training_plan.h"

namespace oasis::cli {

nlohmann::json plan_run(train::TrainConfig config, c10::Device device, int processes) {
  if (!config.trains_oasis()) throw Error(ExitCode::usage, "--plan is for OASIS; use --dry-run");
  config.precision = training_precision(config, device);
  size_loader(config, cpu_count() / processes, available_memory() / processes, processes);
  const model::ModelDescription start = describe_start(config);
  log::info("estimated VRAM per GPU:\n{}", describe_cards(start, config, processes));
  require_training_room(config, device, processes);
  if (device.is_cpu() && config.recompute == train::Recompute::automatic) {
    config.recompute = train::Recompute::off;
    const std::int64_t ram = processes * plan_memory(start, config, processes).peak();
    if (ram > available_memory()) {
      throw Error(
          ExitCode::out_of_memory,
          fmt::format("{} needs about {} of RAM, more than is available: use smaller crops, or "
                      "set train.recompute=all",
                      config.output.string(), catalogue::format_size(ram)));
    }
  }
  const std::int64_t trained = count_parameters(start, config.parts, config.lora).trained;
  return {{"output", config.output.string()},
          {"start", config.start.string()},
          {"videos", config.data.train.string()},
          {"steps", config.steps},
          {"untimed_steps", untimed_steps(config, processes)},
          {"disk_bytes", report_disk_need(config, optimizer_bytes(trained, config, 1))}};
}

}  // namespace oasis::cli
