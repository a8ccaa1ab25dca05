// Trains a Compact network, a small CNN that upscales each frame by itself. Its target is HQ,
// sharpened HQ, or the output of a teacher.
#include <fmt/format.h>

#include "catalogue/saved_runs.h"
#include "config/read_value.h"
#include "core/precision.h"
#include "train/kinds/run_kind.h"
#include "trainable/trainable_compact.h"

namespace oasis::train {
namespace {

class FrameNetworkRun final : public RunKind {
 public:
  void read_model(const config::ConfigNode& root, TrainConfig& config) override {
    if (root.has("start")) config.stated_start = read_result_path(root, "start");
    network_ = read_network(root.child("network"), root.has("start"), config);
  }

  void read_rest(const config::ConfigNode& root, TrainConfig& config) override {
    read_teacher_or_sharpening(root, config);
    refuse_muon(root, config);
  }

  StartModel find_model(const config::ConfigNode& root, TrainConfig& config,
                        Missing& /*missing*/) override {
    if (!root.has("start")) return {};
    const std::int64_t scale = config.scale;
    StartModel start = find_start(root, config, /*allows_per_frame=*/true);
    const config::ConfigNode node = root.child("network");
    if (!node.has("scale")) return start;
    if (start.known && scale != start.scale) {
      node.fail("scale", fmt::format("scale is {}, but start is an x{} model", scale, start.scale));
    }
    config.scale = scale;
    return start;
  }

  ModelInTraining make_model(const TrainConfig& config, c10::Device device,
                             const Extensions& /*extensions*/) const override {
    const model::LoadOptions options{device, precision_from(config.precision, device)};
    auto owner = config.start.empty()
                     ? std::make_unique<TrainableCompact>("", network_, config.seed, device,
                                                          options.precision, config.scale)
                     : std::make_unique<TrainableCompact>(catalogue::model_at(config.start), device,
                                                          options.precision);
    const TrainableCompact& network = *owner;
    ModelInTraining made = with_plain_passes(std::move(owner), config);
    // Inference needs the biases in fp32, and training may hold them in bf16.
    made.upscaler_from = [&network, options](const checkpoint::StateDict& weights) {
      return network.for_inference(weights, options);
    };
    made.make_upscaler = [&network, build = made.upscaler_from] {
      return build(network.unrounded());
    };
    return made;
  }

 private:
  NetworkConfig network_;
};

}  // namespace

std::shared_ptr<RunKind> frame_network_run() { return std::make_shared<FrameNetworkRun>(); }

}  // namespace oasis::train
