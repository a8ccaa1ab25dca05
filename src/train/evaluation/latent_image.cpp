#include "train/evaluation/latent_image.h"

#include <ATen/ATen.h>

#include <opencv2/imgproc.hpp>

#include "routing/media/pictures.h"

namespace oasis::train {
namespace {

/// Returns the first principal component of a `[C, h, w]` latent as `[h, w]`, scaled to unit
/// variance.
at::Tensor first_component(const at::Tensor& latent) {
  const at::Tensor values = latent.flatten(1).to(at::kFloat);
  const at::Tensor centred = values - values.mean(1, /*keepdim=*/true);
  // The eigenvectors are sorted by ascending eigenvalue.
  const at::Tensor directions = std::get<1>(at::linalg_eigh(centred.cov()));
  const at::Tensor component = at::matmul(directions.select(1, -1), centred);
  return (component / component.std().clamp_min(1e-6)).view({latent.size(1), latent.size(2)});
}

}  // namespace

cv::Mat latents_side_by_side(const std::vector<at::Tensor>& latents, std::int64_t t,
                             const cv::Size& size) {
  const at::Tensor last = first_component(latents.back().select(1, t));
  std::vector<cv::Mat> images;
  for (const at::Tensor& latent : latents) {
    at::Tensor component = first_component(latent.select(1, t));
    if ((component * last).sum().item<double>() < 0) component = -component;
    const at::Tensor grey = (component / 3).expand({3, 1, -1, -1});
    cv::resize(routing::picture_of(grey, 0), images.emplace_back(), size, 0, 0, cv::INTER_NEAREST);
  }
  cv::Mat row;
  cv::hconcat(images, row);
  return row;
}

}  // namespace oasis::train
