#include "train/ridge.h"

#include <ATen/Functions.h>
#include <ATen/core/grad_mode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cmath>

#include "model/oasis/network.h"
#include "oasis/core/error.h"

namespace oasis::train {
namespace {

FitQuality quality(const at::Tensor& residual, const at::Tensor& about_mean, double count) {
  const double left = residual.item<double>(), whole = about_mean.item<double>();
  return {whole > 0 ? 1 - left / whole : 0.0, std::sqrt(left / count), std::sqrt(whole / count)};
}

}  // namespace

void RidgeRegression::add(const at::Tensor& x, const at::Tensor& y) {
  if (x.dim() != 2 || y.dim() != 2 || x.size(0) != y.size(0)) {
    throw Error(fmt::format("regression: pairs of [{}] and [{}]", fmt::join(x.sizes(), ", "),
                            fmt::join(y.sizes(), ", ")));
  }
  const at::NoGradGuard no_grad;
  const at::Tensor wide = x.to(at::kDouble);
  const at::Tensor design = at::cat({wide, at::ones({x.size(0), 1}, wide.options())}, 1);
  const at::Tensor target = y.to(at::kDouble);
  if (!gram_.defined()) {
    gram_ = at::zeros({design.size(1), design.size(1)}, wide.options());
    cross_ = at::zeros({design.size(1), y.size(1)}, wide.options());
    squares_ = at::zeros({y.size(1)}, wide.options());
  }
  gram_.addmm_(design.t(), design);
  cross_.addmm_(design.t(), target);
  squares_.add_(target.square().sum(0));
  rows_ += x.size(0);
}

RidgeFit RidgeRegression::solve(double strength) const {
  if (rows_ == 0) throw Error("regression: no samples");
  const at::NoGradGuard no_grad;
  const at::Tensor gram = gram_.cpu(), cross = cross_.cpu(), squares = squares_.cpu();
  if (!gram.isfinite().all().item<bool>() || !cross.isfinite().all().item<bool>()) {
    throw Error("regression: the values are not finite");
  }
  const std::int64_t inputs = gram.size(0) - 1, outputs = cross.size(1);
  const double lambda = strength * gram.trace().item<double>() / static_cast<double>(inputs + 1);
  const at::Tensor penalty = lambda * at::eye(inputs + 1, gram.options());
  const at::Tensor solution = at::linalg_solve(gram + penalty, cross);  // [inputs + 1, outputs]

  RidgeFit fit;
  fit.weight = solution.narrow(0, 0, inputs).t().contiguous();
  fit.bias = solution[inputs].contiguous();
  fit.rows = rows_;
  const auto count = static_cast<double>(rows_);
  // Rounding can leave a vanishing sum of squares below zero.
  const at::Tensor residual =
      (squares - 2 * (solution * cross).sum(0) + (solution * at::mm(gram, solution)).sum(0))
          .clamp_min(0);
  const at::Tensor about_mean = (squares - cross[inputs].square() / count).clamp_min(0);
  for (std::int64_t i = 0; i < outputs; ++i) {
    fit.channels.push_back(quality(residual[i], about_mean[i], count));
  }
  fit.all = quality(residual.sum(), about_mean.sum(), count * static_cast<double>(outputs));
  return fit;
}

void add_projector_clip(RidgeRegression& regression, const model::ModelDescription& about,
                        const model::Encoder& encoder, const at::Tensor& lq) {
  const at::Tensor inputs = model::Projector(about.projector, about.vae.z_dim).unshuffle(lq);
  const at::Tensor latent = encoder.encode_streamed(model::upscale_for_encoder(lq, about));
  regression.add(inputs.flatten(0, 3), latent.permute({0, 2, 3, 4, 1}).flatten(0, 3));
}

// The penalty shrinks what is rare in the samples, such as a colour that lasts one frame, so it is
// small. Upsampled frames need a larger one: they lack the fine detail that the same weights meet
// in `project_full_size`.
double projector_penalty(const model::ModelDescription& about) {
  return about.projector == model::ProjectorMode::native_2x ? 3e-6 : 1e-3;
}

}  // namespace oasis::train
