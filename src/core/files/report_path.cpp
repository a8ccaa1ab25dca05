#include "core/files/report_path.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <fstream>
#include <set>
#include <system_error>

#include "core/files/media_extensions.h"
#include "oasis/core/error.h"

namespace oasis {
namespace fs = std::filesystem;
namespace {

/// Returns the absolute path after following all links, even if the last one is still broken.
fs::path final_target(fs::path path) {
  constexpr int kMostLinks = 40;
  std::error_code error;
  for (int links = 0; links < kMostLinks && fs::is_symlink(path, error); ++links) {
    path = path.parent_path() / fs::read_symlink(path, error);
  }
  const fs::path target = fs::weakly_canonical(fs::absolute(path, error), error);
  return error ? path : (target / "").parent_path();
}

/// Returns what the extension of `path` promises, or null if a report may have it.
const char* kind_by_name(const fs::path& path) {
  static const std::set<std::string> weights = {".safetensors", ".pth",  ".pt",  ".ckpt",
                                                ".onnx",        ".gguf", ".bin", ".param"};
  std::string extension = path.extension();
  for (char& c : extension) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (video_extensions().contains(extension)) return "a video";
  if (image_extensions().contains(extension) || extension == ".exr") return "an image";
  if (weights.contains(extension)) return "a weight file";
  return extension == ".yaml" || extension == ".yml" ? "a YAML file" : nullptr;
}

bool starts_with_binary_data(const fs::path& path) {
  std::string start(4096, ' ');
  std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start));
  return std::ranges::count(start, '\0') > 0;
}

}  // namespace

void check_report_path(const std::string& option, const fs::path& report,
                       const std::vector<fs::path>& inputs_and_outputs) {
  std::error_code error;
  if (report.empty() || fs::is_other(report, error)) return;
  const auto refuse = [&](const std::string& reason) {
    throw Error(ExitCode::usage,
                fmt::format("{0} would write its report to {1}, which {2}; give the report a file "
                            "name of its own",
                            option, report.string(), reason));
  };
  const fs::path target = final_target(report);
  for (const fs::path& used : inputs_and_outputs) {
    if (!used.empty() && (final_target(used) == target || fs::equivalent(used, report, error))) {
      refuse("is also an input or output of this command");
    }
  }
  if (fs::is_directory(report, error)) return;  // No report can replace a folder.
  if (const char* kind = kind_by_name(report)) refuse(fmt::format("is named like {}", kind));
  if (const char* kind = kind_by_name(target)) refuse(fmt::format("links to {}", kind));
  if (starts_with_binary_data(report)) refuse("exists and is not a text file");
}

}  // namespace oasis
