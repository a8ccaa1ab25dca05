#include "convert/credit.h"

#include <string>

#include "catalogue/catalogue.h"
#include "core/files/file_hash.h"
#include "oasis/core/log.h"

namespace oasis::convert {

model::Credit credit_of(const std::filesystem::path& file, const std::filesystem::path& folder,
                        const model::Credit& stated) {
  // An ncnn model is a .param and a .bin file. The weights are in the .bin file.
  std::filesystem::path weights = file;
  if (file.extension() == ".param") weights.replace_extension(".bin");
  model::Credit credit = model::credit_of_unknown(file, folder);
  if (std::filesystem::is_regular_file(weights)) {
    const std::string hash = file_hash(weights).substr(std::string("sha256:").size());
    const auto catalogue = catalogue::Catalogue::load();
    if (const auto* owner = catalogue.owner_of(hash)) credit = owner->credit();
  }
  credit.take(stated);
  return credit;
}

void warn_of_licence(const std::filesystem::path& folder, const model::Credit& credit) {
  if (!credit.licence.empty()) return;
  log::warn(
      "{}: these are not known published weights, so model.yaml states no licence; set one with "
      "--licence",
      folder.string());
}

}  // namespace oasis::convert
