#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis {

/// Throws `oasis::Error` (usage) if the report that `option` writes to `report` could destroy
/// something: if it is one of the command's `inputs_and_outputs`, by any name or link; if it is
/// named like a video, image, weight or YAML file; or if it would replace a file that is not text.
/// Empty paths are ignored, and pipes and devices are accepted.
void check_report_path(const std::string& option, const std::filesystem::path& report,
                       const std::vector<std::filesystem::path>& inputs_and_outputs);

}  // namespace oasis
