#include "convert/download_weights.h"

#include <fmt/format.h>

#include <filesystem>

#include "catalogue/install.h"
#include "convert/clip.h"
#include "oasis/core/log.h"

namespace oasis::convert {

void download_weights(const std::vector<std::string>& names) {
  if (names.empty()) log::info("there is nothing to download");
  catalogue::FetchOptions options;
  options.converters["clip_iqa"] = [](const auto& archive, const auto& folder, const auto&) {
    std::filesystem::create_directory(folder);
    clip_for_iqa(archive, folder / "clip_iqa.safetensors");
  };
  const auto known = catalogue::Catalogue::load();
  std::vector<const catalogue::Entry*> entries;
  entries.reserve(names.size());
  for (const std::string& name : names) entries.push_back(&known.at(name));
  for (const auto* entry : entries) fmt::print("{}\n", catalogue::ensure(*entry, options).string());
}

}  // namespace oasis::convert
