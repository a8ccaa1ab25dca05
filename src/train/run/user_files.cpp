#include "train/run/user_files.h"

#include <unistd.h>

#include <algorithm>
#include <regex>
#include <string>

#include "core/files/copy_bytes.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Adds the file, link or folder `from` as `to`, without replacing any file.
void carry_over(const fs::path& from, const fs::path& to) {
  const bool is_taken = exists(symlink_status(to));
  if (is_directory(symlink_status(from)) && (!is_taken || is_directory(to))) {
    create_directory(to);
    for (const fs::path& item : fs::directory_iterator(from)) {
      carry_over(item, to / item.filename());
    }
    std::error_code refused;  // Some file systems cannot set permissions.
    permissions(to, status(from).permissions(), refused);
  } else if (!is_taken && ::link(from.c_str(), to.c_str()) != 0) {
    is_symlink(from) ? copy_symlink(from, to) : copy_bytes(from, to);
  }
}

}  // namespace

void keep_user_files(const fs::path& old, const fs::path& fresh,
                     const std::vector<std::string>& own) {
  if (!exists(old)) return;
  // The files that the trainer writes only with some settings. A stale one would be loaded as a
  // part of the new model.
  static const std::regex optional(
      R"(((projector|dit|dit_lora|decoder|adapter|weights)_ema|dit_lora|adapter|buffers|)"
      R"(vae_encoder|empty_prompt)\.safetensors|head_map\.yaml|validation_score\.json)");
  for (const fs::path& item : fs::directory_iterator(old)) {
    const std::string name = item.filename();
    if (std::ranges::count(own, name) > 0 || std::regex_match(name, optional)) continue;
    carry_over(item, fresh / name);
  }
}

}  // namespace oasis::train
