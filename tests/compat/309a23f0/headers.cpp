// Uses everything that release 309a23f0 added to the public headers. This file must keep compiling
// and linking. Designated initialisers list the fields in their released order.
#include <oasis/cli/eval.h>
#include <oasis/data/video_source.h>
#include <oasis/infer/upscaler.h>
#include <oasis/jobs/upscale.h>
#include <oasis/model/clip_model.h>
#include <oasis/model/wan_vae.h>
#include <oasis/nn/attention_pattern.h>
#include <oasis/nn/head_map.h>

#include <type_traits>

namespace release_309a23f0 {

using namespace oasis;
using std::int64_t;

/// Asserts at compile time that the argument has exactly the type `Type`.
template <typename Type, typename Value>
void has_type(const Value&) {
  static_assert(std::is_same_v<Type, Value>);
}

void use_command_line(int argc, char** argv) { has_type<int>(cli::eval_main(argc, argv)); }

void use_upscale(const std::filesystem::path& path) {
  const UpscaleOptions options{.model = "oasis-student",
                               .device = "cpu",
                               .precision = "fp32",
                               .scale = 2.0,
                               .codec = "ffv1",
                               .overwrite = true,
                               .resume = true};
  has_type<std::optional<double>>(options.scale);
  has_type<infer::UpscaleReport>(upscale(path, path));
  has_type<infer::UpscaleReport>(upscale(path, path, options));
}

void use_new_fields() {
  has_type<int64_t>(data::VideoSource::Options{.still_motion = false, .scale = 2}.scale);
  has_type<bool>(infer::UpscaleSettings{.to_sdr = true, .separate_frames = true}.separate_frames);
  has_type<bool>(model::LoadOptions{.others = {}, .direct_convolution = true}.direct_convolution);
}

/// A program's own model may override these.
class OwnModel : public model::ClipModel {
 public:
  int64_t largest_tensor(int64_t frames, int64_t height, int64_t width) const override {
    return frames * height * width;
  }
  bool has_recovered() const override { return true; }
};

void use_models(const model::ClipModel& clips, model::WanVaeDecoder& decoder) {
  has_type<int64_t>(clips.largest_tensor(5, 16, 16));
  has_type<bool>(clips.has_recovered());
  decoder.use_temporal_winograd();
}

void use_expressions(const nn::HeadMap& map) {
  has_type<std::string>(nn::pattern_name("temporal=dy == 0 and dx == 0"));
  has_type<std::vector<std::string>>(nn::defined_patterns(map));
}

}  // namespace release_309a23f0
