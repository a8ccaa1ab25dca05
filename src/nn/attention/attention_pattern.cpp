#include "oasis/nn/attention_pattern.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <mutex>
#include <string_view>
#include <utility>

#include "nn/attention/builtin_patterns.h"
#include "nn/attention/mask/block_mask.h"
#include "nn/attention/mask/expression_pattern.h"
#include "nn/attention/mask/masked_attention.h"
#include "nn/attention/mask/tiled_attention.h"
#include "nn/attention/routed_attention.h"
#include "oasis/core/error.h"

namespace oasis::nn {

struct AttentionPattern::State {
  std::string name = "unnamed";
  BlockMaskCache masks;
  TiledAttention tiled;
};

namespace {

class MaskOnlyPattern final : public AttentionPattern {
 public:
  explicit MaskOnlyPattern(MaskFunction function) : function_(std::move(function)) {}

  at::Tensor mask(const TokenCoordinates& query, const TokenCoordinates& key,
                  const TokenGrid& grid) const override {
    return function_(query, key, grid);
  }

 private:
  MaskFunction function_;
};

struct PatternRegistry {
  std::recursive_mutex mutex;  ///< recursive: a factory may build on other patterns
  std::map<std::string, PatternFactory> factories = builtin_patterns();
  /// The patterns created so far, keyed by their full name including parameters.
  std::map<std::string, std::unique_ptr<AttentionPattern>, std::less<>> instances;
};

/// The registry is never destroyed, because patterns cache GPU tensors, which cannot be freed after
/// CUDA has shut down.
PatternRegistry& pattern_registry() {
  static auto* const registry = new PatternRegistry;
  return *registry;
}

constexpr const char* kNameRule =
    "a name is a lowercase letter followed by lowercase letters, digits or underscores, and not "
    "'null'";

/// Names are restricted because they appear unquoted in YAML, CSV and command lines. "null" is
/// excluded because YAML reads it as no value.
bool is_pattern_name(const std::string& name) {
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_allowed = [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '_';
  };
  return !name.empty() && is_letter(name.front()) && std::ranges::all_of(name, is_allowed) &&
         name != "null";
}

/// "3x7x7" -> {3, 7, 7}.
std::vector<std::int64_t> parse_pattern_parameters(std::string_view text) {
  std::vector<std::int64_t> parameters;
  for (std::size_t first = 0; first <= text.size();) {
    const std::size_t end = std::min(text.find('x', first), text.size());
    std::int64_t value = 0;
    const auto [stop, error] = std::from_chars(text.data() + first, text.data() + end, value);
    if (error != std::errc() || stop != text.data() + end || value < 0) {
      throw Error(ExitCode::usage,
                  "parameters are non-negative integers separated by 'x', as in window:3x7x7");
    }
    parameters.push_back(value);
    first = end + 1;
  }
  return parameters;
}

std::unique_ptr<AttentionPattern> create_defined_pattern(std::string_view definition) {
  const std::string name = pattern_name(definition);
  try {
    if (!is_pattern_name(name)) throw Error(kNameRule);
    if (is_builtin_pattern(name)) throw Error("this name is built in; choose another");
    return make_expression_pattern(definition.substr(name.size() + 1));
  } catch (const Error& error) {
    throw Error(ExitCode::usage, fmt::format("attention pattern '{}': {}", name, error.what()));
  }
}

std::unique_ptr<AttentionPattern> create_pattern(const PatternRegistry& registry,
                                                 std::string_view name) {
  if (is_definition(name)) return create_defined_pattern(name);
  const std::size_t colon = name.find(':');
  const auto factory = registry.factories.find(std::string(name.substr(0, colon)));
  if (factory == registry.factories.end()) {
    throw Error(ExitCode::usage,
                fmt::format("unknown attention pattern '{}' (registered: {}); define it by an "
                            "expression (docs/attention-patterns.md), or use a program that "
                            "registers it",
                            name, fmt::join(pattern_names(), ", ")));
  }
  try {
    std::vector<std::int64_t> parameters;
    if (colon != std::string_view::npos)
      parameters = parse_pattern_parameters(name.substr(colon + 1));
    auto pattern = factory->second(parameters);
    if (!pattern) throw Error("its factory returned no pattern");
    return pattern;
  } catch (const Error& error) {
    throw Error(ExitCode::usage, fmt::format("attention pattern '{}': {}", name, error.what()));
  }
}

}  // namespace

AttentionPattern::AttentionPattern() : state_(std::make_unique<State>()) {}

AttentionPattern::~AttentionPattern() = default;

at::Tensor AttentionPattern::attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                                    const TokenGrid& grid) const {
  check_attention_inputs(q, k, v, grid);
  if (auto out = state_->tiled.attend(*this, q, k, v, grid)) return *out;
  return masked_attention(q, k, v, state_->masks.get(*this, grid, q.device()));
}

double AttentionPattern::pairs(const TokenGrid& grid) const {
  return static_cast<double>(state_->masks.get(*this, grid, at::kCPU)->pairs());
}

const std::string& AttentionPattern::name() const { return state_->name; }

void register_pattern(const std::string& name, PatternFactory factory) {
  const auto refusal = [&](const char* reason) {
    return Error(ExitCode::usage,
                 fmt::format("cannot register attention pattern '{}': {}", name, reason));
  };
  if (!is_pattern_name(name)) throw refusal(kNameRule);
  if (!factory) throw refusal("the function is empty");
  PatternRegistry& registry = pattern_registry();
  const std::lock_guard lock(registry.mutex);
  if (!registry.factories.emplace(name, std::move(factory)).second) {
    throw refusal("the name is already registered");
  }
}

void register_pattern(const std::string& name, MaskFunction mask) {
  PatternFactory factory;
  if (mask) {
    factory = [function = std::move(mask)](const std::vector<std::int64_t>& parameters) {
      require_no_parameters(parameters);
      return std::make_unique<MaskOnlyPattern>(function);
    };
  }
  register_pattern(name, std::move(factory));
}

const AttentionPattern& find_pattern(std::string_view name) {
  PatternRegistry& registry = pattern_registry();
  const std::lock_guard lock(registry.mutex);
  auto found = registry.instances.find(name);
  if (found == registry.instances.end()) {
    auto pattern = create_pattern(registry, name);
    pattern->state_->name = name;
    found = registry.instances.emplace(name, std::move(pattern)).first;
  }
  return *found->second;
}

std::string pattern_name(std::string_view entry) {
  return std::string(entry.substr(0, entry.find('=')));
}

std::vector<std::string> pattern_names() {
  PatternRegistry& registry = pattern_registry();
  const std::lock_guard lock(registry.mutex);
  std::vector<std::string> names;
  names.reserve(registry.factories.size());
  for (const auto& entry : registry.factories) names.push_back(entry.first);
  return names;
}

}  // namespace oasis::nn
