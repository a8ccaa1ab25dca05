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

/// The cgroups that limit this process for `controller` ("cpu", "memory"): its own and all above
/// it, up to the mount point, where a container sees its own group under any name. `groups` reads
/// as /proc/self/cgroup, and `root` is where they are mounted.
std::vector<Cgroup> limiting_cgroups(std::istream& groups, const std::filesystem::path& root,
                                     const std::string& controller);

}  // namespace oasis
