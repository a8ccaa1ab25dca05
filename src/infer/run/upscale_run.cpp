#include "infer/run/upscale_run.h"

#include <algorithm>
#include <utility>

#include "infer/native_upscaler.h"
#include "infer/planned_scenes.h"
#include "oasis/core/log.h"

namespace oasis::infer {

UpscaleRun::UpscaleRun(const Models& models, const UpscaleRequest& request, PlanRequest source)
    : scene_(request.scene), frames_(request.frames), source_(std::move(source)) {
  for (const auto& each : models) models_.push_back(each.get());
  for (const model::ClipModel* each : models_) {
    const model::ClipRules own = each->rules();
    if (request.keep_chunk || own.most_frames == 0) continue;
    if (own.most_frames < scene_.chunk) {
      scene_.chunk = own.most_frames;
      scene_.overlap = std::min(scene_.overlap, own.most_frames / 4);
    }
    if (own.chunk_overlap >= 0) scene_.overlap = std::min(own.chunk_overlap, scene_.chunk / 2);
  }
  const model::ClipRules rules = models.back()->rules();
  if (request.tile != Size{}) scene_.tiles.tile = divided_up(request.tile, rules.scale);
  // An interpolating model such as bicubic adds no detail for the strength to scale.
  if (rules.per_pixel_local) frames_.strength = 1;
  frames_.source_colors &=
      scene_.color_fix.empty() && !rules.per_pixel_local && !rules.corrects_colors;

  source_.output = frames_.output;
  source_.hdr = frames_.color.is_hdr();
  source_.keep_chunk = request.keep_chunk;
  if (source_.frame == Size{}) return;
  plan_ = plan_memory(models_, scene_, source_);
  if (!source_.quiet && is_notable(*plan_)) log::info("plan: {}", describe(*plan_));
}

UpscaleReport UpscaleRun::run(const media::NativeSource& source, const media::NativeSink& sink,
                              const FrameProgress& progress, std::int64_t skip) {
  UpscaleSettings settings = frames_;
  settings.skip = skip;
  return upscale_native_frames(scenes(), source, sink, settings, progress);
}

SceneModel& UpscaleRun::scenes() {
  if (!scenes_) scenes_ = make_planned_scenes(models_, scene_, source_, plan_);
  return *scenes_;
}

std::int64_t frame_limit(const media::VideoInfo& source, const media::FrameRange& range,
                         bool filtered) {
  if (source.image_folder && !filtered) return source.frame_count;
  return range.end_frame == media::FrameRange().end_frame ? 0 : range.end_frame - range.first_frame;
}

}  // namespace oasis::infer
