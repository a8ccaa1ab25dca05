// oasis-train with the tests' adapters, or the program that the first argument names: infer, eval
// or route. With KILL_AT_STEP, each rank kills itself after that step. With
// SPOIL_BUFFERS, the ranks other than 0 overwrite their buffers after each step. A newline at the
// end of the executable changes what the adapter "slip" computes.
#include <csignal>
#include <cstdlib>
#include <fstream>

#include "oasis/cli/eval.h"
#include "oasis/cli/infer.h"
#include "oasis/cli/route.h"
#include "oasis/cli/train.h"
#include "probe_adapter.h"
#include "slip_adapter.h"
#include "wide_adapter.h"

int main(int argc, char** argv) {
  oasis::train::testing::register_probe();
  oasis::train::testing::register_slip();
  oasis::train::testing::register_wide();
  oasis::train::testing::SlipAdapter::is_rebuilt =
      std::ifstream("/proc/self/exe").seekg(-1, std::ios::end).get() == '\n';
  const std::string command = argc > 1 ? argv[1] : "";
  if (command == "infer") return oasis::cli::infer_main(argc - 1, argv + 1);
  if (command == "eval") return oasis::cli::eval_main(argc - 1, argv + 1);
  if (command == "route") return oasis::cli::route_main(argc - 1, argv + 1);
  const auto on_step = [](oasis::train::StepInfo& info) {
    const char* step = std::getenv("KILL_AT_STEP");
    if (step != nullptr && step == std::to_string(info.step)) std::raise(SIGKILL);
    if (info.rank == 0 || std::getenv("SPOIL_BUFFERS") == nullptr) return;
    for (const auto& [name, buffer] : info.model.stored_buffers()) buffer.fill_(1);
  };
  return oasis::cli::train_main(argc, argv, {.on_step = on_step});
}
