// OASIS with a small 3D convolution after each DiT block. Each subcommand takes the options of the
// program of that name, such as oasis-train:
//
//   adapter train --config mini-stage1.yaml --set adapter.name=local_mixer --set adapter.width=16
//   adapter train --config mini-stage2.yaml
//   adapter infer samples/sample.mp4 out.mp4 --model runs/mini-stage2
#include <oasis/cli/eval.h>
#include <oasis/cli/infer.h>
#include <oasis/cli/route.h>
#include <oasis/cli/train.h>
#include <oasis/model/adapter.h>
#include <torch/nn/modules/conv.h>
#include <torch/nn/modules/linear.h>

#include <iostream>

class LocalMixer : public oasis::model::Adapter {
 public:
  LocalMixer(std::int64_t width, const oasis::model::WanDitConfig& dit)
      : width_(width), dim_(dit.dim) {
    const auto conv = torch::nn::Conv3dOptions(width, width, 3).padding(1);
    for (std::int64_t block = 0; block < dit.layers; ++block) {
      const std::string number = std::to_string(block);
      down_.emplace_back(register_module("down" + number, torch::nn::Linear(dim_, width)));
      mix_.emplace_back(register_module("mix" + number, torch::nn::Conv3d(conv)));
      // The last layer starts at zero, so training begins with the stock model's output.
      up_.push_back(register_parameter("up" + number, at::zeros({dim_, width})));
    }
  }

  at::Tensor after_block(const at::Tensor& tokens, std::int64_t block,
                         const oasis::TokenGrid& grid) override {
    at::Tensor x = down_[block](at::layer_norm(tokens, {dim_}));
    x = x.transpose(1, 2).unflatten(2, {grid.frames, grid.rows, grid.cols});
    x = at::gelu(mix_[block](x)).flatten(2).transpose(1, 2);
    return tokens + at::linear(x, up_[block]);
  }

  // Training keeps two wide and four narrow float32 vectors for each token and block.
  std::int64_t activation_bytes(const oasis::TokenGrid& grid, bool with_gradients) const override {
    return (with_gradients ? std::ssize(up_) : 1) * grid.count() * (2 * dim_ + 4 * width_) * 4;
  }

 private:
  std::int64_t width_, dim_;
  std::vector<torch::nn::Linear> down_;
  std::vector<torch::nn::Conv3d> mix_;
  std::vector<at::Tensor> up_;
};

int main(int argc, char** argv) {
  oasis::model::register_adapter("local_mixer", [](const auto& settings, const auto& dit) {
    return std::make_shared<LocalMixer>(settings.integer("width", 32), dit);
  });
  const std::string command = argc > 1 ? argv[1] : "";
  if (command == "train") return oasis::cli::train_main(argc - 1, argv + 1);
  if (command == "route") return oasis::cli::route_main(argc - 1, argv + 1);
  if (command == "infer") return oasis::cli::infer_main(argc - 1, argv + 1);
  if (command == "eval") return oasis::cli::eval_main(argc - 1, argv + 1);
  std::cerr << "usage: adapter train|route|infer|eval [OPTIONS]\n";
  return 2;
}
