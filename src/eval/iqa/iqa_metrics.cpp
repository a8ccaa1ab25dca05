#include "eval/iqa/iqa_metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "core/files/installation.h"
#include "core/files/utf8_name.h"
#include "core/threads.h"
#include "eval/frame_stream.h"
#include "eval/iqa/helper_text.h"
#include "eval/metric_failure.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

/// Whether nine tenths of a frame have one colour, so that faint noise or a logo does not matter.
bool is_flat_frame(const at::Tensor& frame) {
  const at::Tensor values = to_bytes(frame).flatten(1).to(at::kShort);
  const at::Tensor colour = std::get<0>(values.median(1, /*keepdim=*/true));
  const auto alike = values.sub(colour).abs().le(2).all(0).sum().item<std::int64_t>();
  return 10 * alike >= 9 * values.size(1);
}

}  // namespace

IqaMetrics::IqaMetrics(const EvaluationOptions& options)
    : arguments_{options.device.str(), std::to_string(thread_count(options.threads)),
                 options.download_iqa_weights ? "download" : "offline"},
      border_(options.protocol.border) {}

Metric IqaMetrics::load(const std::string& name) {
  log::info("{}: loading it in {}", name, python_program());
  const nlohmann::json description = request(name, {});
  version_ = description.at("version");
  const bool paired = description.at("needs_reference");
  Metric metric;
  metric.name = name;
  metric.needs_reference = paired;
  metric.columns = {{name, name, "",
                     fmt::format("IQA-PyTorch {}, with its default settings", version_),
                     description.at("higher_is_better").get<bool>(), 4}};
  metric.make = mean_over_frames(name, [this, name, paired](const FramePair& pair) {
    std::vector frames = {pair.output};
    if (paired) frames = {crop_border(pair.output, border_), crop_border(pair.reference, border_)};
    const nlohmann::json reply = request(name, frames);
    const double score = std::stod(reply.at("score").get<std::string>());
    if (!std::isnan(score) || std::ranges::any_of(frames, is_flat_frame)) return score;
    throw MetricFailure(fmt::format("{} (at scored frame {})",
                                    reply.value("error", "pyiqa returned NaN"), pair.index));
  });
  return metric;
}

nlohmann::json IqaMetrics::request(const std::string& name, const std::vector<at::Tensor>& frames) {
  nlohmann::json header = {{"metric", utf8_name(name.substr(kIqaPrefix.size()))},
                           {"bytes", nlohmann::json::array()}};
  for (const at::Tensor& frame : frames) header["bytes"].push_back(frame.nbytes());
  if (!frames.empty()) header["shape"] = frames.front().sizes().vec();
  nlohmann::json reply;
  const PythonProcess& python = python_ ? *python_ : python_.emplace(kIqaHelperText, arguments_);
  try {
    python.send(header.dump() + "\n");
    for (const at::Tensor& frame : frames) {
      const at::Tensor pixels = frame.contiguous();
      python.send({static_cast<const char*>(pixels.const_data_ptr()), pixels.nbytes()});
    }
    reply = nlohmann::json::parse(python.receive_line());
  } catch (...) {
    python_.reset();  // It has died, or holds half a request.
    throw;
  }
  if (!reply.contains("code")) return reply;
  const auto code = reply.at("code").get<ExitCode>();
  if (code == ExitCode::out_of_memory) python_.reset();  // Frees the VRAM that its torch caches.
  throw MetricFailure(code, reply.at("error").get<std::string>());
}

ExitCode prepare_iqa_metrics(const EvaluationOptions& options) {
  IqaMetrics iqa(options);
  Evaluation evaluation;
  for (const std::string& name : options.metrics) {
    try {
      if (name.starts_with(kIqaPrefix)) iqa.load(name);
    } catch (const MetricFailure& thrown) {
      record_outcome(report_load_failure(name, thrown), evaluation);
    }
  }
  return evaluation.failure;
}

}  // namespace oasis::eval
