#include "metrics/luma_pulse.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include "registry.h"

namespace oasis::golden {
namespace {

void check_luma_pulse(const Fixture& fixture) {
  const auto& config = fixture.config();
  const at::Tensor video = fixture.input("video");
  const at::Tensor reference = fixture.input("ref");
  metrics::StaticRegion region;
  for (std::int64_t t = 0; t < video.size(0); ++t) {
    region.add(reference.is_floating_point() ? (reference[t] / 255).to(at::kFloat) : reference[t]);
  }
  const at::Tensor mask = region.mask(config.at("static_threshold"));
  std::vector<double> curve;
  for (std::int64_t t = 0; t < video.size(0); ++t) {
    curve.push_back(metrics::luma_of(video[t]).masked_select(mask).mean().item<double>());
  }
  const auto pulse = metrics::analyse_pulse(curve, config.at("periods").get<std::vector<double>>());
  fixture.expect_close("mean_luma", at::tensor(curve, at::kDouble));
  fixture.expect_close("pulse_std", at::scalar_tensor(pulse.deviation, at::kDouble));
  fixture.expect_close("amplitude", at::tensor(pulse.amplitude, at::kDouble));
  fixture.expect_close("static_fraction", mask.to(at::kDouble).mean());
}

const AreaRegistration luma_pulse_registration("luma_pulse", &check_luma_pulse);

}  // namespace
}  // namespace oasis::golden
