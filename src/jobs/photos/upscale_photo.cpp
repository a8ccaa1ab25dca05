#include "jobs/photos/upscale_photo.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <chrono>
#include <future>
#include <optional>

#include "core/clock.h"
#include "core/interrupt.h"

namespace oasis::jobs {
namespace {

/// Returns a `[3, h, w]` view of the frame's pixels. The frame must outlive the view.
at::Tensor view_of(media::Frame& frame) {
  return at::from_blob(frame.rgb.data(), {3, frame.height, frame.width}, at::kFloat);
}

/// Upscales a photo's alpha channel with the model, like a gray image, in bands of rows.
class AlphaBands {
 public:
  AlphaBands(infer::SceneModel& model, const model::ClipRules& rules, media::Frame& alpha,
             const infer::UpscaleSettings& settings)
      : output_(settings.output), bands_(model, rules, view_of(alpha), settings) {
    constexpr std::int64_t reach = 1;  // radius of the neighbourhood, in source pixels
    const at::Tensor plane = view_of(alpha).narrow(0, 0, 1);
    highest_ = at::max_pool2d(plane, 2 * reach + 1, 1, reach)[0];
    lowest_ = -at::max_pool2d(-plane, 2 * reach + 1, 1, reach)[0];
  }

  /// Returns the next rows of the upscaled alpha, `[n, W]`.
  at::Tensor next() {
    const at::Tensor alpha = bands_.next().mean(0);
    const at::Tensor rows =
        positions(highest_.size(0), output_.height).narrow(0, row_, alpha.size(0));
    const at::Tensor columns = positions(highest_.size(1), output_.width);
    row_ += alpha.size(0);
    const auto around = [&](const at::Tensor& limit) {
      return limit.index_select(0, rows).index_select(1, columns);
    };
    // Clamp to the range of the nearby source alpha, so that fully opaque or transparent areas stay
    // so whatever the model outputs.
    return at::min(at::max(alpha, around(lowest_)), around(highest_));
  }

 private:
  /// Returns, for each output pixel along one axis, the index of the source pixel that contains it.
  static at::Tensor positions(std::int64_t source, std::int64_t result) {
    const double scale = static_cast<double>(source) / static_cast<double>(result);
    return at::arange(result, at::kDouble)
        .add_(0.5)
        .mul_(scale)
        .to(at::kLong)
        .clamp_max_(source - 1);
  }

  infer::Size output_;
  infer::ImageBands bands_;
  at::Tensor lowest_, highest_;  ///< The minimum and maximum alpha around each source pixel.
  std::int64_t row_ = 0;
};

/// Converts `rows` (`[3, n, W]`) and the optional `alpha` (`[n, W]`) to the interleaved integer
/// samples that `PhotoWriter` takes.
at::Tensor samples_of(const at::Tensor& rows, const at::Tensor& alpha,
                      const media::PhotoFormat& format) {
  at::Tensor planes = format.gray ? rows.mean(0, /*keepdim=*/true) : rows;
  if (alpha.defined()) {
    planes = format.alpha ? at::cat({planes, alpha.unsqueeze(0)}) : planes * alpha + (1 - alpha);
  }
  const at::Tensor codes = planes.mul(format.bit_depth > 8 ? 65535 : 255).round_();
  const at::Tensor stored =
      format.bit_depth > 8 ? codes.to(at::kInt).to(at::kShort) : codes.to(at::kByte);
  return stored.permute({1, 2, 0}).contiguous();
}

}  // namespace

double upscale_photo(infer::SceneModel& model, const model::ClipRules& rules, media::Photo& photo,
                     const infer::UpscaleSettings& settings, const media::PhotoFormat& format,
                     media::PhotoWriter& writer,
                     const std::function<void(std::int64_t)>& progress) {
  infer::ImageBands bands(model, rules, view_of(photo.picture), settings);
  std::optional<AlphaBands> alpha;
  if (photo.alpha.width > 0) alpha.emplace(model, rules, photo.alpha, settings);
  std::future<double> writing;
  double seconds = 0;
  std::int64_t done = 0;
  for (at::Tensor rows = bands.next(); rows.defined(); rows = bands.next()) {
    const at::Tensor samples = samples_of(rows, alpha ? alpha->next() : at::Tensor(), format);
    if (writing.valid()) seconds += writing.get();
    writing = std::async(std::launch::async, [&writer, samples] {
      const auto start = std::chrono::steady_clock::now();
      writer.write(samples.const_data_ptr(), static_cast<int>(samples.size(0)));
      return seconds_since(start);
    });
    done += rows.size(1);
    progress(done);
    throw_if_interrupted();
  }
  return seconds + writing.get();
}

}  // namespace oasis::jobs
