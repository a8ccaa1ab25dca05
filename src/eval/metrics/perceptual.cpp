#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include "checkpoint/weights_file.h"
#include "eval/frame_stream.h"
#include "eval/metric.h"
#include "losses/lpips.h"
#include "metrics/dists.h"

namespace oasis::eval {
namespace {

// Returns the frame as `[1, 3, H, W]` in [-1, 1], with the border cropped.
at::Tensor network_input(const at::Tensor& frame, std::int64_t border, c10::Device device) {
  const at::Tensor part = crop_border(frame, border);
  return to_unit_range(part.unsqueeze(0).to(device)) * 2.0 - 1.0;
}

const WeightFile kVggFile = {"lpips-vgg", {"vgg16-397923af.pth", "vgg16-397923af.safetensors"}};
constexpr MetricMemory kVggMemory{100'000'000, 1400};

/// `files` holds the weight files of the backbone and of the metric's own layers, in that order.
template <typename Network>
MakeMeter distance_meter(const std::string& name, const std::shared_ptr<Network>& network,
                         const std::vector<std::filesystem::path>& files, std::int64_t border,
                         c10::Device device) {
  network->load(checkpoint::load_weights(files[0]), checkpoint::load_weights(files[1]),
                files[0].string());
  return mean_over_frames(name, [=](const FramePair& pair) {
    return network
        ->forward(network_input(pair.output, border, device),
                  network_input(pair.reference, border, device))
        .template item<double>();
  });
}

}  // namespace

/// Defines the metrics `lpips` (AlexNet) and `lpips_vgg`.
Metric lpips_metric(const std::string& name, const Protocol& protocol) {
  const bool vgg = name == "lpips_vgg";
  Metric metric;
  metric.columns = {{name, vgg ? "LPIPS (VGG)" : "LPIPS", "",
                     fmt::format("v0.1, {}, RGB in [-1, 1]", vgg ? "VGG-16" : "AlexNet"), false,
                     4}};
  metric.needs_reference = true;
  metric.memory = vgg ? kVggMemory : MetricMemory{50'000'000, 150};
  if (vgg) {
    metric.files = {
        kVggFile,
        {"lpips-vgg",
         {"LPIPS_v0.1_vgg-a78928a0.pth", "vgg.pth", "LPIPS_v0.1_vgg-a78928a0.safetensors"}}};
  } else {
    metric.files = {
        {"lpips-alex", {"alexnet-owt-7be5be79.pth", "alexnet-owt-7be5be79.safetensors"}},
        {"lpips-alex",
         {"LPIPS_v0.1_alex-df73285e.pth", "alex.pth", "LPIPS_v0.1_alex-df73285e.safetensors"}}};
  }
  metric.load = [=, border = protocol.border](const auto& files, c10::Device device) {
    const auto net = vgg ? losses::LpipsNet::vgg : losses::LpipsNet::alex;
    return distance_meter(name, std::make_shared<losses::Lpips>(net, device), files, border,
                          device);
  };
  return metric;
}

Metric dists_metric(const std::string& name, const Protocol& protocol) {
  Metric metric;
  metric.columns = {{name, "DISTS", "", "VGG-16, at full resolution", false, 4}};
  metric.usual = false;
  metric.memory = kVggMemory;
  metric.needs_reference = true;
  metric.files = {kVggFile,
                  {"dists", {"DISTS_weights-f5e65c96.pth", "DISTS_weights-f5e65c96.safetensors"}}};
  metric.load = [=, border = protocol.border](const auto& files, c10::Device device) {
    return distance_meter(name, std::make_shared<metrics::Dists>(device), files, border, device);
  };
  return metric;
}

}  // namespace oasis::eval
