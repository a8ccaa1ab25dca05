#include "config/yaml_tree.h"

#include <yaml-cpp/yaml.h>

#include <utility>

namespace oasis::config {
namespace {

bool may_be_number_or_boolean(const std::string& text) {
  bool flag = false;
  return text.find_first_of("+-.0123456789") == 0 ||
         YAML::convert<bool>::decode(YAML::Node(text), flag);
}

/// Serialises a tree. A value that occurs several times is written once with a numbered anchor, and
/// afterwards as an alias.
class YamlWriter {
 public:
  explicit YamlWriter(const YamlValue& root, bool keeps_types = false) : keeps_types_(keeps_types) {
    count_uses(root);
    write(root);
  }
  std::string text() const { return std::string(emitter_.c_str(), emitter_.size()) + '\n'; }

 private:
  void count_uses(const YamlValue& value) {
    if (++uses_[&value] > 1) return;
    for (const YamlPointer& item : value.items) count_uses(*item);
    for (const YamlEntry& entry : value.mapping.entries()) count_uses(*entry.value);
  }

  void write(const YamlValue& value) {
    if (const auto known = anchors_.find(&value); known != anchors_.end()) {
      emitter_ << YAML::Alias(known->second);
      return;
    }
    if (!value.tag.empty()) emitter_ << YAML::VerbatimTag(value.tag);
    if (uses_[&value] > 1) {
      const std::string anchor = std::to_string(anchors_.size() + 1);
      anchors_[&value] = anchor;
      emitter_ << YAML::Anchor(anchor);
    }
    if (value.flow) emitter_ << YAML::Flow;
    switch (value.kind) {
      case YamlKind::null:
        emitter_ << YAML::Null;
        break;
      case YamlKind::scalar:
        if (keeps_types_ && !value.plain && may_be_number_or_boolean(value.text)) {
          emitter_ << YAML::DoubleQuoted;
        }
        emitter_ << value.text;
        break;
      case YamlKind::list:
        emitter_ << YAML::BeginSeq;
        for (const YamlPointer& item : value.items) write(*item);
        emitter_ << YAML::EndSeq;
        break;
      case YamlKind::mapping:
        emitter_ << YAML::BeginMap;
        for (const YamlEntry& entry : value.mapping.entries()) {
          emitter_ << YAML::Key << entry.key << YAML::Value;
          write(*entry.value);
        }
        emitter_ << YAML::EndMap;
        break;
    }
  }

  bool keeps_types_;
  YAML::Emitter emitter_;
  std::map<const YamlValue*, std::size_t> uses_;
  std::map<const YamlValue*, std::string> anchors_;
};

std::string write_one_line(YamlValue value, bool keeps_types) {
  value.flow = true;
  const std::string text = YamlWriter(value, keeps_types).text();
  return text.substr(0, text.find_last_not_of('\n') + 1);
}

}  // namespace

const YamlEntry* YamlMapping::find(const std::string& key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : &entries_[found->second];
}

void YamlMapping::add(YamlEntry entry) {
  by_key_.emplace(entry.key, entries_.size());
  entries_.push_back(std::move(entry));
}

void YamlMapping::remove(const std::string& key) {
  if (find(key) == nullptr) return;
  YamlMapping rest;
  for (const YamlEntry& entry : entries_) {
    if (entry.key != key) rest.add(entry);
  }
  *this = std::move(rest);
}

std::string dump_yaml(const YamlValue& value) { return YamlWriter(value).text(); }

std::string one_line_yaml(YamlValue value) { return write_one_line(std::move(value), false); }

std::string typed_one_line_yaml(YamlValue value) { return write_one_line(std::move(value), true); }

}  // namespace oasis::config
