#include "train/models/custom_upscaler.h"

#include <ATen/ATen.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "model/custom/base_models.h"
#include "model/oasis/network_loads.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/config/sections.h"
#include "train/extensions.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

/// The architectures, without weights, of the OASIS networks that a user's custom model has loaded.
/// Inference uses them to find the allowed clip sizes and to estimate memory.
using NetworkOutlines = std::vector<std::shared_ptr<const model::ClipModel>>;

NetworkOutlines take_outlines(model::NetworkLoads& observed) {
  NetworkOutlines outlines;
  for (auto& [folder, options, outline] : observed.loads) {
    outlines.push_back(std::make_shared<model::OasisModel>(std::move(outline), options));
  }
  return outlines;
}

/// Runs a `TrainableModel` on the clips that inference cuts from a video.
class CustomUpscaler final : public model::ClipModel {
 public:
  CustomUpscaler(std::shared_ptr<TrainableModel> trained, NetworkOutlines networks,
                 c10::Device device, std::string name)
      : model_(std::move(trained)),
        networks_(std::move(networks)),
        device_(device),
        name_(std::move(name)) {
    rules_ = model_->inference_rules(
        networks_.empty() ? model::ClipRules{.frame_step = 4, .size_step = 4, .min_size = 16}
                          : networks_.front()->rules());
    if (std::min({rules_.frame_step, rules_.size_step, rules_.min_size}) < 1 ||
        rules_.scale != model::kScale) {
      throw Error(ExitCode::usage,
                  "TrainableModel::inference_rules must return a scale of 4, and a frame_step, "
                  "size_step and min_size of at least 1");
    }
  }

  at::Tensor upscale(const at::Tensor& lq) override {
    // Turn inference mode off. A model that is being trained may cache tensors during this call,
    // and autograd cannot use tensors created in inference mode.
    const c10::InferenceMode ordinary_tensors(false);
    const at::NoGradGuard no_grad;
    const model::NetworkLoads decodes_in_parts(/*inference=*/true);
    // Copy both the input and the output. The user's model may change its input in place, and may
    // keep a reference to its output, which our caller overwrites.
    const auto copy = [](const at::Tensor& clip, c10::Device device) {
      return clip.to(device, at::kFloat, /*non_blocking=*/false, /*copy=*/true);
    };
    const at::Tensor video = model_->forward(copy(lq, device_)).video;
    const std::vector<std::int64_t> shape = {lq.size(0), 3, lq.size(2), model::kScale * lq.size(3),
                                             model::kScale * lq.size(4)};
    if (video.defined() && video.sizes() == at::IntArrayRef(shape)) return copy(video, device_);
    throw Error(fmt::format(
        "the custom model's output is [{}], but should be [{}]: if it needs other clips, override "
        "TrainableModel::inference_rules",
        fmt::join(video.sizes(), ", "), fmt::join(shape, ", ")));
  }

  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    if (const auto stated = model_->inference_bytes(frames, height, width)) return *stated;
    constexpr std::int64_t bytes_per_lq_pixel = 1024 * model::kScale * model::kScale;
    std::int64_t bytes = networks_.empty() ? bytes_per_lq_pixel * frames * height * width : 0;
    for (const auto& network : networks_) {
      bytes = std::max(bytes, network->peak_bytes(frames, height, width) * 3 / 2);
    }
    return bytes;
  }

  std::int64_t largest_tensor(std::int64_t frames, std::int64_t height,
                              std::int64_t width) const override {
    return networks_.empty() ? 0 : networks_.front()->largest_tensor(frames, height, width);
  }

  c10::Device device() const override { return device_; }
  model::ClipRules rules() const override { return rules_; }
  std::string description() const override { return name_; }

 private:
  std::shared_ptr<TrainableModel> model_;
  NetworkOutlines networks_;
  model::ClipRules rules_;
  c10::Device device_;
  std::string name_;
};

/// Returns the settings with which the custom model in `folder` was trained. Release 0.9.0 and
/// earlier stored them only in the run.json beside the folder.
std::shared_ptr<const config::ConfigNode> saved_settings(const model::ModelFolder& folder) {
  if (folder.yaml) return folder.yaml;
  const std::filesystem::path run = std::filesystem::canonical(folder.path).parent_path();
  std::optional<config::ConfigNode> root = StoredRun(run).configuration();
  if (!root) {
    log::warn("{}: there is no run.json beside it, so the custom: values are the defaults",
              folder.path.string());
    root.emplace(config::ConfigNode::parse("{}", "the defaults"));
  }
  return std::make_shared<const config::ConfigNode>(std::move(*root));
}

}  // namespace

std::unique_ptr<model::ClipModel> open_custom_upscaler(const Extensions& extensions,
                                                       const model::ModelFolder& folder,
                                                       const model::LoadOptions& options) {
  check_files(folder);
  const auto settings = saved_settings(folder);
  // `has` marks a key as read, so these two are never reported as unknown keys.
  settings->has("custom");
  settings->has("bases");
  configure_inference(*settings, extensions.configure);
  const auto seed = static_cast<std::uint64_t>(settings->integer("seed", 0));
  model::NetworkLoads observed(/*inference=*/true);
  std::unique_ptr<TrainableModel> trained;
  try {
    trained = make_custom_model(extensions, seed, options.device, options.precision);
  } catch (const Error& error) {
    throw Error(error.code(),
                fmt::format("{}. The custom model is built from the custom: values in {}, where a "
                            "relative path depends on the working directory",
                            error.what(),
                            (folder.path / (folder.checkpoint ? "state.json"
                                            : folder.yaml     ? "model.yaml"
                                                              : "../run.json"))
                                .string()));
  }
  model::warn_of_changed_bases(settings->dump(), record_bases(observed), folder.path);
  load_custom_weights(*trained, folder);
  return std::make_unique<CustomUpscaler>(std::move(trained), take_outlines(observed),
                                          options.device, folder.card.name);
}

MakeUpscaler borrow_as_upscaler(TrainableModel& model, model::NetworkLoads& observed,
                                c10::Device device) {
  const std::shared_ptr<TrainableModel> borrowed(&model, [](TrainableModel*) {});
  return [borrowed, outlines = take_outlines(observed), device] {
    return std::make_unique<CustomUpscaler>(borrowed, outlines, device, "the custom model");
  };
}

}  // namespace oasis::train
