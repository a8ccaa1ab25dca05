#include "model/flashvsr/initialise.h"

#include <ATen/Functions.h>
#include <ATen/core/grad_mode.h>

#include "checkpoint/safetensors.h"
#include "core/precision.h"
#include "model/flashvsr/network/frame_decoder.h"
#include "model/flashvsr/network/projector.h"
#include "model/parameters.h"
#include "model/wan/wan_dit.h"
#include "nn/layers.h"

namespace oasis::flashvsr {

void initialise_folder(const std::filesystem::path& folder, Settings settings, std::uint64_t seed) {
  const at::NoGradGuard no_grad;
  std::filesystem::create_directories(folder);
  settings.trained = false;
  settings.provenance = "random weights; not trained";
  const auto options = at::TensorOptions().dtype(precision_from(settings.precision, at::kCPU));
  const auto write = [&](const char* part, const checkpoint::StateDict& tensors) {
    checkpoint::write_safetensors(folder / (std::string(part) + ".safetensors"), tensors);
  };
  const LqProjector projector(settings.projector, settings.dit.dim, options);
  write("projector", model::initialised(projector.parameters(), seed));
  write("decoder", model::initialised(make_decoder(settings, options)->parameters(), seed + 1));
  auto generator = nn::make_generator(seed + 2);
  write("prompt",
        {{"context",
          at::randn({settings.dit.text_len, settings.dit.text_dim}, generator).to(options)}});
  model::WanDit dit(settings.dit, options);
  dit.reset_parameters(seed + 3);
  const auto parameters = model::frozen_parameters(dit);
  checkpoint::StateDict weights(parameters.begin(), parameters.end());
  // Training begins with a zero there, and no result would depend on the transformer.
  weights.at("head.head.weight").normal_(0, 0.02, generator);
  write("dit", weights);
  write_settings(folder, settings);
}

}  // namespace oasis::flashvsr
