#include "train/preparation/start_check.h"

#include <ATen/ATen.h>
#include <ATen/CPUGeneratorImpl.h>
#include <c10/util/ScopeExit.h>

#include "catalogue/saved_runs.h"
#include "core/files/clean_up.h"
#include "core/interrupt.h"
#include "core/precision.h"
#include "model/oasis/network.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/precision.h"
#include "train/preparation/start_folder.h"
#include "train/sharpness.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

constexpr std::size_t kFewestCrops = 6, kWantedCrops = 12, kMostDraws = 96;
constexpr double kCheckSigma = 0.8, kLowestPsnr = 20;

double psnr_of_error(double mse) { return 10 * std::log10(4 / mse); }

/// Whether the crop `hq` is suitable for testing a model's weights: neither flat nor noise-like. On
/// flat or noise-like crops, even an intact model would fail the test.
bool is_textured(const at::Tensor& hq) {
  const at::Tensor variance_in_blocks = hq.square().mean() - at::avg_pool2d(hq, 4).square().mean();
  return detail_weights(hq).mean().item<double>() >= 0.1 &&
         psnr_of_error(variance_in_blocks.item<double>()) >= kLowestPsnr;
}

/// Draws training crops, and returns those that pass `is_textured`. If none does, returns the first
/// crop anyway, since it can still reveal NaN or infinite output.
std::vector<at::Tensor> textured_crops(TrainConfig config, const Extensions& extensions) {
  std::string index_folder = std::filesystem::temp_directory_path() / "oasis-index-XXXXXX";
  if (mkdtemp(index_folder.data()) == nullptr) throw Error("cannot create " + index_folder);
  const auto cleanup = c10::make_scope_exit([&] { clean_up(index_folder); });
  config.output = index_folder;
  config.degradation = "bicubic";
  config.sharpen.reset();
  const auto source = source_of(config, extensions);
  std::vector<at::Tensor> crops;
  for (std::size_t n = 0; n < kMostDraws && crops.size() < kWantedCrops; ++n) {
    throw_if_interrupted();
    if (const at::Tensor hq = source->sample(n).hq; is_textured(hq)) crops.push_back(hq);
  }
  return crops.empty() ? std::vector{source->sample(0).hq} : crops;
}

/// Fits `target = a * input + b` to each channel by least squares, and returns the mean squared
/// error of that fit. Both tensors are `[C, N]`.
double linear_prediction_loss(const at::Tensor& input, const at::Tensor& target) {
  const at::Tensor x = input - input.mean(1, true), y = target - target.mean(1, true);
  return at::mse_loss(x * (x * y).sum(1, true) / x.square().sum(1, true), y).item<double>();
}

/// Returns two errors on `crops`: the MSE of encoding and decoding them with the VAE, and the DiT's
/// flow-matching loss divided by the loss of a linear prediction.
std::pair<double, double> pretraining_losses(const model::Network& network,
                                             const std::vector<at::Tensor>& crops,
                                             std::uint64_t seed) {
  const at::Generator random = at::detail::createCPUGenerator(seed);
  std::vector<at::Tensor> inputs, targets;
  double pixel_loss = 0, flow_loss = 0;
  for (const at::Tensor& crop : crops) {
    throw_if_interrupted();
    const at::Tensor hq = crop.unsqueeze(0).to(network.prompt.options());
    const at::Tensor latent = network.encoder->encode_streamed(hq).to(at::kFloat);
    if (network.decoder) {
      const at::Tensor decoded = network.decoder->decode_streamed(latent, {}).to(at::kFloat);
      pixel_loss += at::mse_loss(decoded, hq).item<double>();
    }
    const at::Tensor noise = at::randn(latent.sizes(), random).to(latent.device());
    const at::Tensor noisy = latent.lerp(noise, kCheckSigma), target = noise - latent;
    const at::Tensor velocity = network.dit->forward(noisy, 1000 * kCheckSigma, network.prompt);
    flow_loss += at::mse_loss(velocity.to(at::kFloat), target).item<double>();
    inputs.push_back(noisy[0].flatten(1).cpu());
    targets.push_back(target[0].flatten(1).cpu());
  }
  const auto count = static_cast<double>(crops.size());
  return {pixel_loss / count,
          flow_loss / count / linear_prediction_loss(at::cat(inputs, 1), at::cat(targets, 1))};
}

}  // namespace

nlohmann::json check_start(const TrainConfig& config, const Extensions& extensions,
                           c10::Device device) {
  if (!config.kind->has_projector() || !has_wan_encoder(config.start)) {
    throw Error(ExitCode::usage,
                "--check-start needs a run of OASIS whose start model has a VAE encoder");
  }
  const at::NoGradGuard no_grad;
  const std::vector<at::Tensor> crops = textured_crops(config, extensions);
  const std::string precision = training_precision(config, StoredRun(config.output), device);
  set_tf32_for(precision);
  log::info("checking {} on {} in {}", config.start.string(), device.str(), precision);
  const model::LoadOptions options{device, precision_from(precision, device)};
  const model::ModelFolder folder = catalogue::folder_at(config.start);
  const bool has_vae = describe_start(config).decoder->is_vae();
  auto network = model::Network::load(folder, options, model::WeightsChoice::raw, has_vae);
  network.dit->set_token_hook({});  // Check the base model alone, without any adapter.
  network.encoder = model::load_encoder(folder, network.about, options);
  const auto [error, ratio] = pretraining_losses(network, crops, config.seed);

  const bool finite = std::isfinite(error + ratio);
  nlohmann::json report = {{"finite", finite}, {"vae_psnr", nullptr}, {"flow_ratio", nullptr}};
  report["notes"] = report["warnings"] = nlohmann::json::array();
  const auto tell = [&report](std::string text, bool is_suspect = false) {
    if (is_suspect)
      text += ": check the weights, and compare with --device cpu --set precision=fp32";
    log::write(is_suspect ? log::Level::warn : log::Level::info, text);
    report[is_suspect ? "warnings" : "notes"].push_back(text);
  };
  if (!finite) {
    tell("the start model's output is not finite", true);
  } else if (crops.size() < kFewestCrops) {
    tell("neither figure has a meaning: nearly all crops are flat or resemble noise");
  } else {
    const double psnr = psnr_of_error(error);
    if (has_vae) {
      report["vae_psnr"] = psnr;
      tell(fmt::format(
               "the VAE's round trip of {} crops has a PSNR of {:.1f} dB (expected: at least {})",
               crops.size(), psnr, kLowestPsnr),
           psnr < kLowestPsnr);
    } else {
      tell("a round trip has no meaning: the model's decoder is not that of its VAE");
    }
    if (network.about.trained) {
      tell("the flow-matching loss has no meaning: the DiT was already trained to upscale");
    } else {
      report["flow_ratio"] = ratio;
      tell(fmt::format("the DiT's flow-matching loss is {:.2f} times that of a linear prediction "
                       "(expected: at most 1)",
                       ratio),
           ratio > 1);
    }
  }
  return report;
}

}  // namespace oasis::train
