#include "train/extensions.h"

#include <ATen/Context.h>
#include <fmt/format.h>

#include <set>
#include <string>
#include <utility>

#include "checkpoint/buffers.h"
#include "model/custom/custom_folder.h"
#include "model/model_files.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::train {

Supplied supplied_by(const Extensions& extensions) {
  return {extensions.model != nullptr, extensions.losses != nullptr, extensions.samples != nullptr,
          extensions.configure};
}

std::unique_ptr<TrainableModel> make_custom_model(const Extensions& extensions, std::uint64_t seed,
                                                  c10::Device device, c10::ScalarType precision) {
  at::manual_seed(seed);
  auto model = extensions.model(device, precision);
  if (!model || model->trained().empty()) {
    throw Error(ExitCode::usage,
                "Extensions::model must return a model that lists its parameters in trained_");
  }
  checked_buffers(model->stored_buffers());
  model->set_training_mode(false);
  return model;
}

checkpoint::StateDict load_custom_weights(const TrainableModel& custom,
                                          const model::ModelFolder& folder) {
  const nn::NamedTensors& trained = custom.trained();
  const char* file =
      has_file(folder, model::kCustomEmaWeights) ? model::kCustomEmaWeights : model::kCustomWeights;
  checkpoint::StateDict weights = read_weights(folder, file);
  // In a checkpoint or an older model folder (recognised by an empty file list), the weights
  // include the losses' parameters, such as a discriminator's. Drop those.
  if (folder.card.files.empty()) {
    checkpoint::StateDict rest = std::exchange(weights, {});
    for (const auto& parameter : trained) weights.insert(rest.extract(parameter.first));
    if (!rest.empty()) {
      log::info("ignoring {} tensors that the model does not have, such as '{}'", rest.size(),
                rest.begin()->first);
    }
  }
  checkpoint::load_strictly(trained, weights, folder.path / file, checkpoint::SourcePages::release);
  checkpoint::StateDict buffers;
  if (has_file(folder, model::kCustomBuffers))
    buffers = read_weights(folder, model::kCustomBuffers);
  checkpoint::load_buffers(custom.stored_buffers(), buffers, folder.path);
  return weights;
}

LossTerms make_custom_losses(const Extensions& extensions, const TrainConfig& config,
                             c10::Device device) {
  if (!extensions.losses) return {};
  // Use another seed than the model's, so that the losses get different random numbers.
  at::manual_seed(config.seed + 1);
  LossTerms terms = extensions.losses(device);
  for (const auto& term : terms) {
    if (!term) throw Error(ExitCode::usage, "Extensions::losses returned a null term");
  }
  return terms;
}

nn::NamedTensors checked_parameters(nn::NamedTensors parameters, c10::Device device) {
  std::set<std::string> names;
  std::set<const void*> tensors;
  for (const auto& [name, tensor] : parameters) {
    if (!tensor.defined() || !tensor.is_leaf() || !tensor.requires_grad() ||
        tensor.device().type() != device.type()) {
      throw Error(ExitCode::usage,
                  fmt::format("trained parameter '{}' must be a leaf tensor on {} that requires a "
                              "gradient",
                              name, device.str()));
    }
    if (!names.insert(name).second || !tensors.insert(tensor.unsafeGetTensorImpl()).second) {
      throw Error(
          ExitCode::usage,
          fmt::format("trained parameter '{}' is listed twice, by name or as a tensor", name));
    }
  }
  return parameters;
}

nn::NamedTensors checked_buffers(nn::NamedTensors buffers) {
  std::set<std::string> names;
  for (const auto& [name, buffer] : buffers) {
    if (buffer.defined() && !buffer.requires_grad() && names.insert(name).second) continue;
    throw Error(ExitCode::usage,
                fmt::format("buffer '{}' must be a defined tensor that requires no gradient, and "
                            "be listed once",
                            name));
  }
  return buffers;
}

}  // namespace oasis::train
