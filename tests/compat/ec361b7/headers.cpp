// Uses everything in the public headers of release ec361b7. This file must keep compiling and
// linking. Designated initialisers list the fields in their released order.
#include <oasis/core/device.h>
#include <oasis/core/error.h>
#include <oasis/core/log.h>
#include <oasis/core/version.h>
#include <oasis/eval/clip_pairs.h>
#include <oasis/eval/evaluator.h>
#include <oasis/eval/protocol.h>
#include <oasis/eval/results.h>
#include <oasis/eval/results_file.h>
#include <oasis/infer/frame_range.h>
#include <oasis/infer/scene_model.h>
#include <oasis/infer/tile_plan.h>
#include <oasis/infer/upscaler.h>
#include <oasis/media/frame.h>
#include <oasis/media/rational.h>
#include <oasis/media/video_info.h>
#include <oasis/media/video_reader.h>
#include <oasis/media/video_writer.h>
#include <oasis/metrics/ewarp.h>
#include <oasis/metrics/score_options.h>
#include <oasis/model/clip_model.h>

#include <type_traits>

namespace {

namespace fs = std::filesystem;
using Strings = std::vector<std::string>;

/// Asserts at compile time that the argument has exactly the type `Type`.
template <typename Type, typename Value>
void is(Value&&) {
  static_assert(std::is_same_v<Type, std::remove_cvref_t<Value>>);
}

void core() {
  using namespace oasis;
  is<c10::Device>(parse_device("cpu"));
  is<std::vector<c10::Device>>(parse_devices("cuda", 1));
  is<bool>(processor_multiplies_bf16());
  is<bool>(has_matrix_units());
  is<c10::ScalarType>(parse_precision("fp32", c10::Device(c10::kCPU)));
  is<std::string>(precision_name(c10::kFloat));
  is<std::int64_t>(device_memory(c10::Device(c10::kCPU)));
  set_threads(1);
  static_assert(static_cast<int>(ExitCode::done) == 0 && static_cast<int>(ExitCode::failed) == 1 &&
                static_cast<int>(ExitCode::usage) == 2 &&
                static_cast<int>(ExitCode::unreadable_input) == 3 &&
                static_cast<int>(ExitCode::out_of_memory) == 4 &&
                static_cast<int>(ExitCode::partly_decoded) == 5 &&
                static_cast<int>(ExitCode::batch_partly_failed) == 6 &&
                static_cast<int>(ExitCode::interrupted) == 130 &&
                static_cast<int>(ExitCode::terminated) == 143);
  const Error error(ExitCode::usage, "text");
  const std::runtime_error& base = error;
  is<ExitCode>(error.code());
  is<const char*>(Error("text").what() == base.what() ? base.what() : "");
  for (const auto level : {log::Level::debug, log::Level::info, log::Level::warn, log::Level::error,
                           log::Level::off}) {
    log::set_level(level);
    log::write(level, "text");
  }
  log::debug("{}", 1);
  log::info("{}", 1);
  log::warn("{}", 1);
  log::error("{}", 1);
  is<std::string>(version());
  is<std::string>(torch_version());
}

void model() {
  using namespace oasis::model;
  static_assert(kScale == 4);
  const LoadOptions options{.device = c10::Device(c10::kCPU), .precision = c10::kFloat};
  is<std::unique_ptr<ClipModel>>(load_clip_model(fs::path(), options));

  class OwnModel final : public ClipModel {
   public:
    at::Tensor upscale(const at::Tensor& lq) override { return lq; }
    c10::Device device() const override { return c10::Device(c10::kCPU); }
    ClipRules rules() const override {
      return {.frame_step = 1,
              .size_step = 1,
              .min_size = 1,
              .tile_overlap = 0,
              .most_pixels = 0,
              .frames_alone = false,
              .per_pixel_local = false};
    }
    std::int64_t peak_bytes(std::int64_t, std::int64_t, std::int64_t) const override { return 0; }
    StageTimes times() const override { return {.project = 0, .dit = 0, .decode = 0}; }
    std::string description() const override { return ""; }
  };
  OwnModel own;
  is<at::Tensor>(own.upscale(at::Tensor()));
}

void infer(oasis::model::ClipModel& clips, oasis::media::VideoReader& reader) {
  using namespace oasis::infer;
  FrameRange range{.first_frame = 0, .end_frame = 1, .first_second = 0, .end_second = 1};
  range = range == FrameRange() ? parse_frame_range("0:1") : parse_time_range("0-1");
  RangedReader frames(reader, range);
  oasis::media::Frame frame = frames.first();
  is<bool>(frames.next(frame));
  is<std::int64_t>(frames.expected_frames());
  is<std::optional<oasis::media::PtsRange>>(frames.pts_range());

  const TileSettings tiles{.tile = {.width = 1, .height = 1}, .overlap = 16, .memory_budget = 0};
  const SceneSettings settings{.chunk = 33,
                               .overlap = 8,
                               .tiles = tiles,
                               .stabilise = true,
                               .parts = fs::path(),
                               .part_frames = 64,
                               .repeats = 1,
                               .color_fix = ""};
  const std::unique_ptr<SceneModel> model = make_scene_model(clips, settings);

  class OwnScenes final : public SceneModel {
   public:
    c10::Device device() const override { return SceneModel::device(); }
    void begin(const Scene& scene) override { first = scene.first + scene.done; }
    std::vector<at::Tensor> push(const at::Tensor& frame) override { return {frame}; }
    std::vector<at::Tensor> end() override { return {}; }
    ModelWork work() const override {
      return {.clips = 0, .tiles = 0, .times = oasis::model::StageTimes()};
    }
    std::int64_t first = 0;
  };
  OwnScenes own;
  own.begin({.first = 0, .done = 0});

  const TilePlan plan = plan_tiles(Size{1, 1}, Size{1, 1}, 0, 1, 1);
  is<Size>(plan.frame == plan.padded ? plan.frame : plan.padded);
  is<std::vector<Span>>(plan.rows == plan.cols ? plan.rows : plan_axis(1, 1, 0, 1));
  is<std::int64_t>(plan.count() + padded_size(1, 1, 1) + Span{.first = 0, .count = 1}.end());
  is<bool>(plan == TilePlan());
  is<double>(fade_in_weight(0, 1));
  is<std::vector<std::vector<double>>>(blend_weights(plan.rows, 1));

  const FrameSource source = [](oasis::media::Frame&) { return false; };
  const FrameSink sink = [](const oasis::media::Frame&) {};
  const FrameProgress progress = [](std::int64_t) {};
  const UpscaleSettings upscaling{.output = Size(), .skip = 0, .strength = 1};
  upscale_frames(*model, source, sink, upscaling);
  const UpscaleReport report = upscale_frames(own, source, sink, upscaling, progress);
  const UpscaleReport same{.frames = report.frames,
                           .skipped = report.skipped,
                           .chunks = report.chunks,
                           .scene_cuts = report.scene_cuts,
                           .tiles = report.tiles,
                           .output = report.output,
                           .times = StageTimes{.read = report.times.read,
                                               .model = 0,
                                               .project = 0,
                                               .dit = 0,
                                               .decode = 0,
                                               .write = 0,
                                               .wall = 0}};
  is<std::int64_t>(same.frames);
}

void media() {
  using namespace oasis::media;
  Frame frame{.width = 1, .height = 1, .rgb = {}, .pts = 0, .duration = 0};
  frame.resize(1, 1);
  is<std::size_t>(frame.plane_size());
  is<float*>(frame.plane(0));
  is<const float*>(std::as_const(frame).plane(0));
  const Rational rate{.num = 25, .den = 1};
  is<double>(rate == Rational() ? 1.0 : rate.value());
  const ColorInfo color{
      .matrix = 1, .primaries = 2, .transfer = 2, .full_range = false, .guessed = false};
  for (const auto layout : {PixelLayout::rgb, PixelLayout::gray, PixelLayout::yuv420,
                            PixelLayout::yuv422, PixelLayout::yuv444}) {
    const VideoInfo info{.width = 1,
                         .height = 1,
                         .bit_depth = 8,
                         .layout = layout,
                         .chroma_location = 0,
                         .color = color == ColorInfo() ? color : ColorInfo(),
                         .time_base = rate,
                         .frame_rate = rate,
                         .sample_aspect = rate,
                         .frame_count = 0,
                         .start_pts = 0,
                         .duration_seconds = 0,
                         .rotation = 0,
                         .has_alpha = false,
                         .interlaced = false,
                         .variable_frame_rate = false,
                         .image_folder = false,
                         .stream_index = 0,
                         .codec_name = "",
                         .pixel_format = ""};
    const WriterOptions options{.codec = "ffv1",
                                .crf = -1,
                                .overwrite = false,
                                .source = fs::path(),
                                .range = PtsRange{.begin = 0, .end = 1},
                                .parts = fs::path(),
                                .part_frames = 64};
    const std::unique_ptr<VideoWriter> writer = VideoWriter::create("a.mkv", options, info, 1, 1);
    is<std::int64_t>(writer->frames_kept());
    writer->write(frame);
    writer->finish();
    is<std::string>(writer->codec());
    is<Strings>(writer->warnings());
  }
  const ReaderOptions options{.threads = 0,
                              .hardware = "",
                              .allow_hdr = false,
                              .folder_frame_rate = rate,
                              .quiet = false,
                              .untagged_matrix = 0};
  VideoReader::open("a.mkv");
  const std::unique_ptr<VideoReader> reader = VideoReader::open("a.mkv", options);
  is<VideoInfo>(reader->info());
  std::uint8_t bytes[3];
  is<bool>(reader->next(frame) && reader->next_bytes(frame, bytes) && reader->skip(frame));
  is<bool>(reader->damaged());
  is<Strings>(reader->warnings());

  class OwnReader final : public VideoReader {
   public:
    const VideoInfo& info() const override { return info_; }
    bool next(Frame&) override {
      if (!quiet_) warn("text");
      return damaged_ = false;
    }
    bool skip(Frame&) override { return false; }

   private:
    VideoInfo info_;
  };
  class OwnWriter final : public VideoWriter {
   public:
    void write(const Frame&) override { warn("text"); }
    void finish() override {}
    const std::string& codec() const override { return codec_; }

   private:
    std::string codec_;
  };
  OwnReader().next(frame);
  OwnWriter().write(frame);
}

void metrics() {
  using namespace oasis::metrics;
  for (const auto mode :
       {EwarpMode::evalcrafter, EwarpMode::evalcrafter_255, EwarpMode::lai, EwarpMode::clean}) {
    is<EwarpMode>(ewarp_mode_from(name_of(mode)));
    is<at::Tensor>(ewarp_flow_input(ewarp_pictures(at::Tensor(), mode), mode));
    const Ewarp error = ewarp(at::Tensor(), at::Tensor(), at::Tensor(), mode);
    is<at::Tensor>(error.per_pair.defined() ? error.per_pair : error.occluded);
    is<double>(error.mean());
  }
  is<at::Tensor>(ewarp_occlusion(at::Tensor(), at::Tensor()));
  is<std::string>(describe(score_variant_from("pyiqa")) + describe(score_channels_from("rgb")));
  for (const auto variant : {ScoreVariant::pyiqa, ScoreVariant::basicsr}) {
    for (const auto channels : {ScoreChannels::rgb, ScoreChannels::y_yiq, ScoreChannels::y_bt601,
                                ScoreChannels::dove_y}) {
      is<ScoreOptions>(ScoreOptions{.variant = variant, .channels = channels, .crop_border = 0});
    }
  }
}

void eval() {
  using namespace oasis::eval;
  const std::vector<ClipPath> clips = list_clips("folder");
  is<ClipPath>(ClipPath{.name = clips[0].name, .path = clips[0].path});
  pair_clips("output", "reference");
  const std::vector<ClipPair> pairs = pair_clips("output", "reference", "input");
  is<ClipPair>(ClipPair{.name = pairs[0].name,
                        .output = pairs[0].output,
                        .reference = fs::path(),
                        .input = fs::path(),
                        .problem = ""});
  Protocol protocol{.name = "plain",
                    .about = "",
                    .align = Align::refuse,
                    .centred = false,
                    .untagged_matrix = UntaggedMatrix::by_size,
                    .border = 0,
                    .psnr = oasis::metrics::ScoreVariant::basicsr,
                    .psnr_y = oasis::metrics::ScoreChannels::y_bt601,
                    .ssim = oasis::metrics::ScoreVariant::basicsr,
                    .ssim_y = oasis::metrics::ScoreChannels::y_bt601,
                    .clipiqa_pairs = 1,
                    .dover_antialias = false,
                    .dover_centre = false,
                    .dover_seed = 0,
                    .dover_repeats = 1,
                    .ewarp = oasis::metrics::EwarpMode::lai,
                    .ewarp_dis = false,
                    .ewarp_iterations = 20,
                    .pulse_threshold = 2.0,
                    .pulse_periods = {4},
                    .decimals = -1};
  protocol.align = protocol.centred ? Align::crop : Align::resize;
  protocol.untagged_matrix = UntaggedMatrix::bt601;
  is<Protocol>(load_protocol("plain"));
  is<Protocol>(load_protocol("plain", {"frames.border=4"}));
  is<fs::path>(configs_folder("protocols"));
  is<std::vector<std::pair<std::string, std::string>>>(protocol_lines(protocol));
  is<Strings>(deviations(protocol, protocol));
  is<double>(round_score(mean_score({1.0}, -1), 2));

  const EvaluationOptions options{.method = "",
                                  .protocol = protocol,
                                  .deviations = {},
                                  .metrics = {"psnr_rgb"},
                                  .frames = oasis::infer::FrameRange(),
                                  .weights = fs::path(),
                                  .checked_weights = true,
                                  .device = c10::kCPU,
                                  .threads = 0,
                                  .pictures = true,
                                  .clips = fs::path()};
  const Evaluation done = evaluate(pairs, options);
  is<Evaluation>(
      Evaluation{.result = done.result, .wrong_weights = done.wrong_weights, .reused = 0});

  const Picture picture{.uri = "", .width = 0, .height = 0};
  const FramePictures frame{
      .frame = 0, .why = "", .output = picture, .reference = picture, .bicubic = picture};
  const ClipResult clip{
      .name = "",
      .output = fs::path(),
      .reference = fs::path(),
      .frames = 0,
      .width = 0,
      .height = 0,
      .fps = 0,
      .scores = {{"psnr_rgb", 1.0}},
      .per_frame = {{"psnr_rgb", {1.0}}},
      .luma_spectrum = {1.0},
      .luma_spectrum_reference = {1.0},
      .notes = {"text"},
      .error = "",
      .pictures =
          ClipPictures{.frames = {frame}, .slice_output = picture, .slice_reference = picture}};
  const EvaluationResult result{.method = "",
                                .protocol = "",
                                .protocol_text = {"text"},
                                .deviations = {"text"},
                                .versions = {{"oasis", ""}},
                                .metrics = {MetricInfo{.key = "",
                                                       .label = "",
                                                       .unit = "",
                                                       .definition = "",
                                                       .higher_is_better = true,
                                                       .decimals = 4}},
                                .missing = {MissingMetric{.key = "", .reason = ""}},
                                .clips = {clip},
                                .means = {{"psnr_rgb", 1.0}},
                                .published = {PublishedRow{.method = "",
                                                           .set = "",
                                                           .values = {{"psnr_rgb", 1.0}},
                                                           .warnings = {{"psnr_rgb", ""}},
                                                           .source = ""}}};
  const Comparison comparison{
      .methods = {result},
      .differences = {PairedDifference{
          .metric = "", .method = "", .mean = 0, .low = 0, .high = 0, .wins = 0, .clips = 0}},
      .notes = {"text"}};
  is<std::string>(to_json(result) + to_json(result, true) + to_json(comparison) + to_csv(result) +
                  to_text(result) + to_text(comparison));
  is<EvaluationResult>(read_results("results.json"));
  write_page(result, "page.html");
  write_page(comparison, "page.html");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) return 0;  // the test only requires that this program links
  core();
  model();
  media();
  metrics();
  eval();
  const auto clips = oasis::model::load_clip_model(argv[1], {});
  infer(*clips, *oasis::media::VideoReader::open(argv[1]));
}
