#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/program.h"

/// The default paths of the bundled configurations, relative to the working directory.
namespace oasis::catalogue {

constexpr const char* kWanStart = "models/oasis-wan-1.3b";  ///< the start model of stage 1

/// Returns the default folder of training videos: `data/train` if it exists, else `videos`.
inline std::filesystem::path usual_videos() {
  std::error_code error;
  return std::filesystem::exists("data/train", error) ? "data/train" : "videos";
}

/// Returns the bundled sample that `path` names, such as `samples/train`, if `path` does not exist
/// in the working directory. Otherwise returns `path`.
inline std::filesystem::path sample_path(const std::filesystem::path& path) {
  const std::string name = path.lexically_normal();
  std::error_code error;
  if (!name.starts_with("samples/") || name == "samples/" || std::filesystem::exists(path, error)) {
    return path;
  }
  const std::filesystem::path bundled = shipped_path(name);
  return bundled.empty() ? path : bundled;
}

/// Returns the `model/` folders that the full-size training recipes have written for `stage` (1 or
/// 2). The result of the paper's recipe comes first. Those of the fast and the LSGQuant recipe
/// follow, the newer one first.
inline std::vector<std::filesystem::path> stage_results(int stage) {
  const std::string name = "stage" + std::to_string(stage);
  std::vector<std::filesystem::path> results = {"runs/" + name + "/model",
                                                "runs/fast-" + name + "/model",
                                                "runs/" + name + "-lsgquant/model"};
  std::error_code error;
  const auto written = [&error](const auto& model) {
    return last_write_time(model / "model.yaml", error);
  };
  if (written(results[1]) < written(results[2])) results[1].swap(results[2]);
  std::erase_if(results,
                [&error](const auto& model) { return !exists(model / "model.yaml", error); });
  return results;
}

/// Returns the first model that exists of these: the full-size result of stage 2, then of stage 1;
/// the nano results; the start model of stage 1; the mini results. Returns an empty path if none
/// exists.
inline std::filesystem::path newest_stage_model() {
  for (const int stage : {2, 1}) {
    if (const auto results = stage_results(stage); !results.empty()) return results.front();
  }
  for (const std::filesystem::path folder :
       {"runs/nano-stage2/model", "runs/nano-stage1/model", kWanStart, "runs/mini-stage2/model",
        "runs/mini-stage1/model"}) {
    if (std::error_code error; std::filesystem::exists(folder / "model.yaml", error)) return folder;
  }
  return {};
}

}  // namespace oasis::catalogue
