#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "catalogue/settings_hash.h"
#include "core/files/input_identity.h"

namespace oasis::infer {

/// How a stored mark differs from a request. Marks of version 1 cannot tell, and give `unknown`.
enum class Mismatch : std::uint8_t { none, options, input, model, settings, adapter, unknown };

/// What stored work records of its model.
struct ModelRecord {
  std::string text;  ///< see `model_identity`
  catalogue::SettingsHash settings = {};
  std::string program = {};  ///< see `model::user_code_hash`
  std::string adapter = {};  ///< see `model::summarise_adapter`
};

/// Identifies a request, to decide whether an existing output or distilled network can be reused.
struct Fingerprint {
  InputIdentity input = {};
  std::string name = {};      ///< see `InputIdentity::record`
  std::string options = {};   ///< The `short_hash` of the options that affect the result.
  std::string request = {};   ///< see `request_key`
  std::string version1 = {};  ///< The mark that releases up to 0.7.0 stored for the same request.
  /// The mark of release 2a1c1b8; empty if that release's work cannot be reused.
  std::string released = {};

  /// Returns the mark for a result of `model`. It hashes the input. The format is
  /// "2,OPTIONS,REQUEST,MODEL,INPUT,SETTINGS", and ",PROGRAM" or ",PROGRAM,ADAPTER" if the model
  /// has those.
  std::string mark(const ModelRecord& model) const;

  /// Compares a stored mark. If only its request differs, it still matches if its model is the one
  /// that `selected` returns. Without `may_hash`, only the input's stamp is compared. The caller
  /// must also check `settings_of_mark`.
  Mismatch compare(const std::string& stored, const std::function<std::string()>& selected = {},
                   bool may_hash = true) const;
  bool matches(const std::string& stored) const { return compare(stored) == Mismatch::none; }
};

/// Returns the `short_hash` of the model that a mark records; empty for version 1.
std::string model_of_mark(const std::string& mark);

/// Returns the `catalogue::SettingsHash` that a mark records; empty up to release 0.10.0.
std::string settings_of_mark(const std::string& mark);

/// Returns the `ModelRecord::program` of a mark; empty up to release 0.11.0.
std::string program_of_mark(const std::string& mark);

/// Warns, once per process, if work that is kept has recorded another `ModelRecord::program` than
/// this one. The warning ends with the advice `redo`. If the only user code of the model `now` is
/// its adapter, there is no warning, because `accepts_adapter` judges that code.
void warn_of_changed_program(const std::string& stored, const ModelRecord& now,
                             const std::string& redo);

/// Returns the `ModelRecord::adapter` of a mark; empty up to release 0.16.0.
std::string adapter_of_mark(const std::string& mark);

/// Whether frames that have recorded the `ModelRecord::adapter` `stored` may be kept. If the two
/// cannot be compared, the frames are kept, with one warning that ends with the advice `redo`.
bool accepts_adapter(const std::string& stored, const std::string& now, const std::string& redo);

/// The prefix of a mark whose input was damaged. In version 1, it replaces the first characters.
inline constexpr std::string_view kDamagedMark = "damaged:";

}  // namespace oasis::infer
