#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "oasis/infer/scene_model.h"

namespace oasis::jobs {

using infer::Size;

/// The requested output size. At most one size field may be set; with none, the model's scale
/// applies.
struct SizeRequest {
  std::optional<double> scale = {};  ///< A multiple of the source's size.
  std::optional<Size> size = {};     ///< The exact output size.
  /// A bounding box: the output is the largest size with square pixels that fits in it.
  std::optional<Size> fit = {};
  /// The length of the shorter side. The other side keeps the proportion.
  std::optional<std::int64_t> short_side = {};
  bool prescale = false;  ///< see `network_input`

  bool is_set() const { return scale || size || fit || short_side; }
};

/// Returns the requested size of a video, or nullopt if there is no request. Both sides are even,
/// as 4:2:0 video needs: a scaled side is rounded to the nearest even number. `pixel_aspect` is the
/// source's pixel width divided by its pixel height. Throws `oasis::Error` (usage) for an odd
/// requested side, more than one request, a size below 2, or a scale that is not positive.
std::optional<Size> requested_output(Size source, const SizeRequest& request,
                                     double pixel_aspect = 1);

/// Returns `requested_output` or, without a request, exactly `model_scale` times the source. Also
/// throws for a side above 32768.
Size output_size(Size source, const SizeRequest& request, std::int64_t model_scale,
                 double pixel_aspect = 1);

/// Like `output_size` for a photo, whose sides may be longer.
Size photo_size(Size source, const SizeRequest& request, std::int64_t model_scale);

/// Returns the size of the model's input frames. With `prescale` they are downscaled, never
/// upscaled, so that the model's result has the size of `output`.
Size network_input(Size source, Size output, const SizeRequest& request, std::int64_t model_scale);

/// Parses a size such as "640x360" or "640X360". Throws `oasis::Error` (usage), naming `option`.
Size parse_size(const std::string& option, const std::string& text);

/// Parses a size into `request`: "1920x1080", "1080p" (the shorter side), "2x" or "50%" (of the
/// source). A bare number is interpreted according to `option`: `--scale` or `--short-side`.
void parse_size_request(const std::string& option, const std::string& text, SizeRequest& request);

}  // namespace oasis::jobs
