#include "wording.h"

#include <algorithm>
#include <cstddef>
#include <regex>
#include <utility>
#include <vector>

namespace oasis::python {
namespace {

std::string replace_options(std::string text) {
  // An option is a whole word. The dashes in other words, such as paths, are hidden from the rules.
  static const std::regex starts_late(R"(([^\s(\['"`])--)"), ends_late(R"(--(?=[\w-]*(/|\.\w)))");
  static const std::regex hidden("\x01");
  text = std::regex_replace(std::regex_replace(text, starts_late, "$1\x01"), ends_late, "\x01");
  const auto word = [](const std::string& option) { return std::regex(option + R"((?![\w-]))"); };
  using Rule = std::pair<std::regex, const char*>;
  static const std::vector<Rule> rules = {
      {word("the command with --resume"), "the call with --resume"},
      {word("(--resume|--resume auto|would fit) --set"), "$1 with --set"},
      {word("--resume( auto)?"), "resume=True"},
      {word(R"((=\S{1,80}) --set)"), "$1 and --set"},
      {std::regex("--set "), "the override "},
      {word("--out"), "output"},
      {word("--allow-edited-adapter"), "allow_edited_adapter=True"},
      {word("--device cpu --precision bf16"), "--device cpu in bf16"},
      {word("--device cpu"), "the CPU"},
      {word("pass the CPU"), "use the CPU"},
      {word("--precision (fp32|bf16|fp16)"), "$1"},
      {word(R"(--chunk (\d+) --overlap \d+)"), "chunk=$1"},
      {std::regex("with --filter scale="), "to "},
      {word("--(device|metrics|model|protocol|tile|weights)"), "$1"},
      {word("( or raise --max-memory|, or pass --unchecked-weights)"), ""},
      {word("--(download-weights|dry-run)"), "oasis-train $&"},
      {word("--samples"), "oasis-data pack $&"}};
  for (const auto& [option, words] : rules) text = std::regex_replace(text, option, words);
  return std::regex_replace(text, hidden, "--");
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
