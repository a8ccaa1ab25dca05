#include "metrics/dists.h"

#include <ATen/TensorOperators.h>

#include "registry.h"

namespace oasis::golden {
namespace {

void check_dists(const Fixture& fixture) {
  metrics::Dists dists(under_test().device());
  checkpoint::StateDict trunk, head;
  for (const auto& [name, tensor] : fixture.weights()) {
    (name.starts_with("features.") ? trunk : head).emplace(name, tensor);
  }
  dists.load(trunk, head, "golden DISTS");
  const auto image = [&](const char* name) {
    return fixture.input(name).to(at::kFloat) / 127.5 - 1;
  };
  const at::Tensor pred = image("pred").requires_grad_(fixture.config().value("gradient", false));
  const at::Tensor distance = dists.forward(pred, image("ref"));
  fixture.expect_close("distance", distance);
  if (!pred.requires_grad()) return;
  distance.sum().backward();
  fixture.expect_close("grad_pred", pred.grad());
}

const AreaRegistration dists_registration("dists", &check_dists);

}  // namespace
}  // namespace oasis::golden
