#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <torch/utils.h>

#include <algorithm>
#include <iterator>
#include <numeric>
#include <vector>

#include "bench/benchmarks.h"
#include "bench/work_count.h"
#include "catalogue/saved_runs.h"
#include "core/interrupt.h"
#include "model/family.h"
#include "model/stages.h"
#include "oasis/core/error.h"

namespace oasis::bench {
namespace {

/// The times of a stage in each call.
struct StageCalls {
  std::vector<double> seconds, cpu_seconds;
};

/// The first call is the warm-up, unless it is the only one.
Json row_of(const std::string& name, const StageCalls& calls, double flops) {
  const std::ptrdiff_t warm_up = calls.seconds.size() > 1 ? 1 : 0;
  Json row = timed_row(name, {calls.seconds.begin() + warm_up, calls.seconds.end()}, flops);
  row["first_seconds"] = calls.seconds.front();
  row["user_cpu_seconds"] =
      std::accumulate(calls.cpu_seconds.begin() + warm_up, calls.cpu_seconds.end(), 0.0) /
      static_cast<double>(std::ssize(calls.cpu_seconds) - warm_up);
  return row;
}

/// The stages one after the other, again and again, and their sum.
Json time_stages(const std::vector<model::Stage>& stages, const Machine& machine, bool once) {
  std::vector<StageCalls> calls(stages.size());
  StageCalls sums;
  double flops = 0;
  for (int call = 0; call <= (once ? 0 : machine.repeat); ++call) {
    sums.seconds.push_back(0);
    sums.cpu_seconds.push_back(0);
    for (std::size_t i = 0; i < stages.size(); ++i) {
      throw_if_interrupted();
      const double start = user_cpu_seconds();
      calls[i].seconds.push_back(time_once(machine.device, stages[i].run));
      calls[i].cpu_seconds.push_back(user_cpu_seconds() - start);
      sums.seconds.back() += calls[i].seconds.back();
      sums.cpu_seconds.back() += calls[i].cpu_seconds.back();
    }
  }
  Json rows = Json::array();
  for (std::size_t i = 0; i < stages.size(); ++i) {
    rows.push_back(row_of(stages[i].name, calls[i], stages[i].flops));
    if (!once) rows.back()["peak_bytes"] = peak_bytes(machine.device, stages[i].run);
    flops += stages[i].flops;
  }
  if (stages.size() > 1) rows.push_back(row_of("all", sums, flops));
  return rows;
}

/// The stages up to and including `last`; all of them if `last` is empty.
std::vector<model::Stage> stages_up_to(const std::vector<model::Stage>& all,
                                       const std::string& last) {
  if (last.empty()) return all;
  const auto found = std::ranges::find(all, last, &model::Stage::name);
  if (found != all.end()) return {all.begin(), found + 1};
  std::vector<std::string> names;
  std::ranges::transform(all, std::back_inserter(names), &model::Stage::name);
  throw Error(ExitCode::usage,
              fmt::format("--last-stage: this model has no stage '{}'; choose one of {}", last,
                          fmt::join(names, ", ")));
}

}  // namespace

Json measure_model(const ModelBench& options, const Machine& machine) {
  if (options.count) require_mocked_gpu(machine);
  const c10::InferenceMode no_gradients;
  torch::manual_seed(0);
  auto files = make_folder(options.model, machine.precision);
  const model::ModelFolder folder = catalogue::model_at(*files);
  const model::LoadOptions loading{.device = machine.device,
                                   .precision = machine.precision,
                                   .direct_convolution = options.decoder_conv == "direct"};
  const model::Stages model =
      model::open_stages(folder, loading, {options.frames, options.height, options.width});
  files.reset();
  const std::vector<model::Stage> stages = stages_up_to(model.stages, options.last_stage);
  if (options.count) {
    for (const auto& stage : stages) stage.run();  // fills the caches of tables and masks
    return count_work(stages);
  }
  const Json rows = time_stages(stages, machine, options.once);
  Json report = describe(machine);
  report.update(model.about);
  const auto [frames, height, width] = model.lq;
  report["lq_size"] = {width, height};
  report["frames"] = frames;
  const std::int64_t pixels = frames * height * width * folder.card.scale * folder.card.scale;
  if (stages.size() == model.stages.size()) {
    report["output_megapixels_per_second"] =
        1e-6 * static_cast<double>(pixels) / rows.back().at("median_seconds").get<double>();
  }
  report["stages"] = rows;
  for (const auto& stage : stages) {
    if (options.profile) report[stage.name] = profile_of(machine.device, stage.run).longest;
  }
  return report;
}

}  // namespace oasis::bench
