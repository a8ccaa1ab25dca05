// Trains a small network that is not OASIS, upscales with it, and scores it:
//
//   custom_model train --config examples/custom_model/train.yaml
//   custom_model infer samples/sample.mp4 out.mp4 --model runs/custom
//   custom_model eval --model runs/custom --dataset samples/test --output scores
//
// Each subcommand takes the options of the program of that name, such as oasis-train.
#include <ATen/ATen.h>
#include <oasis/cli/custom_model.h>
#include <oasis/cli/train.h>
#include <torch/nn/modules/batchnorm.h>
#include <torch/nn/modules/conv.h>

#include <cstdint>
#include <iostream>
#include <memory>
#include <string>

namespace {

namespace nn = torch::nn;

// Two 3D convolutions predict 4x4 residuals for each pixel, which are added to the bicubic upscale.
class SmallNet : public oasis::train::TrainableModel {
 public:
  SmallNet(std::int64_t width, c10::Device device)
      : first_(layers_.register_module("first",
                                       nn::Conv3d(nn::Conv3dOptions(3, width, 3).padding(1)))),
        norm_(layers_.register_module("norm", nn::BatchNorm3d(width))),
        last_(layers_.register_module("last",
                                      nn::Conv3d(nn::Conv3dOptions(width, 48, 3).padding(1)))) {
    for (const at::Tensor& parameter : last_->parameters()) parameter.detach().zero_();
    layers_.to(device);
    trained_ = layers_.named_parameters().pairs();
    buffers_ = layers_.named_buffers().pairs();  // the running statistics of norm_
  }

  void set_training_mode(bool training) override { layers_.train(training); }

  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    const at::Tensor residuals = 0.1 * last_(at::gelu(norm_(first_(lq))));
    const at::Tensor detail = at::pixel_shuffle(residuals.transpose(1, 2), 4).transpose(1, 2);
    const at::Tensor bicubic = at::upsample_bicubic2d(
        lq.flatten(0, 1), {detail.size(3), detail.size(4)}, /*align_corners=*/false);
    return {.latent = {}, .video = bicubic.reshape_as(detail) + detail};
  }

 private:
  nn::Module layers_;
  nn::Conv3d first_;
  nn::BatchNorm3d norm_;
  nn::Conv3d last_;
};

}  // namespace

int main(int argc, char** argv) {
  std::int64_t width = 0;
  oasis::train::Extensions extensions;
  // In training this reads the configuration, and later the values that the result has stored.
  extensions.configure = [&width](const oasis::train::CustomSettings& custom) {
    width = custom.integer("width");
    return oasis::train::ExtensionNeeds{};
  };
  extensions.model = [&width](c10::Device device, c10::ScalarType /*precision*/) {
    return std::make_unique<SmallNet>(width, device);
  };

  const std::string command = argc > 1 ? argv[1] : "";
  if (command == "train") return oasis::cli::train_main(argc - 1, argv + 1, extensions);
  if (command == "infer") return oasis::cli::infer_main(argc - 1, argv + 1, extensions);
  if (command == "eval") return oasis::cli::eval_main(argc - 1, argv + 1, extensions);
  std::cerr << "usage: custom_model train|infer|eval [OPTIONS]\n";
  return 2;
}
