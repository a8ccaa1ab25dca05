#include <memory>
#include <string>

#include "../harness.h"
#include "../targets.h"
#include "config/config_node.h"
#include "config/yaml_merge.h"
#include "config/yaml_tree.h"

namespace oasis::fuzz {
namespace {

/// Reads each key as every type. Most reads throw, which is slow, so at most `budget` keys are
/// read.
void read_keys(const config::ConfigNode& node, int& budget) {
  accepts([&] { node.text("steps"); });
  accepts([&] { node.reject_unknown(); });
  for (const std::string& key : node.keys()) {
    if (--budget < 0) return;
    if (node.is_list(key)) {
      accepts([&] { node.numbers(key); });
      accepts([&] { node.integers(key, 2); });
      accepts([&] { node.booleans(key); });
      accepts([&] { node.texts(key); });
      accepts([&] { node.word_rows(key); });
      accepts([&] { node.item_rows(key); });
      accepts([&] { node.items(key); });
    } else if (!accepts([&] { read_keys(node.child(key), budget); })) {
      accepts([&] { node.number(key); });
      accepts([&] { node.integer(key); });
      accepts([&] { node.boolean(key); });
      accepts([&] { node.choice<int>(key, {{"adain", 0}, {"wavelet", 1}}); });
    }
  }
}

config::YamlPointer parse_part(std::string_view text) {
  return config::parse_yaml(std::string(text), {std::make_shared<const std::string>("fuzz"), 1});
}

}  // namespace

// Repeats the steps of ConfigNode::load instead of calling it, because it would open any path that
// the input names as its base.
void fuzz_config(std::string_view input) {
  const std::string_view file = next_part(input);
  const std::string_view base = next_part(input);
  accepts([&] {
    int budget = 4;
    read_keys(config::ConfigNode::parse(std::string(file), "fuzz"), budget);
    const config::YamlPointer merged = config::inherit(*parse_part(file), *parse_part(base));
    if (!input.empty()) config::apply_override(*merged, std::string(input));
    parse_part(config::dump_yaml(*merged));
  });
}

}  // namespace oasis::fuzz
