#pragma once

#include <filesystem>
#include <string>

namespace oasis::model {

/// A model's attribution, as recorded in `model.yaml`.
struct Credit {
  std::string name;     ///< The model's name.
  std::string licence;  ///< Empty if no licence is stated.
  std::string provenance;

  /// Overwrites each field with that of `stated`, unless the latter is empty.
  void take(const Credit& stated);
};

/// Returns the attribution for weights that match no published model: the name of the output
/// `folder`, no licence, and the `weights` file as provenance.
Credit credit_of_unknown(const std::filesystem::path& weights, const std::filesystem::path& folder);

}  // namespace oasis::model
