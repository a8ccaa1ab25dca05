#include "train/loop/result_check.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "checkpoint/buffers.h"
#include "checkpoint/state_dict.h"
#include "core/gpu_memory.h"
#include "core/memory.h"
#include "core/precision.h"
#include "model/oasis/adapter.h"
#include "model/oasis/network_loads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/extensions.h"
#include "train/loop/isolated_pass.h"
#include "train/run/failure_of.h"
#include "train/start_model.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {
namespace {

// Tolerances for the relative difference between two runs with the same weights, which a GPU's
// nondeterministic summation causes. In bf16 a whole model amplifies rounding errors more than one
// adapter hook does, so it gets a larger tolerance.
constexpr double kFp32Tolerance = 1e-4, kBf16HookTolerance = 4e-3, kBf16ModelTolerance = 2e-2;

/// Returns the relative error |second() - own| / |own|. Returns infinity if `second` throws or
/// gives non-finite values, but 0 if `own` itself is not finite.
double relative_difference(const at::Tensor& own, const std::function<at::Tensor()>& second) try {
  const at::Tensor other = second().to(at::kFloat);
  if (other.eq(own).all().item<bool>()) return 0;
  const auto norm = own.to(at::kFloat).norm().item<double>();
  const auto difference = (other - own).norm().item<double>();
  if (!std::isfinite(norm)) return 0;
  return std::isnan(difference) ? HUGE_VAL : difference / norm;
} catch (const std::exception& error) {
  if (is_out_of_memory(error)) throw;
  return HUGE_VAL;
}

/// An adapter that runs every hook of two adapters on the same arguments, and records their largest
/// relative difference. Comparing hook by hook keeps the DiT's rounding errors out of the result.
struct AdapterPair final : model::Adapter {
  AdapterPair(Adapter& own, Adapter& second) : own(own), second(second) {}

  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& lq) override {
    return run([&](Adapter& each) { return each.after_projector(z_l.clone(), lq.clone()); });
  }
  at::Tensor after_block(const at::Tensor& tokens, std::int64_t block,
                         const TokenGrid& grid) override {
    return run([&](Adapter& each) { return each.after_block(tokens.clone(), block, grid); });
  }
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& z_l) override {
    return run([&](Adapter& each) { return each.after_step(z_h.clone(), z_l.clone()); });
  }
  at::Tensor run(const std::function<at::Tensor(Adapter&)>& hook) {
    at::Tensor result = hook(own);
    difference = std::max(difference, relative_difference(result, [&] { return hook(second); }));
    return result;
  }

  Adapter &own, &second;
  double difference = 0;
};

checkpoint::StateDict copy_to_host(const nn::NamedTensors& tensors) {
  checkpoint::StateDict copy;
  for (const auto& [name, tensor] : tensors) {
    copy[name] = tensor.detach().to(at::kCPU, /*non_blocking=*/false, /*copy=*/true);
  }
  return copy;
}

}  // namespace

ResultCheck::ResultCheck(const TrainConfig& config, c10::Device device, Extensions extensions,
                         bool is_active)
    : config_(config),
      device_(device),
      extensions_(std::move(extensions)),
      is_active_(is_active && (extensions_.model || !config.adapter.empty())) {
  if (!is_active_ || extensions_.model) return;
  // If building the adapter fails here, `check` tries again and reports the error.
  failure_of([this] { second_adapter_ = make_second_adapter(); });
}

Extensions ResultCheck::observed_extensions() {
  Extensions observed = extensions_;
  if (!is_active_ || !observed.model) return observed;
  observed.model = [this](c10::Device device, c10::ScalarType precision) {
    const std::int64_t before = process_memory("RssAnon");
    auto model = extensions_.model(device, precision);
    model_bytes_ = process_memory("RssAnon") - before;
    return model;
  };
  return observed;
}

// Builds a second instance of the run's adapter. It gets a different seed than the run's, because
// inference may build the adapter with any seed.
std::shared_ptr<model::Adapter> ResultCheck::make_second_adapter() const {
  model::ModelDescription about = describe_start(config_, config_);
  at::manual_seed(~config_.seed);
  return make_adapter(model::adapter_document({}), about, at::kCPU);
}

void ResultCheck::set_sample(const at::Tensor& lq) {
  if (is_active_) sample_ = lq.narrow(0, 0, 1);
}

void ResultCheck::after_save(TrainableModel& model) {
  if (extensions_.model || std::exchange(has_saved_, true)) return;
  check(model);
  second_adapter_.reset();
}

void ResultCheck::at_end(TrainableModel& model) { check(model); }

double ResultCheck::compare_adapters(TrainableModel& model) {
  auto& oasis = dynamic_cast<TrainableOasis&>(model);
  if (!second_adapter_) second_adapter_ = make_second_adapter();
  second_adapter_->to(device_);
  const checkpoint::StateDict state = adapter_state(oasis.adapter());
  if (!failure_of([&] { load_adapter_state(*second_adapter_, state, ""); }).empty())
    return HUGE_VAL;
  const auto pair = std::make_shared<AdapterPair>(oasis.adapter(), *second_adapter_);
  oasis.restore_with(pair, sample_);
  return pair->difference;
}

double ResultCheck::compare_models(TrainableModel& model) {
  // Check the free RAM first: running out of it kills the process, whereas running out of VRAM
  // throws an exception that can be caught.
  const std::int64_t free = available_memory();
  if (free > 0 && free < 2 * model_bytes_) throw Error("a second instance does not fit in memory");
  // Copy the weights and buffers before building a second instance of the model. The user's factory
  // may reset a network that both instances share, and loading the copies then restores it.
  const auto weights = copy_to_host(model.trained()),
             buffers = copy_to_host(model.stored_buffers());
  const model::NetworkLoads not_recorded_as_bases(/*inference=*/false);
  second_model_ = make_custom_model(extensions_, config_.seed, device_,
                                    precision_from(config_.precision, device_));
  const std::string misfit = failure_of([&] {
    checkpoint::load_strictly(second_model_->trained(), weights, "the custom model");
    checkpoint::load_buffers(second_model_->stored_buffers(), buffers, "the custom model");
  });
  if (!misfit.empty()) return HUGE_VAL;
  const auto output_of = [this](TrainableModel& each) {
    const TrainableModel::Output output = each.forward(sample_.clone());
    return (output.video.defined() ? output.video : output.latent).clone();
  };
  return relative_difference(output_of(model), [&] { return output_of(*second_model_); });
}

void ResultCheck::check(TrainableModel& model) {
  if (!is_active_ || !sample_.defined()) return;
  const bool is_adapter = !extensions_.model;
  const std::string name =
      is_adapter
          ? fmt::format("the adapter '{}'",
                        model::adapter_document(config_.adapter).child("adapter").text("name"))
          : "the custom model";
  double difference = 0;
  const std::string problem = failure_of([&] {
    // Run the trained and the reloaded instance without reseeding in between. Dropout or noise that
    // stays on in evaluation mode then shows as a difference.
    const IsolatedPass isolated(model, device_);
    difference = is_adapter ? compare_adapters(model) : compare_models(model);
  });
  if (!problem.empty()) log::info("{} is not compared with its stored state: {}", name, problem);
  const double in_bf16 = is_adapter ? kBf16HookTolerance : kBf16ModelTolerance;
  if (difference <= (config_.precision == "bf16" ? in_bf16 : kFp32Tolerance)) return;
  is_active_ = false;
  log::warn(
      "{} {} after it is stored and loaded, so the result is not the model that this run scores. "
      "Likely causes: a layer, tensor or counter that is not {}; a buffer that is assigned instead "
      "of updated in place; dropout or noise that stays on in evaluation mode",
      name, std::isinf(difference) ? "fails" : fmt::format("differs by {:.3g}%", 100 * difference),
      is_adapter ? "registered" : "listed in trained_ or buffers_");
}

}  // namespace oasis::train
