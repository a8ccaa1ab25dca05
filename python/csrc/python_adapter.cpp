#include "python_adapter.h"

#include <ATen/core/ivalue.h>
#include <c10/core/InferenceMode.h>
#include <torch/library.h>

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "arguments.h"
#include "callbacks.h"
#include "config/settings_section.h"
#include "model/oasis/adapter.h"
#include "model/oasis/adapter_summary.h"
#include "model/oasis/flop_count.h"

namespace oasis::python {
namespace {

/// Returns the module below `root` that holds the tensor with the dotted `name`, and the tensor's
/// own name. Adds the modules that are missing.
std::pair<torch::nn::Module*, std::string> owner_of(torch::nn::Module& root,
                                                    const std::string& name) {
  const std::size_t dot = name.find('.');
  if (dot == std::string::npos) return {&root, name};
  const std::string child = name.substr(0, dot);
  if (!root.named_children().contains(child)) {
    root.register_module(child, std::make_shared<torch::nn::Module>());
  }
  return owner_of(*root.named_children()[child], name.substr(dot + 1));
}

std::vector<std::int64_t> sides_of(const TokenGrid& grid) {
  return {grid.frames, grid.rows, grid.cols};
}

c10::Dict<std::string, std::int64_t> sizes_of(const model::WanDitConfig& dit) {
  c10::Dict<std::string, std::int64_t> sizes;
  sizes.insert("dim", dit.dim);
  sizes.insert("layers", dit.layers);
  sizes.insert("num_heads", dit.num_heads);
  sizes.insert("head_dim", dit.head_dim());
  sizes.insert("ffn_dim", dit.ffn_dim);
  sizes.insert("freq_dim", dit.freq_dim);
  sizes.insert("text_dim", dit.text_dim);
  sizes.insert("in_channels", dit.in_channels);
  sizes.insert("out_channels", dit.out_channels);
  return sizes;
}

std::shared_ptr<model::Adapter> create_adapter(const std::string& name,
                                               const SettingsReader& settings,
                                               const model::WanDitConfig& dit) {
  const c10::InferenceMode ordinary_tensors(false);  // This also enables gradients.
  const auto& section = dynamic_cast<const config::SettingsSection<>&>(settings);
  const auto created = call_python("create_adapter", {name, section.json_sources(), sizes_of(dit)});
  for (const auto& entry : created.back().toGenericDict()) {
    section.count_as_read(entry.key().toStringRef(), entry.value().toStringRef());
  }
  return std::make_shared<PythonAdapter>(created);
}

std::function<void()> borrow_generators() {
  return [states = call_python("borrow_generators")] { call_python("restore_generators", states); };
}

/// Python looks the name up at each use, so registering it again changes nothing here.
void register_python_adapter(const std::string& name) {
  if (model::is_registered_adapter(name)) return;
  model::set_interpreter_generators(borrow_generators);
  read_argument("name", [&name] {
    model::register_adapter(name, [name](const auto& settings, const auto& dit) {
      return create_adapter(name, settings, dit);
    });
  });
}

}  // namespace

PythonAdapter::PythonAdapter(const torch::jit::Stack& created) : handle_(created[0].toTensor()) {
  for (const c10::IValue& hook : created[1].toListRef()) {
    overridden_hooks_.insert(hook.toStringRef());
  }
  for (const auto& entry : created[2].toGenericDict()) {
    const auto [owner, name] = owner_of(*this, entry.key().toStringRef());
    const at::Tensor& parameter = entry.value().toTensor();
    owner->register_parameter(name, parameter, parameter.requires_grad());
  }
  for (const auto& entry : created[3].toGenericDict()) {
    const auto [owner, name] = owner_of(*this, entry.key().toStringRef());
    owner->register_buffer(name, entry.value().toTensor());
  }
}

at::Tensor PythonAdapter::run_on_latent(const std::string& hook, const at::Tensor& latent,
                                        const at::Tensor& other) const {
  if (!overridden_hooks_.contains(hook)) return latent;
  return call_python("adapter_latent", {handle_, hook, latent, other})[0].toTensor();
}

at::Tensor PythonAdapter::after_projector(const at::Tensor& z_l, const at::Tensor& lq) {
  return run_on_latent("after_projector", z_l, lq);
}

at::Tensor PythonAdapter::after_block(const at::Tensor& tokens, std::int64_t block,
                                      const TokenGrid& grid) {
  if (!overridden_hooks_.contains("after_block")) return tokens;
  return call_python("adapter_tokens", {handle_, tokens, block, sides_of(grid)})[0].toTensor();
}

at::Tensor PythonAdapter::after_step(const at::Tensor& z_h, const at::Tensor& z_l) {
  return run_on_latent("after_step", z_h, z_l);
}

std::int64_t PythonAdapter::activation_bytes(const TokenGrid& grid, bool with_gradients) const {
  return call_python("adapter_bytes", {handle_, sides_of(grid), with_gradients})[0].toInt();
}

model::HookCost PythonAdapter::count_hooks(const model::ModelDescription& about,
                                           const model::ClipExtent& lq) {
  const auto [frames, height, width] = model::latent_of(lq.frames, lq.height, lq.width);
  const std::vector<std::int64_t> clip = {1, 3, lq.frames, lq.height, lq.width},
                                  latent = {1, about.vae.z_dim, frames, height, width},
                                  grid = {frames, height / 2, width / 2};
  const auto counts = call_python("count_adapter_hooks",
                                  {handle_, clip, latent, grid, about.dit.dim, about.dit.layers});
  return {counts[0].toDouble(), counts[1].toInt(), counts[2].toStringRef()};
}

void PythonAdapter::train(bool on) {
  Adapter::train(on);
  call_python("set_adapter_mode", {handle_, on});
}

void PythonAdapter::to(c10::Device device, bool /*non_blocking*/) {
  const c10::InferenceMode ordinary_tensors(false);
  call_python("move_adapter", {handle_, device});
}

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("register_adapter(str name) -> ()", &register_python_adapter);
}

}  // namespace oasis::python
