// An adapter and a custom model that have buffers.
//
//   buffers adapter|custom train|infer [OPTIONS]
#include <ATen/ATen.h>
#include <oasis/cli/custom_model.h>
#include <oasis/cli/train.h>
#include <oasis/core/settings_reader.h>
#include <oasis/model/adapter.h>
#include <oasis/model/network.h>
#include <oasis/model/wan_dit.h>

#include <cstdint>
#include <memory>
#include <string>

namespace release_b5350ce6 {

class CountingAdapter : public oasis::model::Adapter {
 public:
  explicit CountingAdapter(const oasis::SettingsReader& settings)
      : gain_(register_parameter("gain", at::full({1}, settings.number("gain")))),
        passes_(register_buffer("passes", at::zeros({1}, at::kLong))) {}

  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& /*lq*/) override {
    if (is_training()) passes_.add_(1);
    return z_l + 0.1 * passes_;
  }
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& z_l) override {
    return z_h + gain_ * z_l;
  }

 private:
  at::Tensor gain_, passes_;
};

class CountingModel : public oasis::train::TrainableModel {
 public:
  CountingModel() {
    trained_ = {{"gain", at::full({1}, 0.5).requires_grad_()}};
    buffers_ = {{"passes", at::zeros({1}, at::kLong)}};
  }

  void set_training_mode(bool training) override { training_ = training; }

  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    const at::Tensor& passes = stored_buffers().front().second;
    if (training_) passes.add_(1);
    const at::Tensor large = lq.repeat_interleave(4, 3).repeat_interleave(4, 4);
    return {.latent = {}, .video = trained_.front().second * large + 0.02 * passes};
  }

 private:
  bool training_ = false;
};

void call_adapter_after_blocks(const oasis::model::Network& network) {
  const std::shared_ptr<oasis::model::Adapter> adapter = network.adapter;
  const oasis::model::WanDit::TokenHook hook =
      [adapter](const at::Tensor& tokens, std::int64_t block, const oasis::TokenGrid& grid) {
        return adapter->after_block(tokens, block, grid);
      };
  network.dit->set_token_hook(hook);
}

const oasis::SettingsReader& as_reader(const oasis::train::CustomSettings& custom) {
  return custom;
}

}  // namespace release_b5350ce6

int main(int argc, char** argv) {
  using namespace release_b5350ce6;
  if (argc < 3) return 2;
  const oasis::model::AdapterFactory factory = [](const auto& settings, const auto& /*dit*/) {
    return std::make_shared<CountingAdapter>(settings);
  };
  oasis::model::register_adapter("counting", factory);
  oasis::train::Extensions extensions;
  if (std::string(argv[1]) == "custom") {
    extensions.model = [](c10::Device, c10::ScalarType) {
      return std::make_unique<CountingModel>();
    };
  }
  return std::string(argv[2]) == "train" ? oasis::cli::train_main(argc - 2, argv + 2, extensions)
                                         : oasis::cli::infer_main(argc - 2, argv + 2, extensions);
}
