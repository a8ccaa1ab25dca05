#include "model/credit.h"

namespace oasis::model {

void Credit::take(const Credit& stated) {
  if (!stated.name.empty()) name = stated.name;
  if (!stated.licence.empty()) licence = stated.licence;
  if (!stated.provenance.empty()) provenance = stated.provenance;
}

Credit credit_of_unknown(const std::filesystem::path& weights,
                         const std::filesystem::path& folder) {
  // A path with a trailing slash has an empty filename, so use its parent's.
  const auto name_of = [](const std::filesystem::path& path) {
    const auto full = std::filesystem::absolute(path).lexically_normal();
    return (full.has_filename() ? full : full.parent_path()).filename().string();
  };
  return {name_of(folder), "", "converted from " + name_of(weights)};
}

}  // namespace oasis::model
