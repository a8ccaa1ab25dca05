#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <map>

#include "core/files/home_path.h"
#include "core/files/utf8_name.h"
#include "data/clip_index.h"

namespace oasis::data {

std::string name_in_dataset(const std::filesystem::path& clip,
                            const std::filesystem::path& source) {
  return utf8_name(
      absolute(clip).lexically_normal().lexically_relative(absolute(source).lexically_normal()));
}

std::vector<std::string> summarise(const std::vector<Finding>& findings, bool all,
                                   const std::string& key,
                                   const std::vector<std::string>& exclude) {
  constexpr std::array headings = {
      "pairs whose HQ and LQ look different, but are used",
      "pairs whose frames seem out of step, but are paired by number",
      "clips that are named like a pair but look different, so they are two HQ clips",
      "folders that look like the same clips in different quality, but are both used as HQ",
      "folders that seem to hold identical clips, which count twice",
      "training clips that look like validation clips, but are trained on",
      "training clips that look like test clips, but are trained on"};
  constexpr std::size_t most_examples = 3, most_to_paste = 50;
  std::map<Finding::Kind, std::vector<Finding>> by_kind;
  for (const Finding& finding : findings) by_kind[finding.kind].push_back(finding);
  std::vector<std::string> warnings;
  for (const auto& [kind, group] : by_kind) {
    std::string& text = warnings.emplace_back(
        fmt::format("{}: {}", headings[static_cast<std::size_t>(kind)], group.size()));
    std::vector<std::string> excluded = exclude;
    for (std::size_t i = 0; i < group.size(); ++i) {
      excluded.push_back(group[i].first);
      if (!all && i >= most_examples) continue;
      text += fmt::format("\n  {} and {}", group[i].first.string(), group[i].second.string());
    }
    if (!all && group.size() > most_examples) text += "\n  oasis-data check lists all.";
    if (kind == Finding::Kind::copies) {
      text += fmt::format("\n  If they are HQ and LQ, set {0}={1} and {0}_lq={2}", key,
                          as_typed(group.front().first), as_typed(group.front().second));
    } else if (kind == Finding::Kind::like_validation || kind == Finding::Kind::like_test) {
      text += "\n  To leave them out: ";
      text += all || group.size() <= most_to_paste
                  ? "--set " + as_typed(fmt::format("data.exclude={}", excluded))
                  : "paste the data.exclude line that it prints";
    }
  }
  return warnings;
}

}  // namespace oasis::data
