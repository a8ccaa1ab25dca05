#include "convert/download_weights.h"

#include <fmt/format.h>

#include <filesystem>

#include "catalogue/install.h"
#include "convert/clip.h"
#include "core/interrupt.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::convert {

std::vector<std::filesystem::path> install_weights(const std::vector<std::string>& names,
                                                   bool print) {
  catalogue::FetchOptions options;
  options.converters["clip_iqa"] = [](const auto& archive, const auto& folder, const auto&) {
    std::filesystem::create_directory(folder);
    clip_for_iqa(archive, folder / "clip_iqa.safetensors");
  };
  const auto known = catalogue::Catalogue::load();
  std::vector<const catalogue::Entry*> entries;
  entries.reserve(names.size());
  for (const std::string& name : names) entries.push_back(&known.at(name));
  std::vector<std::filesystem::path> folders;
  folders.reserve(entries.size());
  std::exception_ptr failure;
  std::string reason;
  for (const auto* entry : entries) {
    try {
      folders.push_back(catalogue::ensure(*entry, options));
      if (print) fmt::print("{}\n", folders.back().string());
    } catch (const Error& error) {
      throw_if_interrupted();
      if (failure) log::error("{}", reason);
      failure = std::current_exception();
      reason = error.what();
    }
  }
  if (failure) std::rethrow_exception(failure);
  return folders;
}

void download_weights(const std::vector<std::string>& names) {
  if (names.empty()) log::info("there is nothing to download");
  install_weights(names, /*print=*/true);
}

}  // namespace oasis::convert
