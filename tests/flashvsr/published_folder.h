#pragma once

#include <stdlib.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <filesystem>
#include <stdexcept>
#include <string>

#include "../model/pth_writer.h"
#include "../model/published_checkpoints.h"
#include "checkpoint/safetensors.h"
#include "model/flashvsr/convert.h"
#include "model/flashvsr/network/tc_decoder.h"
#include "model/wan/dit_keys.h"

namespace oasis::flashvsr::testing {

using model::testing::random_parameter;

/// The published files of FlashVSR in their forms, but small and random, in a folder that goes at
/// the end: `plus()` as those of FlashVSR+, `first()` as those of v1 and v1.1.
class PublishedFolder {
 public:
  PublishedFolder() {
    std::string path = (std::filesystem::temp_directory_path() / "oasis-flashvsr-XXXXXX").string();
    if (mkdtemp(path.data()) == nullptr) throw std::runtime_error("no temporary folder");
    folder_ = path;
    std::filesystem::create_directories(plus());
    std::filesystem::create_directories(first());
    torch::manual_seed(5);

    auto dit = model::testing::dit_checkpoint(sizes());
    checkpoint::write_safetensors(first() / "diffusion_pytorch_model_streaming_dmd.safetensors",
                                  dit);
    for (const std::string part : {"weight", "bias"}) {
      dit["head.proj." + part] = dit.extract("head.head." + part).mapped();
    }
    checkpoint::write_safetensors(plus() / "dit.safetensors", dit);

    checkpoint::StateDict projector;
    const auto add = [&](const std::string& name, at::IntArrayRef shape) {
      projector[name] = random_parameter(name, shape);
    };
    add("conv1.weight", {6, 768, 4, 3, 3});
    add("conv1.bias", {6});
    add("norm1.weight", {6, 1, 1, 1});
    add("conv2.weight", {8, 6, 4, 3, 3});
    add("conv2.bias", {8});
    add("norm2.weight", {8, 1, 1, 1});
    add("linear_layers.0.weight", {sizes().dim, 8});
    add("linear_layers.0.bias", {sizes().dim});
    checkpoint::write_safetensors(plus() / "lq_proj_in.safetensors", projector);
    for (const std::string norm : {"norm1.", "norm2."}) {
      projector[norm + "gamma"] = projector.extract(norm + "weight").mapped();
    }
    for (auto& [name, tensor] : projector) tensor = tensor.to(at::kBFloat16);
    model::testing::write_pth(first() / "LQ_proj_in.ckpt", projector);

    // What the versions share lies above them. Some tensors are parts of larger storages.
    const TcDecoder decoder({{8, 6, 5, 4}, 16, true}, at::TensorOptions().device(at::kMeta));
    checkpoint::StateDict weights;
    for (const auto& [name, target] : decoder.parameters()) {
      weights[name] = random_parameter(name, target.sizes());
    }
    auto& grow = weights.at("decoder.15.conv.weight");
    grow = at::cat({grow, grow + 1}).narrow(0, grow.size(0), grow.size(0));
    model::testing::write_pth(folder_ / "TCDecoder.ckpt", weights);
    model::testing::write_pth_tensor(folder_ / "posi_prompt.pth",
                                     torch::randn({1, 6, sizes().text_dim}).to(at::kBFloat16));
  }
  ~PublishedFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }
  PublishedFolder(const PublishedFolder&) = delete;
  PublishedFolder& operator=(const PublishedFolder&) = delete;

  std::filesystem::path path() const { return folder_; }
  std::filesystem::path plus() const { return folder_ / "turbo"; }
  std::filesystem::path first() const { return folder_ / "first"; }

  /// A model folder of one of the versions.
  std::filesystem::path converted(const std::string& version) const {
    const auto folder = folder_ / ("converted-" + version);
    if (!std::filesystem::exists(folder)) {
      convert_flashvsr(version.starts_with("plus") ? plus() : first(), folder,
                       {version, {}, false});
    }
    return folder;
  }

  static model::WanDitConfig sizes() {
    model::WanDitConfig config;
    config.dim = 128;
    config.num_heads = 1;
    config.layers = 2;
    config.ffn_dim = 32;
    config.freq_dim = 16;
    config.text_dim = 8;
    return config;
  }

 private:
  std::filesystem::path folder_;
};

}  // namespace oasis::flashvsr::testing
