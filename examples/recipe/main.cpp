// The program of docs/changing-the-recipe.md: motion blur as a degradation operator, and a
// convolutional projector as an adapter. It takes the options of oasis-train, and after `route` or
// `infer` those of oasis-route or oasis-infer:
//
//   recipe --config mini-stage1.yaml --set degradation=motion1.yaml --preview 4
//   recipe --config mini-stage1.yaml --set adapter.name=conv_projector
#include <ATen/ATen.h>
#include <oasis/cli/infer.h>
#include <oasis/cli/route.h>
#include <oasis/cli/train.h>
#include <oasis/degrade/operator.h>
#include <oasis/model/adapter.h>
#include <torch/nn/modules/conv.h>

namespace degrade = oasis::degrade;

// Averages each frame along a horizontal or vertical line.
degrade::Operator motion_blur(degrade::OperatorSettings& settings) {
  settings.add_range("length", {.low = 1, .high = 15});
  settings.add_choice("direction", {{"horizontal", 3}, {"vertical", 1}});
  return [](std::vector<at::Tensor> frames, const degrade::Draws& draws) {
    for (std::size_t t = 0; t < frames.size(); ++t) {
      const auto radius = static_cast<std::int64_t>(draws.number("length", t) / 2);
      const std::int64_t x = draws.choice("direction", t) == "horizontal" ? radius : 0;
      const std::int64_t y = radius - x;
      const at::Tensor padded = at::replication_pad2d(frames[t], {x, x, y, y});
      frames[t] = at::avg_pool2d(padded, {2 * y + 1, 2 * x + 1}, /*stride=*/1);
    }
    return frames;
  };
}

class ConvProjector : public oasis::model::Adapter {
 public:
  ConvProjector(std::int64_t width, std::int64_t channels) {
    const auto options = torch::nn::Conv3dOptions(3, width, 4).stride({4, 2, 2}).padding({0, 1, 1});
    in_ = register_module("in", torch::nn::Conv3d(options));
    // The last layer starts at zero, so training begins with the fitted linear projector.
    out_ = register_parameter("out", at::zeros({channels, width, 1, 1, 1}));
  }

  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& lq) override {
    // Three more copies of the first frame turn 4n+1 frames into n+1 groups of four.
    const at::Tensor padded = at::replication_pad3d(lq, {0, 0, 0, 0, 3, 0});
    return z_l + at::conv3d(at::gelu(in_(padded)), out_);
  }

 private:
  torch::nn::Conv3d in_ = nullptr;
  at::Tensor out_;
};

int main(int argc, char** argv) {
  degrade::register_operator("motion_blur", motion_blur);
  oasis::model::register_adapter("conv_projector", [](const auto& settings, const auto& dit) {
    return std::make_shared<ConvProjector>(settings.integer("width", 64), dit.in_channels);
  });
  const std::string command = argc > 1 ? argv[1] : "";
  if (command == "route") return oasis::cli::route_main(argc - 1, argv + 1);
  if (command == "infer") return oasis::cli::infer_main(argc - 1, argv + 1);
  return oasis::cli::train_main(argc, argv);
}
