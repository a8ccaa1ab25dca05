#include "model/oasis/adapter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <mutex>
#include <utility>

#include "checkpoint/state_dict.h"
#include "config/settings_section.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

struct AdapterRegistry {
  std::mutex mutex;
  std::map<std::string, AdapterFactory> factories;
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
            fmt::format("the adapter '{}' is not registered in this program, which has {}: use a "
                        "C++ program that calls model::register_adapter for it, as "
                        "examples/adapter does",
                        name, known.empty() ? "none" : known));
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

std::shared_ptr<Adapter> make_adapter(const config::ConfigNode& root, ModelDescription& about,
                                      c10::Device device) {
  const config::ConfigNode document = adapter_document(about.adapter, "the start model's settings");
  const config::SettingsSection<> stored(document, "adapter");
  const config::SettingsSection<> settings(root, "adapter",
                                           about.adapter.empty() ? nullptr : &stored);
  const std::string name = settings.text("name", {});
  std::shared_ptr<Adapter> adapter = find_adapter(name, root)(settings, about.dit);
  if (!adapter) root.fail("adapter", fmt::format("the factory of '{}' returned no adapter", name));
  settings.reject_unknown();
  stored.reject_unknown();
  about.adapter = settings.values_read();
  const at::NoGradGuard no_grad;
  for (const at::Tensor& parameter : adapter->parameters()) {
    parameter.set_data(parameter.to(at::kFloat));
  }
  adapter->to(device);
  adapter->eval();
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

at::Tensor checked_result(const char* hook, const at::Tensor& result, const at::Tensor& input) {
  if (result.defined() && result.sizes() == input.sizes() && result.device() == input.device()) {
    return result.to(input.scalar_type());
  }
  const auto describe = [](const at::Tensor& x) {
    return fmt::format("[{}] on {}", fmt::join(x.sizes(), ", "), x.device().str());
  };
  throw Error(fmt::format("Adapter::{} must return {}, like its first argument, but returned {}",
                          hook, describe(input), result.defined() ? describe(result) : "nothing"));
}

void refuse_adapter(const ModelFolder& model, const std::string& action) {
  const ModelDescription about = read_model_description(model);
  if (about.adapter.empty()) return;
  throw Error(ExitCode::usage,
              fmt::format("{} has the adapter '{}', which {} cannot keep: use a model without one",
                          model.path.string(), adapter_name(about), action));
}

}  // namespace oasis::model
