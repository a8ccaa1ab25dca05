#pragma once

#include <ATen/core/Tensor.h>

#include "oasis/media/video_info.h"

namespace oasis::infer {

/// Tone-maps a PQ or HLG frame to BT.709 SDR: `[3, h, w]` -> `[3, h, w]` in [0, 1].
///
/// The tone curve is that of HLG (Recommendation ITU-R BT.2100), which is compatible with SDR
/// displays: reference white maps to 75%, and highlights keep their detail above it. PQ is
/// interpreted as the output of a 1000 cd/m2 HLG display; brighter masters are first compressed to
/// that peak with the curve of Report ITU-R BT.2390. Colours outside the BT.709 gamut are clipped
/// by setting negative components to 0.
at::Tensor to_sdr(const at::Tensor& signal, const media::ColorInfo& color);

/// The colour description of `to_sdr`'s output: limited-range BT.709 without HDR metadata.
media::ColorInfo sdr_color();

}  // namespace oasis::infer
