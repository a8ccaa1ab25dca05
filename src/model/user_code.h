#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <string>
#include <vector>

// A model may run code of the user's program: an adapter, a custom model or an attention pattern.
namespace oasis::model {

struct ModelFolder;
enum class WeightsChoice : std::uint8_t;

/// Returns the `program_hash` if this program supplies one of the attention `patterns`, and
/// otherwise an empty string.
std::string user_code_hash(const std::vector<std::string>& patterns);

/// The same for a custom model, and for the patterns of a model's head map. `folders` is a model or
/// a chain, as inference runs it.
std::string user_code_hash(const std::vector<ModelFolder>& folders);

/// Whether the model has an adapter that this program supplies.
bool runs_own_adapter(const ModelFolder& model);

// The next functions build instances of the model's adapter. Call them before the model is loaded,
// since a user's program may refer to the instance that it built last.

/// Throws `oasis::Error` (usage) if the model's adapter no longer does what it did when the model
/// was saved (adapter_summary.h). A model without a stored summary passes.
void refuse_edited_adapter(const ModelFolder& model, c10::Device device);
void warn_of_edited_adapter(const ModelFolder& model, c10::Device device, WeightsChoice choice);

/// Stands for the summary of an adapter of which none can be computed.
inline constexpr const char* kUnknownAdapter = "unknown";

/// Computes the summary that stored work records of the model's adapter. It is empty unless
/// `runs_own_adapter`.
std::string summarise_adapter(const ModelFolder& model, c10::Device device, WeightsChoice choice);
/// The same for a model or a chain, as inference runs it.
std::string summarise_adapter(const std::vector<ModelFolder>& folders, c10::Device device);

enum class AdapterMatch : std::uint8_t { same, edited, unknown };

/// Compares two results of `summarise_adapter`. If `now` is empty, any stored work is `same`.
AdapterMatch match_adapter(const std::string& stored, const std::string& now);

/// Begins the advice of a message about non-finite values: names the adapters that are in use as
/// the first suspects, or is empty if there are none.
std::string advice_on_hooks();

}  // namespace oasis::model
