// ComfyUI's scaled fp8 files of umT5 and of the DiT.
#include <gmock/gmock.h>
#include <torch/types.h>

#include "../model/published_checkpoints.h"
#include "checkpoint/safetensors.h"
#include "convert/wan.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::convert {
namespace {

using checkpoint::StateDict;
using ::testing::HasSubstr;

class ScaledFp8 : public test::FolderTest {
 protected:
  /// Returns a copy with the blocks' matrices quantised to fp8, and replaces those matrices in
  /// `plain` with their dequantised values.
  static StateDict quantise(StateDict& plain, const std::string& scale_name) {
    StateDict scaled = plain;
    for (auto& [name, tensor] : plain) {
      if (tensor.dim() != 2 || name.find("block") == std::string::npos) continue;
      const std::string layer = name.substr(0, name.rfind('.') + 1);
      const at::Tensor scale = tensor.to(at::kFloat).abs().max() / 448;
      scaled[name] = (tensor.to(at::kFloat) / scale).to(at::kFloat8_e4m3fn);
      scaled[layer + scale_name] = scale;
      scaled[layer + "scale_input"] = at::ones({});
      tensor = scaled[name].to(at::kFloat) * scale;
    }
    scaled["scaled_fp8"] = at::empty({0}, at::kFloat8_e4m3fn);
    return scaled;
  }

  /// Converts the checkpoints, and returns the bytes of the resulting DiT and prompt files.
  std::string converted(const StateDict& dit, const StateDict& t5) const {
    std::filesystem::remove_all(folder_ / "out");
    WanOptions options;
    options.dit = folder_ / "dit.safetensors";
    options.vae = folder_ / "vae.safetensors";
    options.t5 = folder_ / "t5.safetensors";
    options.out = folder_ / "out";
    options.heads = model::testing::small_dit().num_heads;
    checkpoint::write_safetensors(options.dit, dit);
    checkpoint::write_safetensors(options.vae, model::testing::vae_checkpoint());
    checkpoint::write_safetensors(options.t5, t5);
    from_wan(options);
    return read_file("out/dit.safetensors") + read_file("out/empty_prompt.safetensors");
  }

  StateDict dit_ = model::testing::dit_checkpoint(model::testing::small_dit());
  StateDict t5_ = model::testing::renamed(model::testing::t5_checkpoint(),
                                          model::testing::transformers_t5_name);
};

TEST_F(ScaledFp8, WeightsAreMultipliedByTheirScales) {
  for (const char* scale_name : {"scale_weight", "weight_scale"}) {
    const StateDict dit = quantise(dit_, scale_name);
    StateDict t5 = quantise(t5_, scale_name);
    t5["spiece_model"] = at::zeros({3}, at::kByte);
    EXPECT_TRUE(converted(dit, t5) == converted(dit_, t5_)) << scale_name;
  }
}

TEST_F(ScaledFp8, WhatElseCouldChangeAWeightIsAnError) {
  const std::string layer = "encoder.block.3.layer.0.SelfAttention.v.";
  const StateDict scaled = quantise(t5_, "scale_weight");
  const auto error_with = [&](const std::string& part, const at::Tensor& tensor) {
    StateDict t5 = scaled;
    t5[layer + part] = tensor;
    if (!tensor.defined()) t5.erase(layer + part);
    return test::error_of([&] { converted(dit_, t5); });
  };
  EXPECT_THAT(error_with("weight_scale_inv", at::ones({})),
              HasSubstr("weight_scale_inv' is unknown"));
  EXPECT_THAT(error_with("bias", at::ones({8})), HasSubstr("v.bias' is unknown"));
  EXPECT_THAT(error_with("scale_weight", at::ones({2, 2})), HasSubstr("unsupported way"));
  EXPECT_THAT(error_with("scale_weight", {}), HasSubstr("the scale of '" + layer));
}

}  // namespace
}  // namespace oasis::convert
