#include "jobs/batch/split_titles.h"

#include <fmt/format.h>

#include <filesystem>
#include <regex>
#include <set>
#include <system_error>

#include "core/files/home_path.h"
#include "media/file_kind.h"

namespace oasis::jobs {

std::vector<std::string> split_title_warnings(const std::vector<FoundInput>& inputs) {
  std::vector<std::string> warnings;
  std::set<std::filesystem::path> titles;
  for (const FoundInput& input : inputs) {
    if (media::extension_of(input.path) != ".vob") continue;
    // VTS_nn_0.VOB is the title's menu, so the pattern excludes it.
    static const std::regex form(R"((vts_\d\d)_[1-9](\.vob))", std::regex::icase);
    const std::string name = input.path.filename().string();
    std::smatch parts;
    if (!std::regex_match(name, parts, form)) continue;
    const std::filesystem::path title = input.path.parent_path() / parts.str(1);
    const std::string extension = parts.str(2);
    std::error_code error;
    const auto has_file = [&](int number) {
      return std::filesystem::exists(fmt::format("{}_{}{}", title.string(), number, extension),
                                     error);
    };
    if (!has_file(1) || !has_file(2) || !titles.insert(title).second) continue;
    warnings.push_back(fmt::format(
        "{}: this DVD title is split into several files, and upscaling them one by one loses "
        "frames at each split; join them first: cat {}_[1-9]{} > title.vob",
        title.string(), as_typed(title), extension));
  }
  return warnings;
}

}  // namespace oasis::jobs
