#include "distill/teacher.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <torch/utils.h>

#include <memory>
#include <utility>

#include "core/precision.h"
#include "infer/run/upscale_run.h"
#include "infer/scene_driver.h"
#include "oasis/core/error.h"

namespace oasis::distill {
namespace {

/// Upscales `lq` (`[3, T, h, w]` in [-1, 1]) as one scene. Returns `[3, T, H, W]` on the CPU.
at::Tensor enlarge(infer::SceneModel& scenes, const at::Tensor& lq) {
  const torch::NoGradGuard no_grad;
  const auto frames = infer::upscale_scene(scenes, ((lq + 1) / 2).unbind(1), c10::kCPU);
  return at::stack(frames, 1).clamp_(0, 1).mul_(2).sub_(1);
}

}  // namespace

ClipTeacher open_clip_teacher(const std::string& name, c10::Device device,
                              std::optional<double> denoise, bool allow_edited_adapter) {
  const auto folders = infer::find_models(name, denoise);
  const auto models = std::make_shared<infer::Models>(
      infer::open_models(folders, {.device = device,
                                   .precision = precision_from("", device),
                                   .allow_edited_adapter = allow_edited_adapter}));
  infer::UpscaleRequest request;
  request.scene.stabilise = false;
  const auto run =
      std::make_shared<infer::UpscaleRun>(*models, request, infer::PlanRequest{.quiet = true});
  const bool frames_alone =
      models->front()->rules().frames_alone && models->back()->rules().frames_alone;
  return {models,
          {infer::model_identity(folders), frames_alone,
           [models, run](const at::Tensor& lq) { return enlarge(run->scenes(), lq); },
           catalogue::SettingsHash(folders)}};
}

train::Teacher open_teacher(const std::string& name, c10::Device device, std::int64_t scale) {
  ClipTeacher teacher = open_clip_teacher(name, device);
  if (teacher.scale() != scale) {
    throw Error(ExitCode::usage,
                fmt::format("teacher: {} is an x{} model, but the network is x{}: set "
                            "network.scale, or start from a network of that scale",
                            name, teacher.scale(), scale));
  }
  return std::move(teacher.clips);
}

}  // namespace oasis::distill
