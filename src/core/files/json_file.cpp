#include "core/files/json_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/files/read_file.h"

namespace oasis {
namespace {

/// Checks the limits in one pass that allocates nothing, so that oversized input is rejected
/// quickly.
void require_json_limits(std::string_view text, const std::string& where, const JsonLimits& most) {
  const auto refuse = [&where](const std::string& why) {
    throw Error(ExitCode::unreadable_input, fmt::format("{}: {}", where, why));
  };
  if (text.size() > most.bytes) refuse(beyond_size_limit(most.bytes, "JSON"));
  std::size_t depth = 0;
  // Counts commas and opening brackets, so an empty array or object counts as two values.
  std::size_t values = 1;
  bool in_string = false;
  const char* const bytes = text.data();
  for (std::size_t at = 0, size = text.size(); at < size; ++at) {
    const char byte = bytes[at];
    if (byte == '"') {
      in_string = !in_string;
    } else if (in_string) {
      if (byte == '\\') ++at;
    } else if (byte == '\0') {  // the parser would treat a NUL as the end of the input
      throw InvalidJson(fmt::format("{}: is not valid JSON at byte {}", where, at + 1));
    } else if (byte == ']' || byte == '}') {
      if (depth > 0) --depth;
    } else if (byte == '[' || byte == '{' || byte == ',') {
      if (byte != ',' && ++depth > limits::kJsonDepth) {
        refuse(
            fmt::format("JSON is nested deeper than the limit of {} levels", limits::kJsonDepth));
      }
      if (++values > most.values) {
        refuse(fmt::format("JSON holds more than the limit of {} values", most.values));
      }
    }
  }
}

/// Builds a JSON value from the SAX parser's events in linear time. nlohmann's own builders can
/// take quadratic time: its callback parser in the number of objects in a container, and
/// `ordered_json` in the number of keys.
template <typename Json>
class JsonBuilder final : public nlohmann::json_sax<Json> {
 public:
  explicit JsonBuilder(std::string where) : where_(std::move(where)), open_(1) {}

  Json take() { return std::move(open_.front().values.front()); }

  bool null() override { return add(nullptr); }
  bool boolean(bool value) override { return add(value); }
  bool number_integer(std::int64_t value) override { return add(value); }
  bool number_unsigned(std::uint64_t value) override { return add(value); }
  bool number_float(double value, const std::string& /*text*/) override { return add(value); }
  bool string(std::string& value) override { return add(std::move(value)); }
  // The parser never calls this, because JSON text has no binary values.
  bool binary(typename Json::binary_t& /*value*/) override { return false; }

  bool start_array(std::size_t /*size*/) override { return start(); }
  bool end_array() override { return add(finish().values); }

  bool start_object(std::size_t /*size*/) override { return start(); }
  bool key(std::string& name) override {
    open_.back().names.push_back(std::move(name));
    return true;
  }
  bool end_object() override {
    Container members = finish();
    refuse_repeated(members.names);
    typename Json::object_t object;
    constexpr bool ordered = std::is_same_v<Json, nlohmann::ordered_json>;
    if constexpr (ordered) object.reserve(members.names.size());
    for (std::size_t i = 0; i < members.names.size(); ++i) {
      if constexpr (ordered) {
        object.emplace_back(std::move(members.names[i]), std::move(members.values[i]));
      } else {
        object.emplace(std::move(members.names[i]), std::move(members.values[i]));
      }
    }
    return add(std::move(object));
  }

  bool parse_error(std::size_t byte, const std::string& /*token*/,
                   const nlohmann::json::exception& error) override {
    if (dynamic_cast<const nlohmann::json::out_of_range*>(&error) != nullptr) {
      throw InvalidJson(fmt::format("{}: holds a number that is out of range", where_));
    }
    throw InvalidJson(fmt::format("{}: is not valid JSON at byte {}", where_, byte));
  }

 private:
  struct Container {
    std::vector<std::string> names;  ///< the keys of an object; empty for an array
    std::vector<Json> values;
  };

  template <typename T>
  bool add(T&& value) {
    open_.back().values.emplace_back(std::forward<T>(value));
    return true;
  }

  bool start() {
    open_.emplace_back();
    return true;
  }

  Container finish() {
    Container container = std::move(open_.back());
    open_.pop_back();
    return container;
  }

  void refuse_repeated(const std::vector<std::string>& names) const {
    std::vector<std::string_view> sorted(names.begin(), names.end());
    std::sort(sorted.begin(), sorted.end());
    const auto twice = std::adjacent_find(sorted.begin(), sorted.end());
    if (twice == sorted.end()) return;
    throw InvalidJson(fmt::format("{}: the name {} occurs twice", where_, quoted_name(*twice)));
  }

  std::string where_;
  std::vector<Container> open_;  ///< the stack of open containers; the first holds the result
};

}  // namespace

template <typename Json>
Json parse_json(std::string_view text, const std::string& where, const JsonLimits& most) {
  require_json_limits(text, where, most);
  JsonBuilder<Json> builder(where);
  Json::sax_parse(text.begin(), text.end(), &builder);
  return builder.take();
}

template <typename Json>
Json read_json(const std::filesystem::path& path) {
  return parse_json<Json>(read_bounded_file(path, limits::kJsonBytes, "JSON"), path.string());
}

template nlohmann::json parse_json(std::string_view, const std::string&, const JsonLimits&);
template nlohmann::ordered_json parse_json(std::string_view, const std::string&, const JsonLimits&);
template nlohmann::json read_json(const std::filesystem::path&);
template nlohmann::ordered_json read_json(const std::filesystem::path&);

std::string quoted_name(std::string_view name) {
  constexpr std::size_t limit = 200;
  std::string text = nlohmann::json(std::string(name.substr(0, limit)))
                         .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  if (name.size() > limit) text += "...";
  return text;
}

}  // namespace oasis
