// Resolves the name of a degradation, and identifies its values for the records of packs and runs.
#include <fmt/format.h>

#include "config/degradation_file.h"
#include "config/shipped_config.h"
#include "degrade/named_sample.h"
#include "degrade/read_options.h"
#include "degrade/stage_texts.h"
#include "oasis/core/error.h"

namespace oasis::degrade {
namespace {

struct Named {
  DegradationOptions options = default_options();
  std::map<std::string, std::string> values = {};
};

/// Returns no value for a stage whose file is not installed, so that its built-in copy is used.
std::optional<std::filesystem::path> file_named(const std::string& name) {
  if (!is_stage(name)) return name;
  const std::filesystem::path file = config::find_shipped_config("degrade/" + name);
  return file.empty() ? std::nullopt : std::optional(file);
}

Named read_named(const std::string& name) {
  if (const auto file = file_named(name)) {
    return {load_options(*file), config::load_degradation(*file).flattened()};
  }
  const auto root = config::ConfigNode::parse(name == "stage1" ? kStage1Text : kStage2Text,
                                              "the built-in " + name + ".yaml");
  const bool inherits = name == "stage2" && root.text("base", "") == "stage1.yaml";
  if (root.has("base") && !inherits) root.fail("base", "its base is missing: install configs/");
  Named base = inherits ? read_named("stage1") : Named();
  const config::ConfigNode block = root.child("degradation");
  root.reject_unknown();
  Named named{read_options(block, base.options), block.flattened()};
  named.values.merge(base.values);
  return named;
}

}  // namespace

bool is_stage(const std::string& name) { return name == "stage1" || name == "stage2"; }

DegradationOptions named_options(const std::string& name) { return read_named(name).options; }

DegradationOptions stage_options(int stage) {
  if (stage == 1 || stage == 2) return named_options(fmt::format("stage{}", stage));
  throw Error(ExitCode::usage,
              fmt::format("degradation: there is no stage {}; choose 1 or 2", stage));
}

std::uint32_t values_hash(const std::map<std::string, std::string>& values) {
  std::string text;
  for (const auto& [key, value] : values) text.append(key).append(value);
  std::erase(text, ' ');  // Spacing is up to the version of yaml-cpp.
  return static_cast<std::uint32_t>(uid_of_name(text) >> 32);
}

std::uint32_t values_hash(const std::string& name) {
  if (name == "bicubic") return 0;
  // The operators are not built, since packed samples may come from a program with other ones.
  const auto file = file_named(name);
  return values_hash(file ? config::load_degradation(*file).flattened() : read_named(name).values);
}

}  // namespace oasis::degrade
