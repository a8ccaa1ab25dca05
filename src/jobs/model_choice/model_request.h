#pragma once

#include <functional>
#include <string>
#include <variant>

namespace oasis::jobs {

struct DistillationJob;

struct DefaultModel {};          ///< No `--model`.
struct AutomaticModel {};        ///< `--model auto`.
using NamedModel = std::string;  ///< See `find_models`.
/// `--like`: creates the model for one video, and returns its name.
using DistilledModel = std::function<std::string(const DistillationJob&)>;

/// The model that the user asked for. `select_model` turns it into a name.
using ModelRequest = std::variant<DefaultModel, AutomaticModel, NamedModel, DistilledModel>;

/// Returns the name of a `NamedModel`, or else `otherwise`.
inline std::string name_or(const ModelRequest& request, const std::string& otherwise) {
  const auto* name = std::get_if<NamedModel>(&request);
  return name != nullptr ? *name : otherwise;
}

inline bool is_distilled(const ModelRequest& request) {
  return std::holds_alternative<DistilledModel>(request);
}

}  // namespace oasis::jobs
