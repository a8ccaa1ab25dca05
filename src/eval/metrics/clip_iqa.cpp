#include "metrics/clip_iqa.h"

#include "checkpoint/weights_file.h"
#include "eval/frame_stream.h"
#include "eval/metric.h"

namespace oasis::eval {

Metric clip_iqa_metric(const std::string& name, const Protocol& protocol) {
  const std::int64_t pairs = protocol.clipiqa_pairs;
  Metric metric;
  metric.columns = {{name, "CLIP-IQA", "",
                     pairs == 5 ? "RN50, five pairs of prompts (IQA-PyTorch), 0 to 1"
                                : "RN50, one pair of prompts (the original), 0 to 1",
                     true, 4}};
  metric.memory = {200'000'000, 400};
  metric.files = {{"clip-iqa", {"clip_iqa.safetensors"}}};
  metric.load = [=](const auto& files, c10::Device device) {
    auto network = std::make_shared<metrics::ClipIqa>(metrics::ClipImageConfig{}, pairs, device);
    network->load(checkpoint::load_weights(files[0]), files[0].string());
    return mean_over_frames(name, [=](const FramePair& pair) {
      const at::Tensor picture = to_unit_range(pair.output.unsqueeze(0).to(device));
      return network->forward(picture).score.template item<double>();
    });
  };
  return metric;
}

}  // namespace oasis::eval
