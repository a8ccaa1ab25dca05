#pragma once

#include <string>
#include <vector>

// A model may run code of the user's program: an adapter, a custom model or an attention pattern.
namespace oasis::model {

struct ModelDescription;
struct ModelFolder;

/// Returns the `program_hash` if this program supplies the adapter of `about` or one of `patterns`,
/// and otherwise an empty string.
std::string user_code_hash(const ModelDescription& about, const std::vector<std::string>& patterns);

/// The same for a model or a chain as inference runs it, with the patterns of its head map.
std::string user_code_hash(const std::vector<ModelFolder>& folders);

/// Begins the advice of a message about non-finite values: names the adapters that are in use as
/// the first suspects, or is empty if there are none.
std::string advice_on_hooks();

}  // namespace oasis::model
