#include "core/cgroups.h"

#include <fmt/format.h>

#include <sstream>

namespace oasis {

std::vector<Cgroup> limiting_cgroups(std::istream& groups, const std::filesystem::path& root,
                                     const std::string& controller) {
  std::vector<Cgroup> found;
  for (std::string line; std::getline(groups, line);) {
    std::istringstream fields(line);
    std::string hierarchy, controllers, name;
    std::getline(fields, hierarchy, ':');
    std::getline(fields, controllers, ':');
    std::getline(fields, name);
    const bool v2 = controllers.empty();
    if (!v2 && fmt::format(",{},", controllers).find(fmt::format(",{},", controller)) ==
                   std::string::npos) {
      continue;
    }
    const std::filesystem::path mount = v2 ? root : root / controller;
    for (auto group = std::filesystem::path(name).relative_path();; group = group.parent_path()) {
      found.push_back({mount / group, v2});
      if (group.empty()) break;
    }
  }
  return found;
}

}  // namespace oasis
