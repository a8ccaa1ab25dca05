// The operator oasis::degrade, which applies a degradation pipeline to a clip.
#include <ATen/ATen.h>
#include <torch/library.h>

#include <filesystem>
#include <string>

#include "arguments.h"
#include "call_scope.h"
#include "callbacks.h"
#include "config/degradation_file.h"
#include "degrade/read_options.h"
#include "oasis/core/error.h"
#include "oasis/degrade/pipeline.h"

namespace oasis::python {
namespace {

degrade::Pipeline find_pipeline(const std::string& name) {
  if (std::filesystem::is_regular_file(name)) return degrade::Pipeline::from_file(name);
  std::string found;
  try {
    found = config::find_degradation(name);
  } catch (const Error&) {
    found.clear();  // Python reports a wrong argument as ValueError.
  }
  TORCH_CHECK_VALUE(!found.empty() && found != "bicubic",
                    "pipeline must be stage1, stage2, realbasicvsr, light or a YAML file, but is '",
                    name, "'");
  return degrade::Pipeline(degrade::named_options(found));
}

at::Tensor degrade_clip(const at::Tensor& hq, const std::string& name, std::int64_t seed) {
  check_clip("hq", hq);
  const CallScope scope;
  const auto pipeline = read_argument("pipeline", [&] { return find_pipeline(name); });
  const std::int64_t scale = pipeline.options().scale;
  TORCH_CHECK_VALUE(hq.size(2) % scale == 0 && hq.size(3) % scale == 0,
                    "hq must have a height and width that are multiples of ", scale, ", but has ",
                    hq.sizes());
  const at::Tensor clip = unit_range_on_cpu(hq).transpose(0, 1) * 2.0 - 1.0;
  TORCH_CHECK_VALUE(!has_nan(clip), "hq contains NaN");
  const degrade::SampleKey key{static_cast<std::uint64_t>(seed)};
  const at::Tensor lq = with_python_errors([&] { return pipeline.apply(clip, key).lq; });
  return converted_like(((lq.transpose(0, 1) + 1.0) * 127.5).round() / 255.0, hq);
}

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("degrade(Tensor hq, str pipeline, int seed) -> Tensor", &degrade_clip);
}

}  // namespace oasis::python
