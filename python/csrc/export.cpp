// Reads what `oasis-convert export` writes beside the transformer.
#include "convert/export.h"

#include <ATen/ATen.h>
#include <c10/core/InferenceMode.h>
#include <torch/custom_class.h>
#include <torch/library.h>

#include <filesystem>
#include <string>
#include <tuple>
#include <vector>

#include "call_scope.h"
#include "checkpoint/safetensors.h"
#include "model/oasis/network.h"
#include "model/parameters.h"
#include "network_inputs.h"
#include "oasis/nn/attention_pattern.h"

namespace oasis::python {
namespace {

/// Returns the folder that holds model.yaml: a subfolder if `path` is an export, otherwise `path`.
std::filesystem::path parts_folder(const std::filesystem::path& path) {
  const std::filesystem::path below = path / convert::kExportedParts;
  return std::filesystem::is_directory(below) ? below : path;
}

nn::HeadMap find_head_map(const std::filesystem::path& path, std::int64_t layers,
                          std::int64_t heads) {
  const auto file = std::filesystem::is_directory(path) ? path / "head_map.yaml" : path;
  const bool unrouted =
      !std::filesystem::exists(file) && std::filesystem::exists(parts_folder(path) / "model.yaml");
  return unrouted ? nn::all_global(layers, heads) : nn::read_head_map(file, layers, heads);
}

/// Returns each head's pattern, by layer, in the form that oasis::attention accepts. A plain
/// "window" gets the window size of the head map.
std::vector<std::vector<std::string>> head_patterns(const std::string& path, std::int64_t layers,
                                                    std::int64_t heads) {
  nn::HeadMap map = read_argument("path", [&] { return find_head_map(path, layers, heads); });
  for (auto& layer : map.layers) {
    for (std::string& entry : layer) entry = nn::resolve_pattern(entry, map.window).name();
  }
  return map.layers;
}

/// The frozen parts of an exported network: everything except its transformer.
class ExportedParts : public torch::CustomClassHolder {
 public:
  ExportedParts(const std::string& path, c10::Device device, at::ScalarType dtype) {
    check_network_options(device, dtype);
    const c10::InferenceMode ordinary_tensors(false);
    const at::NoGradGuard no_grad;
    const std::filesystem::path folder = parts_folder(path);
    TORCH_CHECK_VALUE(std::filesystem::exists(folder / convert::kExportedConditioning),
                      "path: ", path,
                      " is not a complete export; write one with oasis-convert export");
    const model::ModelFolder parts(folder);
    about_ = model::read_model_description(parts);
    model::check_files(parts);
    wide_ = at::TensorOptions(device).dtype(dtype == at::kDouble ? dtype : at::kFloat);
    projector_ = std::make_shared<model::Projector>(about_.projector, about_.vae.z_dim, wide_);
    const auto file = model::verified_file(parts, model::weights_name(parts, "projector"));
    checkpoint::load_strictly(model::frozen_parameters(*projector_),
                              checkpoint::load_safetensors(file), file.string());
    const model::LoadOptions options{device, dtype};
    decoder_ = model::load_decoder(parts, about_, options, model::WeightsChoice::averaged);
    if (about_.encodes_lq) encoder_ = model::load_encoder(parts, about_, options);
    prompt_ = checkpoint::read_safetensors(folder / convert::kExportedConditioning)
                  .tensor("encoder_hidden_states")
                  .to(device, dtype, /*non_blocking=*/false, /*copy=*/true);
  }

  /// The prompt `[1, text_len, text_dim]`, the timestep and sigma.
  std::tuple<at::Tensor, double, double> conditioning() const {
    return {prompt_, about_.timestep, about_.sigma};
  }

  at::Tensor project(const at::Tensor& lq) const {
    check_lq(lq, prompt_.device());
    const CallScope scope;
    if (!encoder_) return projector_->forward(lq);
    return encoder_->encode_streamed(model::upscale_for_encoder(lq.to(wide_), about_));
  }

  at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq) const {
    check_latent_of(latent, lq, about_.vae.z_dim, prompt_.device());
    const CallScope scope;
    return decoder_->decode(latent.to(wide_), lq.to(wide_), {});
  }

 private:
  model::ModelDescription about_;
  at::TensorOptions wide_;  ///< the device and dtype of frames and latents: at least float32
  std::shared_ptr<model::Projector> projector_;
  std::unique_ptr<model::Encoder> encoder_;
  std::unique_ptr<model::Decoder> decoder_;
  at::Tensor prompt_;
};

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("head_patterns(str path, int layers, int heads) -> str[][]", &head_patterns);
  library.class_<ExportedParts>("ExportedParts")
      .def(torch::init<std::string, c10::Device, at::ScalarType>())
      .def("conditioning", &ExportedParts::conditioning)
      .def("project", &ExportedParts::project)
      .def("decode", &ExportedParts::decode);
}

}  // namespace oasis::python
