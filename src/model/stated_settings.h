#pragma once

#include <string>

// The values of model.yaml that can change a model's output.
namespace oasis::model {

struct ModelDescription;
struct ModelFolder;

/// Returns the lines of an OASIS model's model.yaml that follow its card.
std::string settings_text(const ModelDescription& about);

/// Returns a model's settings in a canonical form, which must not change between releases. A
/// checkpoint has those of the model that its run would save.
std::string stated_settings(const ModelFolder& folder);

}  // namespace oasis::model
