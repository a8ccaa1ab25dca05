// Uses everything that release 2a1c1b8 added to the public headers. This file must keep compiling
// and linking. Designated initialisers list the fields in their released order.
#include <oasis/eval/results_file.h>
#include <oasis/infer/frame_range.h>
#include <oasis/infer/scene_model.h>
#include <oasis/infer/upscaler.h>
#include <oasis/media/frame_range.h>
#include <oasis/media/video_writer.h>
#include <oasis/model/clip_model.h>
#include <oasis/model/scene_model.h>
#include <oasis/model/tile_plan.h>

#include <type_traits>

namespace release_2a1c1b8 {

using namespace oasis;

/// Asserts at compile time that the argument has exactly the type `Type`.
template <typename Type, typename Value>
void has_type(const Value&) {
  static_assert(std::is_same_v<Type, Value>);
}

static_assert(std::is_same_v<media::FrameRange, infer::FrameRange> &&
              std::is_same_v<media::RangedReader, infer::RangedReader> &&
              std::is_same_v<model::ModelWork, infer::ModelWork> &&
              std::is_same_v<model::Scene, infer::Scene> &&
              std::is_same_v<model::SceneModel, infer::SceneModel> &&
              std::is_same_v<model::SceneSettings, infer::SceneSettings> &&
              std::is_same_v<model::TileSettings, infer::TileSettings> &&
              std::is_same_v<model::Size, infer::Size> &&
              std::is_same_v<model::Span, infer::Span> &&
              std::is_same_v<model::TilePlan, infer::TilePlan>);

void use_media(const media::VideoInfo& info, media::VideoWriter& writer) {
  has_type<media::FrameRange>(media::parse_frame_range("0:8"));
  has_type<media::FrameRange>(media::parse_time_range("0-8"));
  has_type<std::vector<std::uint8_t>>(media::Frame().captions);
  const media::MasteringDisplay display{
      .chromaticities = {1, 2, 3, 4, 5, 6, 7, 8}, .min_luminance = 1, .max_luminance = 2};
  const media::LightLevel level{.brightest_pixel = 1000, .brightest_frame = 400};
  const media::ColorInfo color{.mastering = display, .light_level = level, .scene_data = "HDR10+"};
  has_type<bool>(color.is_hdr() && color.mastering == display && color.light_level == level);
  has_type<std::string>(info.filters);
  for (const auto mode :
       {media::Deinterlace::off, media::Deinterlace::automatic, media::Deinterlace::on}) {
    has_type<media::ReaderOptions>(
        media::ReaderOptions{.hardware = "", .deinterlace = mode, .filter = "hqdn3d"});
  }
  media::WriterOptions options;
  options.first_frame = std::int64_t{8};
  options.mark = "0123456789abcdef";
  options.encoder_options = "preset=slow";
  options.claim = media::VideoWriter::claim("out.mkv", options);
  has_type<std::shared_ptr<OutputClaim>>(options.claim);
  writer.finish_parts();
  has_type<std::filesystem::path>(writer.leave_unfinished());
}

void use_model(model::ClipModel& network) {
  has_type<model::LoadOptions>(
      model::LoadOptions{.options = {{"repeat-frames", "2"}}, .others = {c10::Device(c10::kCPU)}});
  has_type<bool>(network.rules().corrects_colors);
  has_type<std::vector<model::ClipModel*>>(network.copies());
  model::SceneSettings settings;
  settings.reuse = false;
  settings.ahead = true;
  const std::unique_ptr<model::SceneModel> scenes = network.scenes(settings);
  has_type<std::vector<at::Tensor>>(scenes->finish());
  has_type<std::int64_t>(model::padded_size(5, 4, 8));
  has_type<model::TilePlan>(model::plan_tiles({64, 64}, {32, 32}, 8, 4, 8));
  has_type<double>(model::fade_in_weight(0, 8));
  has_type<std::vector<std::vector<double>>>(
      model::blend_weights(model::plan_axis(64, 32, 8, 4), 64));
}

void use_infer_and_eval(const eval::Comparison& comparison) {
  infer::UpscaleSettings settings;
  settings.source_colors = true;
  settings.color = media::ColorInfo();
  settings.to_sdr = true;
  has_type<bool>(comparison.empty);
  has_type<std::string>(eval::to_csv(comparison));
}

}  // namespace release_2a1c1b8
