#include "model/oasis/adapter.h"

#include <c10/core/DeviceGuard.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <exception>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "checkpoint/state_dict.h"
#include "config/settings_section.h"
#include "core/gpu_memory.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

struct AdapterRegistry {
  std::mutex mutex;
  std::map<std::string, AdapterFactory> factories;
  std::vector<std::pair<std::string, std::weak_ptr<Adapter>>> instances;
};

AdapterRegistry& adapter_registry() {
  static AdapterRegistry registry;
  return registry;
}

AdapterFactory find_adapter(const std::string& name, const config::ConfigNode& root) {
  AdapterRegistry& registry = adapter_registry();
  const std::lock_guard lock(registry.mutex);
  if (registry.factories.contains(name)) return registry.factories.at(name);
  std::string known;
  for (const auto& item : registry.factories) known += (known.empty() ? "" : ", ") + item.first;
  root.fail(root.has("adapter") ? "adapter" : "start",
            fmt::format("the adapter '{}' is not registered in this program, which has {}: use "
                        "the Python script or C++ program that calls register_adapter for it, as "
                        "examples/python/paper.py and examples/adapter do",
                        name, known.empty() ? "none" : known));
}

void remember_instance(const std::string& name, const std::shared_ptr<Adapter>& adapter) {
  AdapterRegistry& registry = adapter_registry();
  const std::lock_guard lock(registry.mutex);
  std::erase_if(registry.instances, [](const auto& item) { return item.second.expired(); });
  registry.instances.emplace_back(name, adapter);
}

std::string describe_place(const HookPlace& place) {
  const std::string name =
      place.adapter.empty() ? "" : adapter_document(place.adapter).child("adapter").text("name");
  return fmt::format("adapter '{}', {}{}", name, place.hook,
                     place.block ? fmt::format(" of block {}", *place.block) : "");
}

/// Out-of-memory errors keep their type, since callers retry with a smaller plan.
at::Tensor with_place_in_errors(const HookPlace& place,
                                const std::function<at::Tensor()>& hook) try {
  return hook();
} catch (const Error& error) {
  throw Error(error.code(), fmt::format("{}: {}", describe_place(place), error.what()));
} catch (const c10::Error& error) {
  if (is_out_of_memory(error)) throw;
  throw c10::Error(fmt::format("{}: {}", describe_place(place), error.what_without_backtrace()),
                   error.backtrace());
} catch (const std::exception& error) {
  if (is_out_of_memory(error)) throw;
  // The nested exception lets a Python adapter's error keep its type and traceback.
  std::throw_with_nested(Error(fmt::format("{}: {}", describe_place(place), error.what())));
}

/// Whether anything but the caller's `result` and `input` may refer to the memory of `result`.
/// Memory that LibTorch does not own, as from `at::from_blob`, is not resizable.
bool may_be_kept(const at::Tensor& result, const at::Tensor& input) {
  const std::size_t own_references = result.is_same(input) ? 2 : 1;
  return result.use_count() > own_references || !result.storage().unique() ||
         !result.storage().resizable();
}

}  // namespace

void register_adapter(const std::string& name, AdapterFactory factory) {
  AdapterRegistry& registry = adapter_registry();
  const std::lock_guard lock(registry.mutex);
  if (name.empty() || !factory || !registry.factories.emplace(name, std::move(factory)).second) {
    throw Error(ExitCode::usage,
                fmt::format("cannot register the adapter '{}': it needs a function, and a name "
                            "that is not yet registered",
                            name));
  }
}

config::ConfigNode adapter_document(const std::string& adapter, const std::string& source) {
  return config::ConfigNode::parse(adapter.empty() ? "{}" : "adapter: " + adapter, source);
}

std::string adapter_name(const ModelDescription& about) {
  return adapter_document(about.adapter).child("adapter").text("name");
}

bool is_registered_adapter(const std::string& name) {
  AdapterRegistry& registry = adapter_registry();
  const std::lock_guard lock(registry.mutex);
  return registry.factories.contains(name);
}

std::set<std::string> adapters_in_use() {
  AdapterRegistry& registry = adapter_registry();
  const std::lock_guard lock(registry.mutex);
  std::set<std::string> names;
  for (const auto& [name, adapter] : registry.instances) {
    if (!adapter.expired()) names.insert(name);
  }
  return names;
}

std::shared_ptr<Adapter> make_adapter(const config::ConfigNode& root, ModelDescription& about,
                                      c10::Device device) {
  const config::ConfigNode document = adapter_document(about.adapter, "the start model's settings");
  const config::SettingsSection<> stored(document, "adapter");
  const config::SettingsSection<> settings(root, "adapter",
                                           about.adapter.empty() ? nullptr : &stored);
  const std::string name = settings.text("name", {});
  if (!about.adapter.empty() && name != adapter_name(about)) {
    root.child("adapter").fail(
        "name", fmt::format("adapter.name is \"{}\", but the start model has \"{}\": remove the "
                            "key, or choose another start",
                            name, adapter_name(about)));
  }
  std::shared_ptr<Adapter> adapter = find_adapter(name, root)(settings, about.dit);
  if (!adapter) root.fail("adapter", fmt::format("the factory of '{}' returned no adapter", name));
  settings.reject_unknown();
  about.adapter = settings.values_read();
  const at::NoGradGuard no_grad;
  for (const auto& item : adapter->named_parameters()) {
    const at::Tensor& parameter = item.value();
    if (!parameter.is_floating_point()) {
      throw Error(ExitCode::usage,
                  fmt::format("parameter '{}' of adapter '{}' must be real floating point: store a "
                              "complex weight with view_as_real, and integers in a buffer",
                              item.key(), name));
    }
    parameter.set_data(parameter.to(at::kFloat));
  }
  if (!device.is_meta()) adapter->to(device);  // A module cannot be moved to the meta device.
  adapter->eval();
  remember_instance(name, adapter);
  return adapter;
}

checkpoint::StateDict adapter_state(const Adapter& adapter) {
  checkpoint::StateDict state;
  for (const auto& item : adapter.named_parameters()) state[item.key()] = item.value();
  for (const auto& item : adapter.named_buffers()) state[item.key()] = item.value();
  return state;
}

void load_adapter_state(const Adapter& adapter, const checkpoint::StateDict& state,
                        const std::string& source) {
  const checkpoint::StateDict own = adapter_state(adapter);
  checkpoint::require_fit({own.begin(), own.end()}, state, source);
  for (const auto& item : adapter.named_parameters()) {
    checkpoint::require_finite(item.key(), state.at(item.key()), source);
  }
  for (const auto& [name, tensor] : own) tensor.detach().copy_(state.at(name).detach());
}

at::Tensor run_hook(const HookPlace& place, const at::Tensor& input,
                    const std::function<at::Tensor()>& hook) {
  const c10::DeviceGuard current_device(input.device());  // A hook may say "cuda" for its GPU.
  const at::Tensor result = with_place_in_errors(place, hook);
  if (result.defined() && result.sizes() == input.sizes() && result.device() == input.device()) {
    // Later layers may work in place on any tensor that autograd does not track.
    const bool is_tracked = at::GradMode::is_enabled() && result.requires_grad();
    return result.to(input.scalar_type(), /*non_blocking=*/false,
                     /*copy=*/!is_tracked && may_be_kept(result, input));
  }
  const auto describe = [](const at::Tensor& x) {
    return fmt::format("[{}] on {}", fmt::join(x.sizes(), ", "), x.device().str());
  };
  throw Error(fmt::format("{} must return {}, like its first argument, but returned {}",
                          describe_place(place), describe(input),
                          result.defined() ? describe(result) : "nothing"));
}

void refuse_adapter(const ModelFolder& model, const std::string& action) {
  const ModelDescription about = read_model_description(model);
  if (about.adapter.empty()) return;
  throw Error(ExitCode::usage,
              fmt::format("{} has the adapter '{}', which {} cannot keep: use a model without one",
                          model.path.string(), adapter_name(about), action));
}

}  // namespace oasis::model
