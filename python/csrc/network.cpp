// Exposes model::Network to Python, where a torch.nn.Module shares its parameters.
#include "model/oasis/network.h"
#include "catalogue/locate_model.h"

#include <ATen/ATen.h>
#include <ATen/autocast_mode.h>
#include <c10/core/InferenceMode.h>
#include <torch/custom_class.h>
#include <torch/library.h>

#include <filesystem>
#include <mutex>
#include <optional>
#include <string>

#include "call_scope.h"
#include "catalogue/install.h"
#include "convert/save_network.h"
#include "network_inputs.h"
#include "python_adapter.h"

namespace oasis::python {
namespace {

class SharedNetwork : public torch::CustomClassHolder {
 public:
  SharedNetwork(const std::string& name, c10::Device device, at::ScalarType dtype,
                bool allow_edited_adapter)
      : folder_(find_folder(name)), network_(load(folder_, device, dtype, allow_edited_adapter)) {}

  std::string folder() const { return folder_.path.string(); }
  bool has_vae() const { return network_.about.decoder->is_vae(); }

  /// The handle of the network's adapter, which in this process can only be a Python one.
  std::optional<at::Tensor> adapter() const {
    if (!network_.adapter) return std::nullopt;
    return dynamic_cast<const PythonAdapter&>(*network_.adapter).handle();
  }

  c10::Dict<std::string, at::Tensor> parameters() const {
    c10::Dict<std::string, at::Tensor> all;
    for (const auto& [name, tensor] : network_.parameters()) all.insert(name, tensor);
    return all;
  }

  at::Tensor project(const at::Tensor& lq) {
    check_lq(lq, device());
    return run([&] { return network_.project(lq.to(network_.prompt.options())); });
  }

  at::Tensor restore(const at::Tensor& latent) {
    check_latent(latent, network_.about.vae.z_dim, device());
    return run([&] { return network_.restore(latent); });
  }

  at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq) {
    check_latent_of(latent, lq, network_.about.vae.z_dim, device());
    return run([&] { return network_.decode(latent, lq.to(network_.prompt.options())); });
  }

  void save(const std::string& out) {
    const std::lock_guard lock(mutex_);
    read_argument("folder", [&] { convert::save_network(network_, folder_, out); });
  }

 private:
  static model::ModelFolder find_folder(const std::string& name) {
    const CallScope scope;
    return read_argument("model", [&] {
      catalogue::ModelLocation location = catalogue::locate_model(name);
      if (!location.checkpoint) {
        const auto path = location.path.empty() ? catalogue::model_folder(name) : location.path;
        return model::ModelFolder(std::filesystem::absolute(path));
      }
      location.checkpoint->path = std::filesystem::absolute(location.path);
      return *location.checkpoint;
    });
  }

  static model::Network load(const model::ModelFolder& folder, c10::Device device,
                             at::ScalarType dtype, bool allow_edited_adapter) {
    check_network_options(device, dtype);
    const c10::InferenceMode ordinary_tensors(false);
    auto network = read_argument("model", [&] {
      return model::load_for_use(
          folder,
          {.device = device, .precision = dtype, .allow_edited_adapter = allow_edited_adapter});
    });
    // As in any torch.nn.Module, the dtype is the caller's choice, even where another is faster.
    for (const auto& [name, tensor] : network.decoder->parameters())
      tensor.set_data(tensor.to(dtype));
    return network;
  }

  c10::Device device() const { return first_weight_.device(); }

  /// `Module.to` changes the parameters in place. This moves the prompt and the encoder to match
  /// them, and updates the DiT's compute dtype.
  void follow_parameters() {
    check_device("the network", device());
    const at::ScalarType dtype = first_weight_.scalar_type();
    const c10::DeviceType type = device().type();
    const bool mixed = dtype == at::kFloat && at::autocast::is_autocast_enabled(type);
    network_.dit->set_compute_dtype(mixed ? at::autocast::get_autocast_dtype(type) : dtype);
    const c10::InferenceMode ordinary_tensors(false);
    network_.prompt = network_.prompt.to(device(), dtype == at::kDouble ? dtype : at::kFloat);
    if (!network_.encoder) return;
    for (const auto& [name, tensor] : network_.encoder->parameters()) {
      tensor.set_data(tensor.to(device(), dtype));
    }
  }

  template <class Step>
  at::Tensor run(const Step& step) {
    const std::lock_guard lock(mutex_);
    follow_parameters();
    const CallScope scope;
    return with_python_errors(step);
  }

  model::ModelFolder folder_;
  model::Network network_;
  at::Tensor first_weight_ = network_.dit->parameters().front();
  std::mutex mutex_;
};

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.class_<SharedNetwork>("Network")
      .def(torch::init<std::string, c10::Device, at::ScalarType, bool>())
      .def("folder", &SharedNetwork::folder)
      .def("has_vae", &SharedNetwork::has_vae)
      .def("adapter", &SharedNetwork::adapter)
      .def("parameters", &SharedNetwork::parameters)
      .def("project", &SharedNetwork::project)
      .def("restore", &SharedNetwork::restore)
      .def("decode", &SharedNetwork::decode)
      .def("save", &SharedNetwork::save);
}

}  // namespace oasis::python
