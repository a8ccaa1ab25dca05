#include "model/realesrgan/frame_network.h"

#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <mutex>
#include <set>
#include <vector>

#include "checkpoint/safetensors.h"
#include "core/precision.h"
#include "model/model_files.h"
#include "model/realesrgan/probe_image.h"
#include "nn/custom_kernels.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::realesrgan {
namespace {

checkpoint::StateDict weights_of_folder(const model::ModelFolder& folder) {
  check_files(folder);
  return read_weights(folder, "network.safetensors");
}

/// SPAN files may hold a stale fused convolution beside its branches, and a flag without a value.
bool is_used(const std::string& name, const checkpoint::StateDict& weights) {
  const std::size_t fused = name.find(".eval_conv.");
  if (fused != std::string::npos) return !weights.contains(name.substr(0, fused) + ".sk.weight");
  return name != "no_norm";
}

/// Network interpolation (Wang et al. 2019, "Deep Network Interpolation for Continuous Imagery
/// Effect Transition").
void blend_into(checkpoint::StateDict& weights, const model::WeightBlend& blend) {
  const checkpoint::StateDict others = weights_of_folder(blend.folder);
  checkpoint::require_fit({weights.begin(), weights.end()}, others, blend.folder.string());
  for (auto& [name, tensor] : weights) {
    tensor = at::lerp(tensor.to(at::kFloat), others.at(name).to(at::kFloat), blend.fraction);
  }
}

/// Whether this is the first call for these weights. A model is loaded again for each device.
bool is_first_load(const model::ModelFolder& folder) {
  static std::mutex mutex;
  static std::set<std::string> loaded;
  std::string key = folder.path.string();
  for (const auto& file : folder.card.files) key += file.second;
  const std::lock_guard lock(mutex);
  return loaded.insert(key).second;
}

}  // namespace

model::ClipRules FrameNetwork::rules() const {
  // spandrel pads the input of every network that unshuffles it to a multiple of 4.
  const bool unshuffles = architecture_.unshuffle > 1;
  return {.size_step = unshuffles ? std::max<std::int64_t>(4, architecture_.unshuffle) : 1,
          .tile_overlap = 32,
          .frames_alone = true,
          .scale = architecture_.scale,
          .reflects = unshuffles};
}

at::Tensor FrameNetwork::upscale(const at::Tensor& lq) {
  const at::NoGradGuard no_gradients;
  if (lq.dim() != 5 || lq.size(1) != 3) {
    throw Error(fmt::format("the model takes clips [B, 3, F, h, w], not {}",
                            fmt::join(lq.sizes().begin(), lq.sizes().end(), "x")));
  }
  at::Tensor result =
      at::empty({lq.size(0), 3, lq.size(2), scale() * lq.size(3), scale() * lq.size(4)},
                at::TensorOptions().dtype(at::kFloat).device(options_.device));
  for (std::int64_t clip = 0; clip < lq.size(0); ++clip) {
    for (std::int64_t frame = 0; frame < lq.size(2); ++frame) {
      at::Tensor picture =
          at::empty({lq.size(3), lq.size(4), 3}, result.options().dtype(options_.precision));
      // Range, layout and precision in one pass.
      at::add_out(picture, at::scalar_tensor(0.5),
                  lq[clip].select(1, frame).to(options_.device).permute({1, 2, 0}), 0.5);
      enlarge(picture, result[clip].select(1, frame));
    }
  }
  return result;
}

std::int64_t FrameNetwork::peak_bytes(std::int64_t frames, std::int64_t height,
                                      std::int64_t width) const {
  const std::int64_t result = scale() * scale() * 3 * 4;
  if (nn::kernel_enabled(nn::CudaKernel::conv_epilogue, device()) &&
      nn::kernel_enabled(nn::CudaKernel::pixel_shuffle, device())) {
    return fused_frame_bytes(height, width) + height * width * result * frames;
  }
  return frame_bytes(height, width) + height * width * result * (frames + 1);
}

std::int64_t FrameNetwork::largest_tensor(std::int64_t frames, std::int64_t height,
                                          std::int64_t width) const {
  // SPAN concatenates four results, and a dense block its input and four growths. ESRGAN's
  // upsampling runs in bands of rows.
  const Architecture& net = architecture_;
  const std::int64_t widest =
      net.network == "span" ? 4 * net.channels : net.channels + 4 * net.growth;
  return height * width *
         std::max(widest / (net.unshuffle * net.unshuffle), 3 * scale() * scale() * frames);
}

std::unique_ptr<FrameNetwork> make_frame_network(const model::ModelCard& card,
                                                 const checkpoint::StateDict& weights,
                                                 model::LoadOptions options) {
  options.precision = convolution_precision(options.precision, options.device);
  if (card.network != "rrdb" && card.network != "compact" && card.network != "span") {
    throw Error(ExitCode::usage, fmt::format("{}: unknown network '{}': use rrdb, compact or span",
                                             card.name, card.network));
  }
  const Architecture found = detect_architecture(weights, card.name);
  if (found.network != card.network || found.scale != card.scale) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: the tensors do not fit the model: model.yaml should say "
                            "'network: {}' and 'scale: {}'",
                            card.name, found.network, found.scale));
  }
  for (const auto& [name, tensor] : weights) {
    if (is_used(name, weights)) checkpoint::require_finite(name, tensor, card.name);
  }
  if (found.network == "rrdb") return make_rrdb_net(card, found, weights, options);
  if (found.network == "span") return make_span_net(card, found, weights, options);
  return make_compact_net(card, found, weights, options);
}

std::unique_ptr<FrameNetwork> load_frame_network(const model::ModelFolder& folder,
                                                 const model::LoadOptions& options) {
  const bool is_file = !folder.yaml && !folder.checkpoint;
  checkpoint::StateDict weights = is_file ? read_network(folder.path) : weights_of_folder(folder);
  if (!folder.card.blend.folder.empty()) blend_into(weights, folder.card.blend);
  // A SPAN folder is always converted from a user's file, and is cheap to probe.
  if ((is_file || folder.card.network == "span") && is_first_load(folder)) {
    const std::string warning = probe_network(folder.card, weights);
    if (!warning.empty()) log::warn("{}", warning);
  }
  return make_frame_network(folder.card, weights, options);
}

at::Tensor zero_padded(const at::Tensor& tensor, at::IntArrayRef shape) {
  std::vector<std::int64_t> padding;
  for (std::int64_t axis = tensor.dim() - 1; axis >= 0; --axis) {
    padding.insert(padding.end(), {0, shape[static_cast<std::size_t>(axis)] - tensor.size(axis)});
  }
  return at::constant_pad_nd(tensor, padding);
}

}  // namespace oasis::realesrgan
