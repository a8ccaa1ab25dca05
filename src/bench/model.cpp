#include <torch/torch.h>

#include <vector>

#include "bench/benchmarks.h"
#include "core/interrupt.h"
#include "model/family.h"
#include "model/stages.h"

namespace oasis::bench {
namespace {

Json row_of(const std::string& name, const std::vector<double>& seconds, double flops) {
  Json row = timed_row(name, {seconds.begin() + 1, seconds.end()}, flops);
  row["first_seconds"] = seconds.front();
  return row;
}

/// The stages one after the other, again and again, and their sum.
Json time_stages(const std::vector<model::Stage>& stages, const Machine& machine) {
  std::vector<std::vector<double>> seconds(stages.size());
  std::vector<double> sums;
  double flops = 0;
  for (int call = 0; call <= machine.repeat; ++call) {
    sums.push_back(0);
    for (std::size_t i = 0; i < stages.size(); ++i) {
      throw_if_interrupted();
      seconds[i].push_back(time_once(machine.device, stages[i].run));
      sums.back() += seconds[i].back();
    }
  }
  Json rows = Json::array();
  for (std::size_t i = 0; i < stages.size(); ++i) {
    rows.push_back(row_of(stages[i].name, seconds[i], stages[i].flops));
    rows.back()["peak_bytes"] = peak_bytes(machine.device, stages[i].run);
    flops += stages[i].flops;
  }
  if (stages.size() > 1) rows.push_back(row_of("all", sums, flops));
  return rows;
}

}  // namespace

Json measure_model(const ModelBench& options, const Machine& machine) {
  const c10::InferenceMode no_gradients;
  torch::manual_seed(0);
  auto files = make_folder(options.model, machine.precision);
  const model::ModelFolder folder = model::model_at(*files);
  const model::Stages model = model::open_stages(folder, {machine.device, machine.precision},
                                                 {options.frames, options.height, options.width});
  files.reset();
  const Json rows = time_stages(model.stages, machine);
  Json report = describe(machine);
  report.update(model.about);
  const auto [frames, height, width] = model.lq;
  report["lq_size"] = {width, height};
  report["frames"] = frames;
  const std::int64_t pixels = frames * height * width * folder.card.scale * folder.card.scale;
  report["output_megapixels_per_second"] =
      1e-6 * static_cast<double>(pixels) / rows.back().at("median_seconds").get<double>();
  report["stages"] = rows;
  for (const auto& stage : model.stages) {
    if (options.profile) report[stage.name] = longest_operators(machine.device, stage.run);
  }
  return report;
}

}  // namespace oasis::bench
