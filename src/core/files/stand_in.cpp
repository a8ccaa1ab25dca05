#include "core/files/stand_in.h"

#include <algorithm>
#include <cctype>
#include <fstream>

namespace oasis {
namespace {

struct StandIn {
  const char* begins;  ///< the first bytes of such a file, in lower case
  const char* meaning;
};

constexpr const char* kWebPage =
    "is a web page, not the file itself; the URL led to a description or an error page";

constexpr StandIn kStandIns[] = {
    // https://github.com/git-lfs/git-lfs/blob/main/docs/spec.md
    {"version https://git-lfs.github.com/spec/",
     "is a Git LFS pointer, not the file itself; fetch it with `git lfs pull` in its repository"},
    // https://git-annex.branchable.com/internals/pointer_file/
    {"/annex/objects/",
     "is a git-annex pointer, not the file itself; fetch it with `git annex get` in its "
     "repository"},
    {"<!doctype html", kWebPage},
    {"<html", kWebPage},
};

}  // namespace

std::string stand_in(const std::filesystem::path& file) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error)) return {};
  std::ifstream stream(file, std::ios::binary);
  std::string head(64, '\0');
  stream.read(head.data(), static_cast<std::streamsize>(head.size()));
  head.resize(static_cast<std::size_t>(stream.gcount()));
  if (head.starts_with("\xef\xbb\xbf")) head.erase(0, 3);
  head.erase(0, std::min(head.find_first_not_of(" \t\r\n"), head.size()));
  std::ranges::transform(head, head.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  for (const auto& [begins, meaning] : kStandIns) {
    if (head.starts_with(begins)) return meaning;
  }
  return {};
}

}  // namespace oasis
