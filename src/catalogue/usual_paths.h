#pragma once

#include <filesystem>

/// Where the bundled configurations keep things, relative to the working directory.
namespace oasis::catalogue {

constexpr const char* kWanStart = "models/oasis-wan-1.3b";  ///< what stage 1 starts from
constexpr const char* kFinalModel = "runs/stage2/model";

/// `data/train` if it exists, else `videos`.
inline std::filesystem::path usual_videos() {
  std::error_code error;
  return std::filesystem::exists("data/train", error) ? "data/train" : "videos";
}

/// The model of the latest stage that has finished, else the one that stage 1 starts from. The
/// paper's recipe comes before the nano one. Empty if there is none.
inline std::filesystem::path newest_stage_model() {
  for (const std::filesystem::path folder :
       {kFinalModel, "runs/stage1/model", "runs/nano-stage2/model", "runs/nano-stage1/model",
        kWanStart}) {
    if (std::error_code error; std::filesystem::exists(folder / "model.yaml", error)) return folder;
  }
  return {};
}

}  // namespace oasis::catalogue
