// The pipeline of oasis-infer on a clip in memory.
#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>
#include <c10/core/DeviceGuard.h>
#include <c10/core/InferenceMode.h>
#include <torch/custom_class.h>
#include <torch/library.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "arguments.h"
#include "call_scope.h"
#include "core/full_float32.h"
#include "core/precision.h"
#include "gpu_limit_guard.h"
#include "infer/run/upscale_run.h"
#include "jobs/model_choice/model_choice.h"
#include "jobs/plan/default_precision.h"
#include "oasis/core/log.h"
#include "wording.h"

namespace oasis::python {
namespace {

infer::UpscaleRequest request_of(std::optional<std::int64_t> chunk,
                                 const std::vector<std::int64_t>& tile) {
  infer::UpscaleRequest request;
  request.scene.ahead = true;
  if (chunk) {
    TORCH_CHECK_VALUE(*chunk % 4 == 1, "chunk must be of the form 4n+1, such as 33, not ", *chunk);
    request.scene.chunk = *chunk;
    request.scene.overlap = std::min(request.scene.overlap, *chunk / 2);
    request.keep_chunk = true;
  }
  if (!tile.empty()) {
    TORCH_CHECK_VALUE(tile.size() == 2 && std::ranges::min(tile) > 0,
                      "tile must be a positive (height, width), not ", at::IntArrayRef(tile));
    request.tile = {.width = tile[1], .height = tile[0]};
  }
  return request;
}

/// Copies one contiguous float32 frame `[3, h, w]`.
void copy_to_frame(const at::Tensor& rgb, media::Frame& frame) {
  frame.resize(static_cast<int>(rgb.size(2)), static_cast<int>(rgb.size(1)));
  std::copy_n(rgb.const_data_ptr<float>(), frame.rgb.size(), frame.rgb.begin());
}

/// Returns the name of the model that oasis-infer would choose for this clip without `--model`.
std::string default_model_for(const at::Tensor& lq) {
  check_clip("lq", lq);
  const CallScope scope;
  const c10::InferenceMode ordinary_tensors(false);
  const at::NoGradGuard no_grad;
  const c10::DeviceGuard on_device(lq.device());
  const GpuLimitGuard limit;
  jobs::ModelTask task;
  task.loading = {lq.device(), precision_from("", lq.device())};
  task.source = {.width = lq.size(3), .height = lq.size(2)};
  task.frames = lq.size(0);
  task.sample = [&lq] {
    media::Frame frame;
    copy_to_frame(unit_range_on_cpu(lq[lq.size(0) / 2]), frame);
    return frame;
  };
  const jobs::ModelChoice choice = jobs::select_model(jobs::FileOptions(), task);
  log::info("model: {} ({})", choice.name, choice.reason);
  return choice.name;
}

class LoadedUpscaler : public torch::CustomClassHolder {
 public:
  LoadedUpscaler(const std::string& name, c10::Device device, std::optional<at::ScalarType> dtype,
                 bool allow_edited_adapter) {
    check_device("device", device);
    TORCH_CHECK_TYPE(!dtype || dtype == at::kFloat || dtype == at::kBFloat16 || dtype == at::kHalf,
                     "dtype must be float32, bfloat16 or float16");
    const CallScope scope;
    const c10::InferenceMode ordinary_tensors(false);
    read_argument("model", [&] {
      options_ = {device, dtype ? *dtype : jobs::default_precision(name, {}, device)};
      options_.allow_edited_adapter = allow_edited_adapter;
      models_ = infer::open_models(infer::find_models(name), options_);
    });
  }

  at::Tensor upscale(const at::Tensor& lq, std::optional<std::int64_t> chunk,
                     const std::vector<std::int64_t>& tile) {
    check_clip("lq", lq);
    TORCH_CHECK_VALUE(lq.device() == options_.device, "lq must be on the model's device, ",
                      options_.device, ", but is on ", lq.device());
    const std::lock_guard lock(mutex_);
    const CallScope scope;
    const c10::InferenceMode ordinary_tensors(false);
    const at::NoGradGuard no_grad;
    const c10::DeviceGuard on_device(options_.device);
    const GpuLimitGuard limit;
    const FullFloat32 precision(lq.is_cuda() && options_.precision == at::kFloat);
    const at::Tensor frames = unit_range_on_cpu(lq);
    TORCH_CHECK_VALUE(!has_nan(frames), "lq contains NaN");
    return converted_like(with_python_terms([&] { return run(frames, request_of(chunk, tile)); }),
                          lq);
  }

 private:
  at::Tensor run(const at::Tensor& frames, infer::UpscaleRequest request) const {
    const std::int64_t count = frames.size(0), height = frames.size(2), width = frames.size(3);
    const std::int64_t scale = infer::UpscaleRun(models_, request).scenes().scale();
    request.frames.output = {.width = scale * width, .height = scale * height};
    const at::Tensor result = at::empty({count, 3, scale * height, scale * width}, at::kFloat);

    std::int64_t read = 0;
    const auto next = [&](media::Frame& frame) {
      if (read == count) return false;
      copy_to_frame(frames[read], frame);
      frame.pts = read++;
      return true;
    };
    float* end = result.mutable_data_ptr<float>();
    const auto write = [&](const media::Frame& frame) {
      end = std::ranges::copy(frame.rgb, end).out;
    };
    infer::UpscaleRun(models_, request, {.frame = {width, height}, .frames = count})
        .run(media::rgb_source(next), media::rgb_sink(write));
    return result;
  }

  model::LoadOptions options_;
  infer::Models models_;
  std::mutex mutex_;  ///< lets only one call at a time use the models
};

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("default_model(Tensor lq) -> str", &default_model_for);
  library.class_<LoadedUpscaler>("Upscaler")
      .def(torch::init<std::string, c10::Device, std::optional<at::ScalarType>, bool>())
      .def("upscale", &LoadedUpscaler::upscale);
}

}  // namespace oasis::python
