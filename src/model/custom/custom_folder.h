#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "model/model_folder.h"
#include "oasis/model/clip_model.h"

// The result of training `train::Extensions::model`. It holds the trained weights, and only the
// program that has the model's code can run it.
namespace oasis::model {

inline constexpr const char* kCustomFamily = "custom";
inline constexpr const char* kCustomWeights = "weights.safetensors";
inline constexpr const char* kCustomEmaWeights = "weights_ema.safetensors";
inline constexpr const char* kCustomBuffers = "buffers.safetensors";

ModelCard custom_card(const std::string& provenance);

/// Returns `seed` and `custom:` of a training configuration, as lines of model.yaml.
std::string custom_settings(const std::string& config_text);

using CustomOpener =
    std::function<std::unique_ptr<ClipModel>(const ModelFolder&, const LoadOptions&)>;

/// Lets this process open custom models. An empty function ends that.
void set_custom_opener(CustomOpener opener);

/// Throws `oasis::Error` (usage) for the custom model at `path`, where OASIS is needed.
[[noreturn]] void refuse_custom_model(const std::filesystem::path& path);

/// Refuses `folder` if it is a custom model that this process cannot open.
void require_custom_opener(const ModelFolder& folder);

}  // namespace oasis::model
