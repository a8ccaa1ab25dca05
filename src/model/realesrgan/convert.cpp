#include "model/realesrgan/convert.h"

#include <fmt/format.h>

#include <algorithm>

#include "checkpoint/ncnn_weights.h"
#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "core/files/file_hash.h"
#include "core/files/staged_folder.h"
#include "model/realesrgan/architecture.h"
#include "model/realesrgan/other_files.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"

namespace oasis::realesrgan {
namespace {

/// Reads an ncnn model and names its tensors. ncnn stores them unnamed, in execution order.
checkpoint::StateDict read_ncnn(const std::filesystem::path& source) {
  const std::vector<at::Tensor> weights = checkpoint::read_ncnn_weights(source);
  const auto count = static_cast<std::int64_t>(weights.size());
  // Only the Compact network has PReLU slopes, which make its third tensor one-dimensional.
  nn::NamedTensors names;
  if (count > 2 && weights[2].dim() == 1) {
    names = compact_shapes(weights[0].size(0), (count + 1) / 3);
  } else if (count > 2) {
    names = rrdb_shapes({.network = "rrdb",
                         .channels = weights[0].size(0),
                         .depth = (count / 2 - 6) / 15,
                         .growth = weights[2].size(0),
                         .doublings = 2});
  }
  if (names.size() != weights.size()) {
    throw checkpoint::unreadable(source, "{} weights do not match any Real-ESRGAN network", count);
  }
  checkpoint::StateDict named;
  for (std::size_t i = 0; i < weights.size(); ++i) named[names[i].first] = weights[i];
  return named;
}

/// Returns a model card with the fields that can be derived from the tensors.
model::ModelCard card_of_weights(const checkpoint::StateDict& weights,
                                 const std::filesystem::path& source) {
  const Architecture architecture = detect_architecture(weights, source.string());
  model::ModelCard card;
  card.family = "realesrgan";
  card.network = architecture.network;
  card.scale = architecture.scale;
  card.trained = true;
  const auto filters =
      std::ranges::find_if(weights, [](const auto& entry) { return entry.second.dim() == 4; });
  card.precision = precision_name(filters->second.scalar_type());
  return card;
}

}  // namespace

model::ModelCard card_of_weight_file(const std::filesystem::path& file) {
  refuse_ncnn_file(file);
  model::ModelCard card;
  try {
    card = card_of_weights(read_network(file), file);
  } catch (const Error& error) {
    if (error.code() != ExitCode::unreadable_input) throw;
    throw Error(ExitCode::usage, fmt::format("{}; {}", error.what(), kSupportedNetworks));
  }
  card.name = file.stem().string();
  card.files[file.filename().string()] = file_hash(file);
  return card;
}

void convert_realesrgan(const std::filesystem::path& source, const std::filesystem::path& folder,
                        const model::Credit& credit) {
  const checkpoint::StateDict weights =
      source.extension() == ".param" ? read_ncnn(source) : read_network(source);
  model::ModelCard card = card_of_weights(weights, source);
  static_cast<model::Credit&>(card) = credit;
  StagedFolder staged(folder);
  checkpoint::write_safetensors(staged.path() / "network.safetensors", weights);
  model::write_model_card(staged.path(), card);
  staged.finish();
}

}  // namespace oasis::realesrgan
