#pragma once

#include <filesystem>
#include <optional>

#include "model/model_folder.h"

// Reads what the model folders of earlier releases do not state.
namespace oasis::model {

/// Returns the origin of a model whose model.yaml has no `origin`. Releases up to 0.6.0 recorded it
/// only in the provenance text.
ModelOrigin origin_in_provenance(const ModelCard& card);

/// Returns the card of a custom model that a release up to 0.9.0 wrote, without a model.yaml, and
/// nothing for any other folder.
std::optional<ModelCard> released_custom_card(const std::filesystem::path& folder);

}  // namespace oasis::model
