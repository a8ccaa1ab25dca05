#pragma once

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <filesystem>
#include <memory>
#include <string>

#include "checkpoint/safetensors.h"
#include "data/sample_source.h"
#include "model/oasis/oasis_model.h"
#include "support/temporary_folder.h"

namespace oasis::train::testing {

/// The side of samples for tests that need no particular size. A DiT gets 2x2x2 tokens.
inline constexpr int kSmallSide = 32;

/// Smooth square clips of 5 frames; the LQ is the mean over 4x4 pixels.
class WavesSource : public data::SampleSource {
 public:
  explicit WavesSource(int side = 64) : side_(side) {}

  data::TrainingSample sample(std::uint64_t uid) const override {
    const double phase = 0.7 * static_cast<double>(uid);
    data::TrainingSample result;
    result.uid = uid;
    result.hq = at::empty({3, 5, side_, side_});
    auto* hq = result.hq.mutable_data_ptr<float>();
    // Not by torch: now and then one thread's share of such a clip, made by at::sin, came out
    // rounded differently.
    for (int c = 0; c < 3; ++c) {
      for (int t = 0; t < 5; ++t) {
        for (int y = 0; y < side_; ++y) {
          for (int x = 0; x < side_; ++x) {
            const double wave = std::sin(0.9 * x + 0.5 * y + 0.4 * t + c + phase);
            *hq++ = static_cast<float>(0.8 * wave);
          }
        }
      }
    }
    result.lq = at::avg_pool2d(result.hq, {4, 4}, {4, 4});
    return result;
  }
  std::size_t epoch_size() const override { return 16; }

 private:
  int side_;
};

inline std::shared_ptr<WavesSource> small_waves() {
  return std::make_shared<WavesSource>(kSmallSide);
}

/// One layer of two heads and a narrow light decoder.
inline model::ModelDescription smallest_model() {
  model::ModelDescription about = model::nano_description();
  about.dit.dim = 32;
  about.dit.layers = 1;
  about.dit.ffn_dim = 32;
  about.dit.freq_dim = 16;
  about.dit.num_heads = 2;
  about.decoder = model::decoder_from_text(
      "{kind: light_conditional, widths: [8, 8, 8, 8], negative_slope: 0.1}", about.vae);
  about.head_map.reset();
  return about;
}

/// The same with a small Wan VAE.
inline model::ModelDescription smallest_with_vae() {
  model::ModelDescription about = smallest_model();
  about.decoder = model::decoder_from_text("{kind: wan_vae, dim: 4, num_res_blocks: 1}", about.vae);
  return about;
}

/// One layer of two heads and a narrow rescaler.
inline model::ModelDescription smallest_with_rescaler() {
  model::ModelDescription about = model::mini_description();
  about.dit.dim = about.dit.ffn_dim = 32;
  about.dit.layers = 1;
  about.dit.num_heads = 2;
  about.decoder = model::decoder_from_text("{kind: rescaler, width: 8, layers: 1}", about.vae);
  return about;
}

/// A folder that goes at the end.
struct Scratch : test::TemporaryFolder {
  std::filesystem::path operator/(const std::string& name) const { return path() / name; }
};

/// Gives the tensors of a file that are zero in a new model (its last layer) random values, so that
/// everything before them matters.
inline void wake_last_layer(const std::filesystem::path& folder, const std::string& file,
                            const std::string& prefix) {
  torch::manual_seed(3);
  checkpoint::StateDict tensors;
  for (const auto& [name, tensor] : checkpoint::load_safetensors(folder / file)) {
    tensors[name] = tensor.clone();
    if (name.starts_with(prefix)) tensors[name].normal_(0, 0.1);
  }
  checkpoint::write_safetensors(folder / file, tensors);
  model::write_model_description(folder, model::read_model_description(folder));
}

}  // namespace oasis::train::testing
