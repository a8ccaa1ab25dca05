#include "python_run.h"

#include <ATen/core/ivalue.h>
#include <torch/library.h>

#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "call_scope.h"
#include "callbacks.h"
#include "config/settings_section.h"
#include "oasis/core/error.h"
#include "python_adapter.h"
#include "python_dataset.h"
#include "train/module_term.h"

namespace oasis::python {
namespace {

/// The `LossInputs::velocity` of the current run. It outlasts the call of a loss, because gradient
/// checkpointing repeats parts of that call in the backward pass.
train::Velocity current_velocity;

at::Tensor run_velocity(const at::Tensor& latent, const at::Tensor& timesteps) {
  TORCH_CHECK(current_velocity, "velocity cannot be called after its training run has ended");
  const CallScope scope;
  return current_velocity(latent, timesteps);
}

/// Returns the tensor by which Python finds the adapter's instance, or None.
c10::IValue handle_of(const model::Adapter* adapter) {
  if (adapter == nullptr) return {};
  return dynamic_cast<const PythonAdapter&>(*adapter).handle();
}

/// Returns `settings` as JSON. It is then up to Python to notice the unread keys.
std::string read_all(const train::CustomSettings& settings) {
  using Section = config::SettingsSection<train::CustomSettings>;
  return dynamic_cast<const Section&>(settings).read_as_json();
}

void refuse_unread_settings() {
  const std::string problem = call_python("unread_settings")[0].toStringRef();
  if (!problem.empty()) throw Error(ExitCode::usage, problem);
}

/// One Python function that returns a loss value. A critic has two.
class PythonTerm final : public train::ModuleTerm {
 public:
  PythonTerm(std::int64_t index, std::string name, bool of_critic)
      : index_(index), name_(std::move(name)), of_critic_(of_critic) {}

  std::vector<train::LossValue> forward(const train::LossInputs& in) const override {
    current_velocity = in.velocity;
    std::vector<std::int64_t> shifts;
    for (const auto& [down, right] : in.shifts) shifts.insert(shifts.end(), {down, right});
    // An undefined tensor arrives as None.
    const std::vector tensors{in.video, in.hq, in.lq, in.latent, in.target_latent, in.lq_latent};
    const std::vector<std::int64_t> uids(in.uids.begin(), in.uids.end());
    const auto result =
        call_python("compute_loss", {index_, tensors, shifts, in.step, in.updates_model,
                                     in.first_frame, uids, handle_of(in.adapter)});
    if (result[0].isNone()) return {};
    std::vector<train::LossValue> values;
    // The parts of a loss are only logged, so it is enough that their sum has a gradient.
    for (const auto& part : result[1].toGenericDict()) {
      values.push_back({name_ + "_" + part.key().toStringRef(), part.value().toTensor(), 0});
    }
    values.push_back({.name = name_, .value = result[0].toTensor(), .auxiliary = of_critic_});
    return values;
  }

  nn::NamedTensors trained() const override { return tensors("trained"); }
  nn::NamedTensors buffers() const override { return tensors("buffers"); }
  nn::NamedTensors frozen_buffers() const override { return tensors("frozen_buffers"); }
  nn::NamedTensors frozen() const override { return tensors("frozen"); }
  nn::NamedTensors frozen_parameters() const override { return tensors("frozen_parameters"); }
  bool follows_backward() const override { return of_critic_; }

  void after_first_update() const override {
    if (index_ == 0) refuse_unread_settings();
  }

 private:
  nn::NamedTensors tensors(const std::string& kind) const {
    nn::NamedTensors all;
    for (const auto& entry : call_python("loss_tensors", {index_, kind})[0].toGenericDict()) {
      all.emplace_back(entry.key().toStringRef(), entry.value().toTensor());
    }
    return all;
  }

  std::int64_t index_;
  std::string name_;
  bool of_critic_;
};

void call_on_step(train::StepInfo& info) {
  c10::Dict<std::string, double> values;
  for (const auto& [name, value] : info.values) values.insert(name, value);
  const auto result =
      call_python("on_step", {info.step, info.rank, values, handle_of(info.adapter)});
  info.stop = result[0].toBool();
  for (const auto& entry : result[1].toGenericDict()) {
    info.to_log[entry.key().toStringRef()] = entry.value().toDouble();
  }
}

}  // namespace

PythonRun::PythonRun(bool has_losses, bool has_dataset, bool has_on_step, std::string script) {
  script_.text = std::move(script);
  if (has_on_step) extensions_.on_step = call_on_step;
  if (has_dataset) {
    const auto dataset = std::make_shared<PythonDataset>();
    extensions_.samples = dataset;
    script_.open_samples = std::bind_front(&PythonDataset::open, dataset);
    extensions_.configure = [](const train::CustomSettings& settings) {
      read_all(settings);
      refuse_unread_settings();
      return train::ExtensionNeeds();
    };
  }
  if (!has_losses) return;
  extensions_.configure = [this](const auto& settings) { return create_losses(settings); };
  extensions_.losses = [this](c10::Device device) { return move_losses(device); };
}

PythonRun::~PythonRun() { current_velocity = nullptr; }

train::ExtensionNeeds PythonRun::create_losses(const train::CustomSettings& settings) {
  const auto created = call_python("create_losses", {read_all(settings)});
  for (const c10::IValue& term : created[0].toListRef()) {
    const auto& fields = term.toTupleRef().elements();
    terms_.push_back(std::make_shared<PythonTerm>(std::ssize(terms_), fields[0].toStringRef(),
                                                  fields[1].toBool()));
  }
  if (terms_.empty()) refuse_unread_settings();
  const auto needs = created[1].toGenericDict();
  const auto need = [&needs](const char* name) { return needs.at(name).toInt(); };
  return {.frames = need("frames") != 0,
          .trained_parameters = need("trained_parameters"),
          .frozen_bytes = need("frozen_bytes"),
          .activation_bytes = need("activation_bytes"),
          .velocity_calls = need("velocity_calls"),
          .target_latent = need("target_latent") != 0};
}

train::LossTerms PythonRun::move_losses(c10::Device device) {
  call_python("move_losses", {device});
  return terms_;
}

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("velocity(Tensor latent, Tensor timesteps) -> Tensor", &run_velocity);
}

}  // namespace oasis::python
