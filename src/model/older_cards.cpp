#include "model/older_cards.h"

#include <cstdlib>
#include <string>
#include <system_error>

#include "checkpoint/safetensors.h"
#include "model/custom/custom_folder.h"
#include "oasis/core/error.h"

namespace oasis::model {

ModelOrigin origin_in_provenance(const ModelCard& card) {
  const auto says = [&card](const std::string& text) {
    return card.provenance.find(text) != std::string::npos;
  };
  ModelOrigin origin;
  if (const std::string lead = "trained by oasis-train: "; card.provenance.starts_with(lead)) {
    origin.step = std::strtoll(card.provenance.c_str() + lead.size(), nullptr, 10);
  }
  origin.inherits_name = (origin.step > 0 && says(" from " + card.name)) || says("; LoRA ") ||
                         says("; DiT imported") || says("; loaded and saved") ||
                         says("; trained by a user") || says("; decoder replaced");
  return origin;
}

std::optional<ModelCard> released_custom_card(const std::filesystem::path& folder) try {
  std::error_code error;
  if (exists(folder / "model.yaml", error) || !exists(folder / kCustomWeights, error)) return {};
  auto metadata = checkpoint::read_safetensors(folder / kCustomWeights).metadata();
  if (!metadata["provenance"].starts_with("trained by oasis-train")) return {};
  ModelCard card = custom_card(metadata["provenance"]);
  card.origin = origin_in_provenance(card);
  return card;
} catch (const Error&) {
  return {};  // A file that cannot be read shows nothing about its folder.
}

}  // namespace oasis::model
