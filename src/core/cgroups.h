#pragma once

#include <filesystem>
#include <istream>
#include <string>
#include <vector>

namespace oasis {

struct Cgroup {
  std::filesystem::path folder;
  bool v2 = true;
};

/// Returns the cgroups that limit this process for `controller` ("cpu", "memory"): its own and all
/// its ancestors. The mount point is included, because a container sees its own group there,
/// whatever the group's name. `groups` has the format of /proc/self/cgroup, and `root` is where the
/// cgroups are mounted.
std::vector<Cgroup> limiting_cgroups(std::istream& groups, const std::filesystem::path& root,
                                     const std::string& controller);

}  // namespace oasis
