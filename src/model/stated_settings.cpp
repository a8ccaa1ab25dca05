#include "model/stated_settings.h"

#include <fmt/format.h>

#include "config/canonical_yaml.h"
#include "model/custom/base_models.h"
#include "model/oasis/model_description.h"

namespace oasis::model {

std::string settings_text(const ModelDescription& about) {
  std::string text = architecture_text(about);
  if (about.tile > 0) text += fmt::format("tile: {}\n", about.tile);
  if (about.chunk > 0) text += fmt::format("chunk: {}\n", about.chunk);
  if (about.overlap >= 0) text += fmt::format("overlap: {}\n", about.overlap);
  return text;
}

std::string stated_settings(const ModelFolder& folder) {
  const ModelCard& card = folder.card;
  std::string text = folder.yaml ? folder.yaml->dump() : "{}";
  if (folder.checkpoint && card.family == "oasis") {
    text = settings_text(read_model_description(folder));
  }
  const auto values = config::parse_yaml(text, {std::make_shared<std::string>(folder.path), 1});
  // These keys only describe the model or its weight files. Every other key counts.
  for (const char* key : {"format", "name", "version", "trained", "licence", "provenance", "origin",
                          "precision", "files", "bases"}) {
    values->mapping.remove(key);
  }
  // These are taken from the card, which a checkpoint has too.
  for (const char* key : {"family", "network", "scale"}) values->mapping.remove(key);
  return fmt::format("{} {} {} {}{}\n", card.family, card.network, card.scale,
                     config::canonical_yaml(*values), present_base_hashes(text));
}

}  // namespace oasis::model
