#include "distill/student_scale.h"

#include <ATen/ops/adaptive_avg_pool2d.h>
#include <fmt/format.h>

#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"

namespace oasis::distill {
namespace {

/// Resamples the input channels of a pixel shuffle to another scale: `[3 * from * from, ...]` ->
/// `[3 * to * to, ...]`.
at::Tensor resample_subpixels(const at::Tensor& tensor, std::int64_t from, std::int64_t to) {
  std::vector<std::int64_t> shape = tensor.sizes().vec();
  shape.front() = 3 * to * to;
  const at::Tensor grids = tensor.reshape({3, from, from, -1}).permute({0, 3, 1, 2}).contiguous();
  return at::adaptive_avg_pool2d(grids, {to, to}).permute({0, 2, 3, 1}).reshape(shape).contiguous();
}

}  // namespace

void set_student_scale(const std::filesystem::path& folder, std::int64_t scale) {
  model::ModelCard card = model::ModelFolder(folder).card;
  if (card.scale == scale) return;
  const std::filesystem::path file = folder / "network.safetensors";
  checkpoint::StateDict weights = checkpoint::load_safetensors(file);
  int last = 0;
  while (weights.contains(fmt::format("body.{}.bias", last + 2))) last += 2;
  for (const char* part : {"weight", "bias"}) {
    at::Tensor& tensor = weights.at(fmt::format("body.{}.{}", last, part));
    tensor = resample_subpixels(tensor, card.scale, scale);
  }
  checkpoint::write_safetensors(file, weights, {{"format", "pt"}});
  card.scale = scale;
  model::write_model_card(folder, card);
}

}  // namespace oasis::distill
