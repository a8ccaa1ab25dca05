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
  fixture.expect_close("distance", dists.forward(image("pred"), image("ref")));
}

const AreaRegistration dists_registration("dists", &check_dists);

}  // namespace
}  // namespace oasis::golden
