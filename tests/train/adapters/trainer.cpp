// oasis-train with the tests' adapter. With KILL_AT_STEP, each rank kills itself after that step.
#include <csignal>
#include <cstdlib>

#include "oasis/cli/train.h"
#include "probe_adapter.h"

int main(int argc, char** argv) {
  oasis::train::testing::register_probe();
  const auto on_step = [](oasis::train::StepInfo& info) {
    const char* step = std::getenv("KILL_AT_STEP");
    if (step != nullptr && step == std::to_string(info.step)) std::raise(SIGKILL);
  };
  return oasis::cli::train_main(argc, argv, {.on_step = on_step});
}
