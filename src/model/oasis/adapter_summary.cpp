#include "model/oasis/adapter_summary.h"

#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>
#include <c10/core/InferenceMode.h>
#include <c10/core/impl/LocalDispatchKeySet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <exception>
#include <iterator>
#include <locale>
#include <set>
#include <sstream>
#include <utility>

#include "config/canonical_yaml.h"
#include "core/files/input_identity.h"
#include "core/full_float32.h"
#include "core/uncounted_work.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::model {
namespace {

// Models store summaries, so neither the fixed input nor the projections may ever change.

constexpr const char* kSummaryKey = "adapter_summary";
constexpr std::array kHookNames = {"after_projector", "after_block", "after_step"};
/// A prime, so that each channel of a tensor reaches all projections.
constexpr std::int64_t kProjections = 17;

/// The largest relative difference that counts as rounding; see docs/restarts.md.
constexpr double kEditLimit = 0.02;
/// Rounding is relative to a hook's whole result, of size 1, even if the hook adds almost nothing.
constexpr double kRoundingFloor = 1e-4;

std::function<std::function<void()>()>& interpreter_generators() {
  static std::function<std::function<void()>()> borrow;
  return borrow;
}

/// Seeds the default random generators, and restores their states when it is destroyed.
class BorrowedGenerators {
 public:
  BorrowedGenerators(c10::Device device, std::uint64_t seed) {
    cpu_.set_current_seed(seed);
    if (!device.is_cpu()) {
      device_ = at::globalContext().defaultGenerator(device);
      device_state_ = device_.get_state();
      device_.set_current_seed(seed);
    }
    if (interpreter_generators()) restore_interpreter_ = interpreter_generators()();
  }
  ~BorrowedGenerators() {
    if (restore_interpreter_) restore_interpreter_();
    if (device_.defined()) device_.set_state(device_state_);
    cpu_.set_state(cpu_state_);
  }
  BorrowedGenerators(const BorrowedGenerators&) = delete;
  BorrowedGenerators& operator=(const BorrowedGenerators&) = delete;

 private:
  at::Generator cpu_ = at::globalContext().defaultGenerator(at::kCPU), device_;
  at::Tensor cpu_state_ = cpu_.get_state(), device_state_;
  std::function<void()> restore_interpreter_;
};

/// Returns uniform noise in (-1, 1) from SplitMix64 (Steele et al., 2014). Unlike LibTorch's noise,
/// it is the same in every version and on every machine.
at::Tensor fixed_noise(at::IntArrayRef sizes, std::uint64_t stream) {
  at::Tensor noise = at::empty(sizes, at::kFloat);
  std::uint64_t counter = stream << 40;
  std::generate_n(noise.mutable_data_ptr<float>(), noise.numel(), [&counter] {
    std::uint64_t z = ++counter * 0x9e3779b97f4a7c15U;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9U;
    z = (z ^ z >> 27) * 0x94d049bb133111ebU;
    return (static_cast<float>(z >> 56) - 127.5F) / 128;
  });
  return noise;
}

/// Returns noise in (-peak, peak). Each channel has an offset, since pooling would leave nothing of
/// noise alone.
at::Tensor fixed_input(at::IntArrayRef sizes, std::size_t channel_dim, double peak,
                       std::uint64_t stream) {
  std::vector<std::int64_t> of_offsets(sizes.size(), 1);
  of_offsets[channel_dim] = sizes[channel_dim];
  return (fixed_noise(sizes, 2 * stream) + fixed_noise(of_offsets, 2 * stream + 1)) * (peak / 2);
}

/// Returns a `fixed_input` in (-3, 3), in which about 1% of the values are multiplied by `factor`.
/// Real latents and tokens have such outliers, and an edit such as a clamp affects only those.
at::Tensor fixed_features(at::IntArrayRef sizes, std::size_t channel_dim, double factor,
                          std::uint64_t stream) {
  const at::Tensor values = fixed_input(sizes, channel_dim, 3, stream);
  return at::where(fixed_noise(sizes, 100 + stream) > 0.98, values * factor, values);
}

/// Gives each value its random sign, and sums them in `kProjections` groups (a count sketch).
at::Tensor sketch_of(const at::Tensor& values, const at::Tensor& signs) {
  const std::int64_t count = values.numel();
  const at::Tensor padded =
      at::constant_pad_nd((values * signs).flatten(), {0, kProjections - count % kProjections});
  return padded.view({-1, kProjections}).sum(0) / std::sqrt(static_cast<double>(count));
}

std::array<std::vector<double>, 3> sketch_hooks(Adapter& adapter, const ModelDescription& about,
                                                const LqSize& size, c10::Device device) {
  const auto [frames, height, width] = size;
  const TokenGrid grid{(frames + 3) / 4, height / 4, width / 4};
  const std::vector<std::int64_t> latent = {1, about.vae.z_dim, grid.frames, height / 2, width / 2};
  const at::Tensor lq = fixed_input({1, 3, frames, height, width}, 1, 1, 1).to(device),
                   z_l = fixed_features(latent, 1, 8, 2).to(device),
                   z_h = fixed_features(latent, 1, 8, 3).to(device),
                   tokens = fixed_features({1, grid.count(), about.dit.dim}, 2, 32, 4).to(device),
                   latent_signs = fixed_noise(latent, 0).sign().to(device),
                   token_signs = fixed_noise(tokens.sizes(), 1).sign().to(device);
  // A hook may change its arguments in place, so it gets copies.
  const auto added_by = [&](const HookPlace& place, const at::Tensor& input, const auto& hook) {
    return run_hook(place, input, [&] { return hook(input.clone()); }) - input;
  };
  std::array<at::Tensor, 3> sketches;
  const auto project = [&](const at::Tensor& x) { return adapter.after_projector(x, lq.clone()); };
  sketches[0] = sketch_of(added_by({about.adapter, kHookNames[0]}, z_l, project), latent_signs);
  sketches[1] = at::zeros_like(sketches[0]);
  for (std::int64_t block = 0; block < about.dit.layers; ++block) {
    // Each block gets other tokens and signs, so that it matters in which block a layer runs.
    const auto mix = [&](const at::Tensor& x) { return adapter.after_block(x, block, grid); };
    const at::Tensor added =
        added_by({about.adapter, kHookNames[1], block}, tokens.roll(block), mix);
    sketches[1] += sketch_of(added, token_signs.roll(-block));
  }
  const auto step = [&](const at::Tensor& x) { return adapter.after_step(x, z_l.clone()); };
  sketches[2] = sketch_of(added_by({about.adapter, kHookNames[2]}, z_h, step), latent_signs);

  std::array<std::vector<double>, 3> hooks;
  for (std::size_t i = 0; i < hooks.size(); ++i) {
    const at::Tensor values = sketches.at(i).cpu();
    std::copy_n(values.const_data_ptr<float>(), kProjections, std::back_inserter(hooks.at(i)));
  }
  return hooks;
}

std::string hash_of_settings(const ModelDescription& about) {
  const config::YamlOrigin origin{std::make_shared<const std::string>("adapter"), 1};
  return short_hash(config::canonical_yaml(*config::parse_yaml(about.adapter, origin)));
}

std::string difference_beyond(const AdapterSummary& a, const AdapterSummary& b, double tolerances) {
  for (std::size_t i = 0; i < kHookNames.size(); ++i) {
    double of_a = 0, of_b = 0, distance = 0;
    for (std::size_t n = 0; n < kProjections; ++n) {
      const double x = a.hooks.at(i).at(n), y = b.hooks.at(i).at(n);
      of_a = std::hypot(of_a, x);
      of_b = std::hypot(of_b, y);
      distance = std::hypot(distance, x - y);
    }
    if (!std::isfinite(distance)) return fmt::format("{} is not finite", kHookNames.at(i));
    const double larger = std::max(of_a, of_b);
    if (distance <= tolerances * (kEditLimit * larger + kRoundingFloor)) continue;
    return fmt::format("{} differs by {:.0f}%", kHookNames.at(i), 100 * distance / larger);
  }
  return {};
}

std::string first_line_of(const std::exception& error) {
  const std::string text = error.what();
  return text.substr(0, text.find('\n'));
}

}  // namespace

std::string AdapterSummary::text() const {
  std::string text = fmt::format("{}:{}", settings, fmt::join(size, ":"));
  for (const auto& values : hooks) text += fmt::format(":{:.4g}", fmt::join(values, ":"));
  return text;
}

std::optional<AdapterSummary> AdapterSummary::parse(const std::string& text) {
  std::string words = text;
  std::ranges::replace(words, ':', ' ');
  std::istringstream fields(words);
  fields.imbue(std::locale::classic());
  AdapterSummary summary;
  fields >> summary.settings;
  for (std::int64_t& side : summary.size) {
    if (!(fields >> side) || side < 1 || side > 4096) return std::nullopt;
  }
  for (std::vector<double>& values : summary.hooks) {
    values.resize(kProjections);
    for (double& value : values) fields >> value;
  }
  return fields && fields.eof() ? std::optional(summary) : std::nullopt;
}

std::string AdapterSummary::difference_from(const AdapterSummary& other) const {
  return difference_beyond(*this, other, 1);
}

checkpoint::SafetensorsMetadata adapter_metadata(const std::string& summary) {
  checkpoint::SafetensorsMetadata metadata = {{"format", "pt"}};
  if (!summary.empty()) metadata[kSummaryKey] = summary;
  return metadata;
}

std::optional<AdapterSummary> stored_summary(const ModelFolder& model, const std::string& file) {
  if (!has_file(model, file)) return std::nullopt;
  return AdapterSummary::parse(read_metadata(model, file)[kSummaryKey]);
}

AdapterProbe::AdapterProbe(ModelDescription about, c10::Device device, std::uint64_t seed)
    : about_(std::move(about)), device_(device), seed_(seed) {
  const c10::InferenceMode ordinary_tensors(false);
  const c10::DeviceGuard on_device(device_);
  const BorrowedGenerators generators(device_, seed_);
  try {
    // `make_adapter` adds the defaults of new settings to its argument. With the meta device it
    // moves nothing, which matters if the factory returns layers that are in use elsewhere.
    ModelDescription completed = about_;
    adapter_ = make_adapter(adapter_document({}), completed, at::kMeta);
  } catch (const std::exception& error) {
    problem_ = first_line_of(error);
  }
}

void AdapterProbe::use(const std::function<void(Adapter&)>& work) {
  if (!adapter_) throw Error(problem_);
  const c10::InferenceMode ordinary_tensors(false);
  const at::NoGradGuard no_grad;
  const c10::impl::ExcludeDispatchKeyGuard no_autocast(c10::autocast_dispatch_keyset);
  const FullFloat32 no_tf32(true);
  const UncountedWork not_training;
  const c10::DeviceGuard on_device(device_);
  const BorrowedGenerators generators(device_, seed_);
  work(*adapter_);
}

AdapterSummary AdapterProbe::run(const checkpoint::StateDict* state, const LqSize& size) {
  AdapterSummary summary{size, hash_of_settings(about_)};
  use([&](Adapter& adapter) {
    // A change of mode lets the adapter drop what it has derived from its earlier tensors.
    adapter.train();
    adapter.eval();
    if (state != nullptr) load_adapter_state(adapter, *state, "its saved tensors");
    std::exception_ptr failure;
    try {
      adapter.to(device_);
      summary.hooks = sketch_hooks(adapter, about_, size, device_);
    } catch (const std::exception&) {
      failure = std::current_exception();
    }
    adapter.to(at::Device(at::kCPU));
    if (failure) std::rethrow_exception(failure);
  });
  return summary;
}

std::string AdapterProbe::find_edit(const checkpoint::StateDict& state,
                                    const AdapterSummary& stored) {
  const auto skip = [this](const std::string& why) {
    log::warn("the adapter '{}' is not checked for edits of its code: {}", adapter_name(about_),
              why);
    return std::string();
  };
  if (stored.settings != hash_of_settings(about_)) {
    return skip("its settings have changed since it was saved");
  }
  try {
    return run(&state, stored.size).difference_from(stored);
  } catch (const std::exception& error) {
    // A failure proves no edit: the hook may need another device, or more memory.
    return skip(first_line_of(error));
  }
}

bool AdapterProbe::shares_tensors_with(const AdapterProbe& other) const {
  if (!adapter_ || !other.adapter_) return false;
  std::set<const void*> own;
  for (const auto& [name, tensor] : adapter_state(*adapter_)) own.insert(tensor.const_data_ptr());
  own.erase(nullptr);
  return std::ranges::any_of(adapter_state(*other.adapter_), [&own](const auto& item) {
    return own.contains(item.second.const_data_ptr());
  });
}

AdapterSummariser::AdapterSummariser(const ModelDescription& about, c10::Device device)
    : first_(about, device), second_(about, device, /*seed=*/2) {}

std::string AdapterSummariser::summarise(const checkpoint::StateDict& state,
                                         const LqSize& size) try {
  if (shares_tensors()) throw Error("its instances share tensors");
  // The instances are used again and again, whereas a model is opened with a new one. This gives
  // them different histories, so that they disagree if their earlier runs matter.
  if (!std::exchange(has_run_, true)) second_.run(nullptr, size);
  const AdapterSummary summary = first_.run(&state, size);
  // A part of the tolerance must remain for another device.
  const std::string difference = difference_beyond(summary, second_.run(&state, size), 0.25);
  if (difference.empty()) return summary.text();
  throw Error(fmt::format("in two instances with other seeds, {}", difference));
} catch (const std::exception& error) {
  problem_ = first_line_of(error);
  return {};
}

void warn_of_missing_summary(const ModelDescription& about, const std::string& problem) {
  log::warn(
      "the model will not notice edits of the adapter '{}', so keep a copy of that code. The "
      "adapter gives no repeatable result on a test input: {}",
      adapter_name(about), problem);
}

void set_interpreter_generators(std::function<std::function<void()>()> borrow) {
  interpreter_generators() = std::move(borrow);
}

}  // namespace oasis::model
