#include "model/custom/custom_folder.h"

#include <fmt/format.h>

#include <sstream>
#include <utility>

#include "model/family.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

CustomOpener& custom_opener() {
  static CustomOpener opener;
  return opener;
}

std::unique_ptr<ClipModel> open_custom(const ModelFolder& folder, const LoadOptions& options) {
  require_custom_opener(folder);
  return custom_opener()(folder, options);
}

}  // namespace

ModelCard custom_card(const std::string& provenance) {
  ModelCard card;
  card.name = "custom model";
  card.family = kCustomFamily;
  card.trained = true;
  card.provenance = provenance;
  card.origin = ModelOrigin();
  return card;
}

std::string custom_settings(const std::string& config_text) {
  const auto root = config::ConfigNode::parse(config_text.empty() ? "{}" : config_text, "settings");
  std::string text = fmt::format("seed: {}\n", root.integer("seed", 0));
  if (!root.has("custom")) return text;
  text += "custom:\n";
  std::istringstream lines(root.child("custom").dump());
  for (std::string line; std::getline(lines, line);) text += fmt::format("  {}\n", line);
  return text;
}

void set_custom_opener(CustomOpener opener) { custom_opener() = std::move(opener); }

void refuse_custom_model(const std::filesystem::path& path) {
  throw Error(
      ExitCode::usage,
      fmt::format("{} is a custom model, which cannot be routed, converted or used in place of "
                  "OASIS: it can only be run and trained, by the program that has its code",
                  path.string()));
}

void require_custom_opener(const ModelFolder& folder) {
  if (folder.card.family != kCustomFamily || custom_opener()) return;
  throw Error(ExitCode::usage,
              fmt::format("{} is a custom model, which needs the code of the program that trained "
                          "it: in that program, pass the same train::Extensions to cli::infer_main "
                          "or cli::eval_main, as examples/custom_model does",
                          folder.path.string()));
}

Family custom_family() { return {.name = kCustomFamily, .open = &open_custom}; }

}  // namespace oasis::model
