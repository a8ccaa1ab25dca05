#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>

#include "config/yaml_tree.h"
#include "core/files/input_limits.h"
#include "core/files/read_file.h"

namespace oasis::config {
namespace {

/// Whether `key` begins with a no-break space or another space that YAML does not count as
/// indentation. Text that is copied from a web page or a word processor often has them.
bool starts_with_unicode_space(const std::string& key) {
  const auto spaces = {"\u00a0", "\u2002", "\u2003", "\u2007", "\u2009", "\u202f", "\u3000"};
  return std::ranges::any_of(spaces, [&key](const char* space) { return key.starts_with(space); });
}

/// Builds the tree from the parser's events. Each alias counts against the size limits as a full
/// copy of its value, so that later traversals of the tree are bounded too.
class YamlBuilder final : public YAML::EventHandler {
 public:
  explicit YamlBuilder(YamlOrigin start) : start_(std::move(start)) {}

  YamlPointer root() const { return root_ ? root_ : make(YamlKind::null, start_); }

  YamlOrigin origin_at(const YAML::Mark& mark) const {
    return {start_.source, start_.line == 0 ? 0 : mark.line + 1, mark.column, start_.document};
  }

  void OnDocumentStart(const YAML::Mark& /*mark*/) override {}
  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    // yaml-cpp gives an empty value the position of the next token, so prefer the key's position.
    const YamlEntry* entry = pending_entry();
    const YamlOrigin origin = entry != nullptr ? entry->origin : origin_at(mark);
    count({1, 0}, 0, origin);
    attach({make(YamlKind::null, origin), {1, 0}, 0}, anchor, origin);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    const YamlOrigin origin = origin_at(mark);
    const Size size{1, text.size()};
    count(size, 0, origin);
    const YamlPointer value = make(YamlKind::scalar, origin, tag);
    value->text = text;
    value->plain = tag != "!" && tag != "tag:yaml.org,2002:str";
    attach({value, size, 0}, anchor, origin);
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const YamlOrigin origin = origin_at(mark);
    const auto found = anchored_.find(anchor);
    if (found == anchored_.end()) origin.fail("an alias refers to a value that contains it");
    count(found->second.size, found->second.depth, origin);
    attach(found->second, YAML::NullAnchor, origin);
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value style) override {
    begin(make(YamlKind::list, origin_at(mark), tag), anchor, style);
  }
  void OnSequenceEnd() override { end(); }

  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    begin(make(YamlKind::mapping, origin_at(mark), tag), anchor, style);
  }
  void OnMapEnd() override { end(); }

 private:
  /// The size of a value, with its aliases expanded.
  struct Size {
    std::size_t values = 0;
    std::size_t bytes = 0;
  };
  struct Complete {
    YamlPointer value;
    Size size;
    std::size_t depth = 0;  ///< The nesting depth; 0 for a scalar.
  };
  /// A list or mapping that is still being parsed.
  struct Open {
    YamlPointer value;
    YAML::anchor_t anchor = YAML::NullAnchor;
    Size total_before;
    std::size_t deepest = 0;                ///< The greatest depth among its children.
    std::optional<YamlEntry> pending = {};  ///< a key whose value is still to come
  };

  static YamlPointer make(YamlKind kind, const YamlOrigin& origin, const std::string& tag = "") {
    auto value = std::make_shared<YamlValue>();
    value->kind = kind;
    value->origin = origin;
    // yaml-cpp tags plain values with "?" and quoted ones with "!"; neither is an explicit tag.
    if (tag != "?" && tag != "!") value->tag = tag;
    return value;
  }

  const YamlEntry* pending_entry() const {
    if (open_.empty()) return nullptr;
    const std::optional<YamlEntry>& pending = open_.back().pending;
    return pending ? &*pending : nullptr;
  }

  void count(const Size& size, std::size_t depth, const YamlOrigin& origin) {
    total_.values += size.values;
    total_.bytes += size.bytes;
    if (open_.size() + depth > limits::kYamlDepth) {
      origin.fail(fmt::format("nested deeper than the limit of {} levels", limits::kYamlDepth));
    }
    if (total_.values > limits::kYamlValues) {
      origin.fail(fmt::format("more than the limit of {} keys and values, with aliases expanded",
                              limits::kYamlValues));
    }
    if (total_.bytes > limits::kYamlBytes) {
      origin.fail(beyond_size_limit(limits::kYamlBytes, "YAML") + ", with aliases expanded");
    }
  }

  void begin(const YamlPointer& value, YAML::anchor_t anchor, YAML::EmitterStyle::value style) {
    const Size before = total_;
    count({1, 0}, 1, value->origin);
    value->flow = style == YAML::EmitterStyle::Flow;
    open_.push_back({value, anchor, before});
  }

  void end() {
    const Open last = std::move(open_.back());
    open_.pop_back();
    const Size size{total_.values - last.total_before.values,
                    total_.bytes - last.total_before.bytes};
    attach({last.value, size, last.deepest + 1}, last.anchor, last.value->origin);
  }

  void attach(const Complete& complete, YAML::anchor_t anchor, const YamlOrigin& origin) {
    if (anchor != YAML::NullAnchor) anchored_[anchor] = complete;
    if (open_.empty()) {
      root_ = complete.value;
      return;
    }
    Open& parent = open_.back();
    parent.deepest = std::max(parent.deepest, complete.depth);
    if (parent.value->kind == YamlKind::list) {
      parent.value->items.push_back(complete.value);
    } else if (parent.pending) {
      parent.pending->value = complete.value;
      parent.value->mapping.add(*parent.pending);
      parent.pending.reset();
    } else {
      parent.pending =
          YamlEntry{new_key(*complete.value, origin), origin, nullptr, complete.value->plain};
    }
  }

  /// Returns the key path of the innermost open mapping with a trailing dot, such as "a.b.".
  std::string path() const {
    std::string keys;
    for (const Open& outer : open_) {
      if (outer.pending) keys += outer.pending->key + ".";
    }
    return keys;
  }

  /// Validates `value` as a new key of the open mapping, and returns its text. YAML forbids
  /// duplicate keys, but yaml-cpp accepts them, so they are rejected here.
  std::string new_key(const YamlValue& value, const YamlOrigin& origin) const {
    if (value.kind == YamlKind::list || value.kind == YamlKind::mapping) {
      origin.fail("a key should be text, not a list or mapping");
    }
    std::string key = value.kind == YamlKind::null ? "null" : value.text;
    if (key.size() > limits::kNameBytes) {
      origin.fail(fmt::format("a key is longer than the limit of {} bytes", limits::kNameBytes));
    }
    // This cannot wait for `reject_unknown`: the section that the key was meant for now lacks it,
    // and would be reported first, with a line that looks correct.
    if (starts_with_unicode_space(key)) {
      origin.fail(fmt::format("unknown key '{}{}'; indent it with ASCII spaces", path(), key));
    }
    const auto line_of = [](const YamlEntry& entry) {
      return entry.origin.line > 0 ? fmt::format(" on line {}", entry.origin.line) : std::string();
    };
    const YamlMapping& mapping = open_.back().value->mapping;
    if (const YamlEntry* earlier = mapping.find(key)) {
      origin.fail(
          fmt::format("'{}{}' is already set{}; keep one of them", path(), key, line_of(*earlier)));
    }
    return key;
  }

  YamlOrigin start_;
  YamlPointer root_;
  std::vector<Open> open_;
  std::map<YAML::anchor_t, Complete> anchored_;
  Size total_;
};

}  // namespace

YamlPointer parse_yaml(const std::string& text, const YamlOrigin& start, bool* has_rest) {
  if (text.size() > limits::kYamlBytes) start.fail(beyond_size_limit(limits::kYamlBytes, "YAML"));
  YamlBuilder builder({start.source, start.line, 0, std::make_shared<const std::string>(text)});
  try {
    std::istringstream stream(text);
    YAML::Parser parser(stream);
    parser.HandleNextDocument(builder);
    if (has_rest != nullptr) *has_rest = static_cast<bool>(parser);
  } catch (const YAML::Exception& error) {
    builder.origin_at(error.mark).fail(error.msg);
  }
  return builder.root();
}

}  // namespace oasis::config
