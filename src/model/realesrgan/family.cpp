#include "model/family.h"

#include <utility>

#include "model/realesrgan/convert.h"
#include "model/realesrgan/frame_network.h"
#include "model/realesrgan/overflow_guard.h"
#include "model/stages.h"

namespace oasis::model {
namespace {

std::unique_ptr<ClipModel> open_network(const ModelFolder& folder, const LoadOptions& options) {
  auto network = realesrgan::load_frame_network(folder, options);
  if (options.precision != c10::kHalf) return network;
  return realesrgan::with_overflow_guard(std::move(network), [folder, device = options.device] {
    return realesrgan::load_frame_network(folder, {device, c10::kFloat});
  });
}

Stages stages_of_network(const ModelFolder& folder, const LoadOptions& options,
                         const ClipExtent& extent) {
  const std::shared_ptr<realesrgan::FrameNetwork> network =
      realesrgan::load_frame_network(folder, options);
  const at::Tensor lq = random_clip(extent, options.device);
  const double flops = network->flops_per_pixel() * static_cast<double>(lq.numel()) / 3;
  return {
      {{"model", network->description()}}, {{"all", flops, [=] { network->upscale(lq); }}}, extent};
}

}  // namespace

Family realesrgan_family() {
  return {.name = "realesrgan",
          .open = &open_network,
          .convert = &realesrgan::convert_realesrgan,
          .stages = &stages_of_network,
          .card_of_file = &realesrgan::card_of_weight_file,
          .any_scale = true};
}

}  // namespace oasis::model
