#include <ATen/CPUGeneratorImpl.h>
#include <fmt/format.h>

#include <utility>

#include "checkpoint/weights_file.h"
#include "eval/frame_stream.h"
#include "eval/metric.h"
#include "metrics/dover_convnext.h"
#include "metrics/dover_swin.h"
#include "metrics/dover_views.h"

namespace oasis::eval {
namespace {

/// DOVER (Wu et al., ICCV 2023; VQAssessment/DOVER) with its published shape.
struct Dover {
  std::unique_ptr<metrics::DoverBranch> technical, aesthetic;
};

/// DOVER of the output: its three scores and the raw outputs of its branches.
class DoverMeter : public Meter {
 public:
  DoverMeter(std::shared_ptr<const Dover> network, const Protocol& protocol, c10::Device device,
             std::int64_t frames)
      : network_(std::move(network)), protocol_(protocol), device_(device), frames_(frames) {}

  void add(const FramePair& pair, ClipResult&) override;
  void finish(ClipResult& result) override;

 private:
  std::shared_ptr<const Dover> network_;
  Protocol protocol_;
  c10::Device device_;
  std::int64_t frames_;
  std::vector<metrics::DoverViews> views_;  // a draw each
  std::vector<metrics::DoverViews> aliased_;  // The same draws, if `views_` are antialiased.
};

void DoverMeter::add(const FramePair& pair, ClipResult&) {
  if (views_.empty()) {
    std::optional<at::Generator> generator;
    if (!protocol_.dover_centre) {
      generator = at::detail::createCPUGenerator(static_cast<std::uint64_t>(protocol_.dover_seed));
    }
    const std::int64_t draws = protocol_.dover_centre ? 1 : protocol_.dover_repeats;
    for (std::int64_t i = 0; i < draws; ++i) {
      auto plan = metrics::plan_dover(frames_, pair.output.size(1), pair.output.size(2), generator);
      views_.emplace_back(plan, protocol_.dover_antialias);
      plan.technical.clear();  // Antialiasing affects only the aesthetic view.
      if (protocol_.dover_antialias) aliased_.emplace_back(plan, /*antialias=*/false);
    }
  }
  // DOVER takes 8-bit frames; deeper ones are rounded.
  const at::Tensor frame = to_bytes(pair.output);
  for (auto& views : views_) views.add(pair.index, frame);
  for (auto& views : aliased_) views.add(pair.index, frame);
}

void DoverMeter::finish(ClipResult& result) {
  double technical = 0;
  for (const auto& views : views_) {
    // The clips one by one: a third of the memory. Their maps are of one size, so the mean of the
    // means is the mean.
    for (const at::Tensor& clip : views.technical().split(1)) {
      technical += network_->technical->forward(clip.to(device_)).score.item<double>() / 3;
    }
  }
  technical /= static_cast<double>(views_.size());
  const auto mean_aesthetic = [this](const std::vector<metrics::DoverViews>& draws) {
    double sum = 0;
    for (const auto& views : draws) {
      sum += network_->aesthetic->forward(views.aesthetic().to(device_)).score.item<double>();
    }
    return sum / static_cast<double>(draws.size());
  };
  const double aesthetic = mean_aesthetic(views_);
  const auto scores = metrics::fuse_dover(technical, aesthetic);
  result.scores["dover"] = scores.overall;
  result.scores["dover_technical"] = scores.technical;
  result.scores["dover_aesthetic"] = scores.aesthetic;
  result.scores["dover_raw_technical"] = technical;
  result.scores["dover_raw_aesthetic"] = aesthetic;
  if (aliased_.empty()) return;
  result.scores[kDoverNoAntialias] =
      metrics::fuse_dover(technical, mean_aesthetic(aliased_)).overall;
}

MetricInfo score_column(const char* key, const char* label, const char* what) {
  const auto definition = fmt::format(
      "{}, 0 to 1 (official README and VSR tables); times 100 as DOVER's set script and "
      "SeedVR2 print it",
      what);
  return {key, label, "", definition, true, 4};
}

MetricInfo raw_column(const char* key, const char* label) {
  return {key, label, "", "the branch's raw output, unbounded, before the fusion", true, 4};
}

}  // namespace

Metric dover_metric(const std::string&, const Protocol& protocol) {
  Metric metric;
  metric.columns = {
      score_column("dover", "DOVER", "technical and aesthetic fused (0.6104 and 0.3896)"),
      score_column("dover_technical", "DOVER technical", "the technical branch alone"),
      score_column("dover_aesthetic", "DOVER aesthetic", "the aesthetic branch alone"),
      raw_column("dover_raw_technical", "DOVER raw T"),
      raw_column("dover_raw_aesthetic", "DOVER raw A")};
  if (protocol.dover_antialias) {
    metric.columns.push_back({kDoverNoAntialias, "DOVER no AA", "", kDoverAdvice, true, 4});
  }
  metric.memory = {700'000'000, 0};
  metric.files = {{"dover", {"DOVER.pth", "DOVER.safetensors"}}};
  metric.load = [=](const auto& files, c10::Device device) -> MakeMeter {
    const auto network = std::make_shared<Dover>(
        Dover{metrics::dover_swin({}, device), metrics::dover_convnext({}, device)});
    const auto weights = checkpoint::load_weights(files[0]);
    network->technical->load(weights, files[0].string());
    network->aesthetic->load(weights, files[0].string());
    return [=](std::int64_t frames) {
      return std::make_unique<DoverMeter>(network, protocol, device, frames);
    };
  };
  return metric;
}

}  // namespace oasis::eval
