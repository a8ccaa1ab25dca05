#include "core/cuda_advice.h"

#include <fstream>

#include "core/files/installation.h"

namespace oasis {

std::string cuda_rebuild_advice() {
  const auto package = python_package();
  if (package.empty()) return "Rebuild on this machine with OASIS_WITH_CUDA=ON scripts/setup.";
  std::string obstacle;
  std::getline(std::ifstream(package / "lib/cuda_obstacle.txt"), obstacle);
  return obstacle + (obstacle.empty() ? "Reinstall" : " Then reinstall") +
         " oasis-vsr from its checkout, URL or archive with OASIS_WITH_CUDA=ON pip install "
         "--no-build-isolation --no-cache-dir --force-reinstall --no-deps SOURCE.";
}

}  // namespace oasis
