#include "wording.h"

#include <algorithm>
#include <cstddef>
#include <regex>
#include <utility>
#include <vector>

namespace oasis::python {
namespace {

std::string replace_options(std::string text) {
  using Rule = std::pair<std::regex, const char*>;
  static const std::vector<Rule> rules = {
      {std::regex("the command with --resume"), "the call with --resume"},
      {std::regex("--resume( auto)?"), "resume=True"},
      {std::regex(R"((=\S{1,80}) --set )"), "$1 and --set "},
      {std::regex("--set "), "the override "},
      {std::regex(R"(--out\b)"), "output"},
      {std::regex("--device cpu --precision bf16"), "--device cpu in bf16"},
      {std::regex("--device cpu"), "the CPU"},
      {std::regex("pass the CPU"), "use the CPU"},
      {std::regex("--precision (fp32|bf16|fp16)"), "$1"},
      {std::regex(R"(--chunk (\d+) --overlap \d+)"), "chunk=$1"},
      {std::regex("with --filter scale="), "to "},
      {std::regex(R"(--(device|metrics|model|protocol|tile|weights)\b)"), "$1"},
      {std::regex(" or raise --max-memory|, or pass --unchecked-weights"), ""},
      {std::regex("--(download-weights|dry-run)"), "oasis-train $&"},
      {std::regex("--samples"), "oasis-data pack $&"}};
  for (const auto& [option, words] : rules) text = std::regex_replace(text, option, words);
  return text;
}

}  // namespace

std::string in_python_terms(const std::string& message) {
  if (message.find("--") == std::string::npos) return message;
  static const std::regex program("oasis-(convert|data|eval|infer|models|route|train) ");
  std::string result, rest = message;
  for (std::smatch command; std::regex_search(rest, command, program);) {
    const auto begin = static_cast<std::size_t>(command.position());
    const std::size_t end = std::min(rest.find_first_of(",;\n", begin), rest.size());
    result += replace_options(rest.substr(0, begin)) + rest.substr(begin, end - begin);
    rest.erase(0, end);
  }
  return result + replace_options(rest);
}

}  // namespace oasis::python
