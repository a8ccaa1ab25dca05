#include "jobs/doctor.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <unistd.h>

extern "C" {
#include <libavcodec/avcodec.h>
#include <libavformat/avformat.h>
#include <libavutil/avutil.h>
#include <libswscale/swscale.h>
}
#if __has_include(<opencv4/opencv2/core/version.hpp>)
#include <opencv4/opencv2/core/version.hpp>
#endif

#include <array>
#include <exception>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "catalogue/install.h"
#include "core/cuda_runtime.h"
#include "core/files/staged_folder.h"
#include "core/gpu_driver.h"
#include "core/gpu_inventory.h"
#include "core/gpu_memory.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/terminal.h"
#include "core/threads.h"
#include "frame_ops/custom_kernels.h"
#include "infer/clip_upscaler.h"
#include "infer/run/models.h"
#include "jobs/plan/default_precision.h"
#include "jobs/source_commit.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "oasis/media/video_writer.h"

namespace oasis::jobs {
namespace {

/// Prints "name: what `check` says" or why it failed; returns whether it worked.
bool report(const std::string& name, const std::function<std::string()>& check) {
  std::string result;
  bool good = true;
  try {
    result = check();
  } catch (const std::exception& error) {
    const std::string what = error.what();
    result = "FAILED: " + what.substr(0, what.find('\n'));
    good = false;
  }
  terminal::print(terminal::Stream::out, fmt::format("{:<16} {}\n", name, result));
  return good;
}

std::string try_encoder(const std::filesystem::path& folder, const std::string& codec) {
  media::VideoInfo info;
  info.width = info.height = 64;
  media::WriterOptions options;
  options.codec = codec;
  const auto writer =
      media::VideoWriter::create(folder / (codec + ".mkv"), options, info, info.width, info.height);
  media::Frame frame;
  frame.resize(info.width, info.height);
  std::fill(frame.rgb.begin(), frame.rgb.end(), 0.5F);
  frame.duration = 1;
  writer->write(frame);
  writer->finish();
  return "works";
}

/// Upscales a clip of noisy waves with each model, and returns all output values on the CPU. The
/// frames only permute the colour channels, since CPU and GPU estimate motion differently.
at::Tensor upscale_texture(const infer::Models& models) {
  std::vector<at::Tensor> results;
  for (const auto& model : models) {
    const std::int64_t frames = model->rules().frame_step + 1;
    const auto index = at::arange(3072, at::kDouble).repeat(frames).view({3, frames, 32, 32});
    const auto clip = 0.5 + 0.25 * (0.405 * index).sin() + 0.1 * index.square().sin();
    infer::ClipUpscaler clips(*model, {});
    results.push_back(clips.upscale(clip.to(model->device(), at::kFloat), frames).cpu().flatten());
  }
  return at::cat(results);
}

std::string compare_with_cpu(const std::string& name, const infer::Models& models,
                             at::ScalarType dtype) {
  // The CPU holds the weights in fp32, and needs room for repacked copies and activations.
  const auto weights = static_cast<double>(claim_gpu_memory(models[0]->device()).allocated);
  const double needed = 1.5 * weights * (dtype == at::kFloat ? 1 : 2) + 1e9;
  if (needed > static_cast<double>(available_memory())) {
    return fmt::format("skipped: it needs {:.1f} GB of RAM", needed / 1e9);
  }
  const auto error =
      upscale_texture(models) - upscale_texture(infer::open_models(infer::find_models(name), {}));
  const double rms = 255 * error.square().mean().sqrt().item<double>();
  const double limit = dtype == at::kBFloat16 ? 3 : 1;
  if (!(rms <= limit)) {  // also for NaN
    log::warn("the GPU's result differs from the CPU's; check again with OASIS_CUSTOM_KERNELS=off");
  }
  return fmt::format("RMS difference {:.3f} in 8-bit levels; up to {} is expected", rms, limit);
}

std::string try_model(const std::string& name, const std::string& device_name,
                      const std::string& precision_name) {
  const auto device = parse_device(device_name);
  const auto precision = precision_name.empty() ? default_precision(name, std::nullopt, device)
                                                : precision_from(precision_name, device);
  set_tf32_for(precision_name);
  const c10::InferenceMode no_gradients;
  std::string text;
  const infer::Models models = infer::open_models(infer::find_models(name), {device, precision});
  for (const auto& model : models) {
    infer::ClipUpscaler clips(*model, {});
    const std::int64_t frames = model->rules().frame_step + 1;
    const auto result = clips.upscale(at::zeros({3, frames, 32, 32}, device), frames);
    if (!result.isfinite().all().item<bool>()) throw Error("the result is not finite");
    text += fmt::format("{}, {} frames of 32x32 to {}x{}; ", model->description(), frames,
                        result.size(3), result.size(2));
  }
  const auto compare = [&] { return compare_with_cpu(name, models, precision); };
  if (device.is_cuda()) report("GPU against CPU", compare);
  return text + "in " + oasis::precision_name(precision);
}

std::string describe_ffmpeg() {
  const auto text = [](unsigned version) {
    return fmt::format("{}.{}.{}", version >> 16, (version >> 8) & 255, version & 255);
  };
  return fmt::format("{} (libavformat {}, libavcodec {}, libavutil {}, libswscale {})",
                     av_version_info(), text(avformat_version()), text(avcodec_version()),
                     text(avutil_version()), text(swscale_version()));
}

std::string describe_driver() {
  const std::string note = missing_gpu_note();
  if (!note.empty()) return fmt::format("{} The CPU is used until then.", note);
  const std::string driver = nvidia_driver_version();
  return driver.empty() ? "not found" : driver;
}

/// Prints the driver, the GPUs, and the self-check of the kernels on the chosen one; returns
/// whether that device can be used. It can with kernels that fail, since they are replaced.
bool report_devices(const std::string& name) {
  report("NVIDIA driver", describe_driver);
  report("CUDA devices", [] {
    return built_with_cuda() ? fmt::format("{} found", gpu_count()) : "built without CUDA";
  });
  for (int index = 0; index < gpu_count(); ++index) {
    const c10::Device gpu(c10::kCUDA, static_cast<c10::DeviceIndex>(index));
    report(fmt::format("  {}", gpu.str()), [&] { return describe_gpu(gpu); });
  }
  c10::Device device = c10::kCPU;
  const bool found = report("device", [&] {
    device = parse_device(name);
    return device.str() + " works";
  });
  if (!device.is_cuda()) return found;
  return report("CUDA kernels", [&] { return frame_ops::recheck_kernels(device); });
}

/// Prints the model folder and the state of each of its files; returns whether all are as listed.
bool report_model(const std::string& name) {
  std::optional<model::ModelFolder> model;
  bool good = report("model", [&] {
    model = catalogue::find_model(name);
    const auto& about = model->card;
    if (model->path.empty()) return about.name;
    return fmt::format("{}, {}, {}, in {}", about.name, about.trained ? "trained" : "not trained",
                       about.licence.empty() ? "licence unknown" : about.licence,
                       model->path.string());
  });
  if (!good || model->path.empty()) return good;
  std::vector<model::FileStatus> files;
  good = report("files", [&] {
    files = verify_files(*model);
    return fmt::format("{}, each checked against its hash", files.size());
  });
  constexpr std::array states = {"good", "CHANGED: not the file that model.yaml describes",
                                 "MISSING", "not listed in model.yaml"};
  for (const auto& file : files) {
    const auto hash = model->card.files.find(file.name);
    fmt::print("  {:<28} {}  {}\n", file.name, states.at(static_cast<std::size_t>(file.state)),
               hash == model->card.files.end() ? "" : hash->second);
    // The encoder may be left out: only training needs it.
    const bool optional = file.name == "vae_encoder.safetensors";
    if (file.state == model::FileState::changed) good = false;
    if (file.state == model::FileState::missing && !optional) good = false;
  }
  return good;
}

}  // namespace

bool check_installation(const std::string& model, const std::string& device,
                        const std::string& precision) {
  const terminal::HomeAsTilde for_bug_reports;
  report("oasis", [] { return version(); });
  report("commit", [] { return std::string(source_commit()); });
  report("LibTorch", [] { return torch_version(); });
  if (built_with_cuda()) report("cuDNN", cudnn_version);
  report("FFmpeg", describe_ffmpeg);
#ifdef CV_VERSION
  report("OpenCV", [] { return std::string(CV_VERSION); });
#endif
  report("memory", [] {
    return fmt::format("{:.1f} GiB available",
                       static_cast<double>(available_memory()) / (1LL << 30));
  });
  report("CPU cores", [] { return fmt::format("{}", cpu_count()); });
  bool good = report_devices(device);
  {
    const StagedFolder folder(std::filesystem::temp_directory_path() /
                              fmt::format("oasis-doctor-{}", ::getpid()));
    for (const char* codec : {"h264", "hevc", "hevc10", "vp9", "ffv1"}) {
      const bool works = report(fmt::format("encoder {}", codec),
                                [&] { return try_encoder(folder.path(), codec); });
      good = good && (works || std::string(codec) != "h264");
    }
  }
  const std::string name = model.empty() ? "oasis-small-v3" : model;
  for (const std::string& part : infer::names_in(name)) good = report_model(part) && good;
  return report("inference", [&] { return try_model(name, device, precision); }) && good;
}

}  // namespace oasis::jobs
