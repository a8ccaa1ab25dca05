#include "cli/infer/infer_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/common_options.h"
#include "core/duration.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/program.h"
#include "core/progress.h"
#include "core/work_step.h"
#include "jobs/doctor.h"
#include "jobs/model_choice/model_choice.h"
#include "jobs/plan/encoder_threads.h"
#include "jobs/preview.h"
#include "jobs/size_request.h"
#include "jobs/upscale_file.h"
#include "jobs/verify_file.h"
#include "media/encode/codec_name.h"
#include "media/file_kind.h"
#include "media/frame_rate.h"
#include "media/stream_address.h"
#include "model/family.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"

namespace oasis::cli {
namespace {

constexpr const char* kAbout =
    R"(Upscales videos and photos, by the model's scale (usually 4x) or to any size.

  oasis-infer in.mp4 out.mp4                    keeps audio, subtitles, metadata
  oasis-infer dvd.vob dvd.mkv --fit 1920x1080   upscales a DVD to 1080p
  oasis-infer in.mkv out.mkv --resume           resumes after an interruption
  oasis-infer clips/ large/                     upscales a whole folder
)";

constexpr const char* kExamples = R"(More examples:
  oasis-infer video.mkv part.mkv --time 1:05-1:20 --model bicubic
      Upscale 15 seconds with bicubic interpolation, as a baseline.
  oasis-infer in.mp4 1080p.mp4 --short-side 1080 --codec hevc --crf 18
      Write high-quality 1080p HEVC.
  oasis-infer frames/ upscaled/ --tile 1024x1024 --chunk 17
      Upscale an image sequence to PNG files, using less memory.
  oasis-infer in.mp4 - | ffmpeg -i - -c:v libsvtav1 av1.mkv
      Send uncompressed frames to another encoder.

Exit status: 0 success, 1 failure, 2 usage error, 3 unreadable input, 4 out of
memory, 5 damaged input (the decodable part was processed), 6 some files of a
batch failed, 130 interrupted, 143 terminated.)";

/// Adds one of the options that set the output size.
CLI::Option* add_size_option(CLI::App& app, const char* name, jobs::SizeRequest& request,
                             const char* description) {
  return app.add_option_function<std::string>(
      name,
      [&request, name](const std::string& text) { jobs::parse_size_request(name, text, request); },
      description);
}

media::Deinterlace parse_deinterlace(const std::string& when) {
  if (when == "auto") return media::Deinterlace::automatic;
  if (when == "on" || when.empty()) return media::Deinterlace::on;
  if (when == "off") return media::Deinterlace::off;
  throw Error(ExitCode::usage, fmt::format("--deinterlace: \"{}\" is not auto, on or off; to omit "
                                           "the value, make --deinterlace the last argument",
                                           when));
}

/// Adds the options that select the model and adjust its effect.
void add_model_options(CLI::App& app, jobs::FileOptions& options, std::string& like) {
  begin_group(app, "Model");
  app.add_option_function<std::string>(
      "--model", [&](const std::string& name) { options.model = jobs::parse_model_request(name); },
      "Model name (see oasis-models list), model or run folder, checkpoint, .pth or .safetensors "
      "file, bicubic, A+B to restore with A and upscale with B, or auto for the sharpest published "
      "model that finishes in ten minutes (default: that of oasis-models default, else an OASIS)");
  app.add_option("--like", like,
                 "Distil MODEL into a small, fast network on patches of IN, then upscale with that "
                 "network. It is saved next to OUT as a .student folder, which --model accepts for "
                 "similar videos")
      ->option_text("MODEL");
  app.add_option_function<std::string>(
         "--within",
         [&options](const std::string& time) { options.within = parse_duration("--within", time); },
         "Time budget for the whole job, such as 10h or 1h30m. Selects a published model that is "
         "fast enough; if you have a default or trained model, also pass --model auto. With "
         "--like, it limits the training time")
      ->option_text("TIME");
  app.add_option_function<double>(
         "--denoise",
         [&options](const double& strength) {
           if (!(strength >= 0 && strength <= 1)) {
             throw Error(ExitCode::usage,
                         fmt::format("--denoise: {} is not from 0 to 1", strength));
           }
           options.denoise = strength;
         },
         "Denoising strength of realesr-general-x4v3, from 0 (keeps noise and grain) to 1 (the "
         "default). Without --model, it selects that model")
      ->option_text("S");
  app.add_option("--strength", options.frames.strength,
                 "Strength of the model, from 0 to 2: 0 is bicubic, 1 is the model's output, and "
                 "higher values amplify fine detail (default 1)")
      ->check(CLI::Range(0.0, 2.0));
  app.add_flag("!--no-stabilise,!--no-stabilize", options.scene.stabilise,
               "Disable temporal stabilisation (deflicker) of per-frame models; also spelled "
               "--no-stabilize");
  app.add_flag("!--no-reuse", options.scene.reuse,
               "Do not reuse earlier output for repeated frames (OASIS models) or for static "
               "regions (per-frame models on the CPU)");
  app.add_option("--color-fix", options.scene.color_fix,
                 "Colour correction against the input: none, adain or wavelet (default: depends on "
                 "the model)")
      ->check(CLI::IsMember({"none", "adain", "wavelet"}));
  for (const model::Family& family : model::families()) {
    for (const model::ModelOption& option : family.options) {
      auto* added = app.add_option_function<std::string>(
          "--" + option.name,
          [&options, name = option.name](const std::string& value) {
            options.model_options[name] = value;
          },
          option.help);
      if (!option.values.empty()) added->check(CLI::IsMember(option.values));
    }
  }
  add_offline_option(app);
}

void add_size_options(CLI::App& app, jobs::SizeRequest& size) {
  begin_group(app, "Size");
  add_size_option(app, "--scale", size, "Scale factor, such as 2 or 150% (default: the model's)")
      ->option_text("X");
  app.add_option_function<std::string>(
         "--fit", [&](const std::string& text) { size.fit = jobs::parse_size("--fit", text); },
         "Largest size within WxH that keeps the display aspect ratio, with square pixels")
      ->option_text("WxH");
  add_size_option(app, "--size", size,
                  "Exact output size; pixels become non-square if the aspect ratio differs")
      ->option_text("WxH");
  add_size_option(app, "--short-side", size, "Length of the shorter side in pixels, such as 1080")
      ->option_text("N");
  app.add_flag(
      "--prescale", size.prescale,
      "Run the model at the output's size: first downscale the input to that size divided by the "
      "model's scale. Much faster for --scale 1 or 2, but the model sees less detail");
}

/// Adds the options that select a range of the input and control how it is decoded.
void add_input_options(CLI::App& app, jobs::FileOptions& options) {
  begin_group(app, "Input");
  auto* frames = app.add_option_function<std::string>(
      "--frames", [&](const std::string& text) { options.range = media::parse_frame_range(text); },
      "Process only frames A (inclusive) to B (exclusive), counted from 0");
  frames->option_text("A:B");
  app.add_option_function<std::string>(
         "--time", [&](const std::string& text) { options.range = media::parse_time_range(text); },
         "Process only this time range, in seconds or H:M:S")
      ->option_text("A-B")
      ->excludes(frames);
  app.add_flag_callback(
      "--photos", [&] { options.photos = true; },
      "Treat the images in a folder as separate photos (default: detected from sizes, names and "
      "EXIF)");
  app.add_flag_callback(
      "--no-photos", [&] { options.photos = false; },
      "Treat the images in a folder as the frames of a video");
  app.add_option_function<std::string>(
         "--fps",
         [&](const std::string& rate) {
           options.reading.folder_frame_rate = media::parse_frame_rate(rate);
         },
         "Frame rate of an image sequence: 24, 23.976 or 24000/1001 (default 25)")
      ->option_text("RATE");
  app.add_option_function<std::string>(
         "--deinterlace",
         [&](const std::string& when) { options.reading.deinterlace = parse_deinterlace(when); },
         "Deinterlace or inverse telecine, as the content requires: auto (default: if IN is "
         "flagged as interlaced), on (also if it is not) or off")
      ->expected(0, 1)
      ->option_text("[WHEN]");
  app.add_option(
         "--filter", options.reading.filter,
         "FFmpeg filter graph applied before the model, as in ffmpeg -vf: crop=640:352:0:64")
      ->option_text("FILTERS");
  app.add_option("--hwaccel", options.reading.hardware,
                 "Hardware decoder: cuda, vaapi or another FFmpeg hwaccel");
}

void add_output_options(CLI::App& app, jobs::FileOptions& options) {
  begin_group(app, "Output");
  app.add_flag("--overwrite", options.writing.overwrite, "Replace OUT if it exists");
  app.add_option("--codec", options.writing.codec,
                 "h264, hevc, hevc10, av1, vp9, prores, ffv1, png or png16; exr for an image "
                 "sequence; jpg for photos; h264_nvenc, hevc_nvenc or av1_nvenc on an NVIDIA GPU "
                 "(default: depends on the container, bit depth and size)")
      ->transform(media::plain_codec_name);
  app.add_option("--encoder-options", options.writing.encoder_options,
                 "Options for the FFmpeg encoder, such as preset=slow:tune=film")
      ->option_text("NAME=VALUE:...");
  app.add_option("--crf", options.writing.crf,
                 "Constant rate factor, from 0 to 63; lower values give higher quality")
      ->check(CLI::Range(0, 63));
  app.add_flag("--sdr", options.frames.to_sdr,
               "Tone-map HDR input (PQ, HLG) to SDR; by default HDR is preserved");
  app.add_flag("--resume", options.resume,
               "Save progress in OUT.part.d, and resume from it if it exists");
  app.add_option("--part-frames", options.scene.part_frames,
                 "Frames per segment saved by --resume; an interruption loses the unfinished "
                 "segment (default 64)")
      ->check(CLI::Range(1, 100000));
}

/// Adds the options that split one video across several machines.
void add_part_options(CLI::App& app, jobs::FileOptions& options) {
  app.add_option(
         "--plan", options.video_shard.plan,
         "Split the video into up to N parts, preferably at scene cuts, for several machines")
      ->check(CLI::Range(1, 10000))
      ->option_text("N");
  app.add_option("--part", options.video_shard.part, "Process part K of that plan, counted from 1")
      ->check(CLI::Range(1, 10000))
      ->option_text("K");
  app.add_flag("--join", options.video_shard.join, "Concatenate the finished parts into OUT");
}

void add_machine_options(CLI::App& app, jobs::FileOptions& options) {
  begin_group(app, "Hardware and parallelism");
  add_device_option(app, options.device);
  app.add_option("--devices", options.devices,
                 "Distribute the work over several devices: GPU indices such as 0,1, or all; "
                 "cpu,cpu runs two copies of the model on the CPU")
      ->excludes(app.get_option("--device"));
  add_precision_option(app, options.precision);
  add_decoder_conv_option(app, options.decoder_conv);
  add_edited_adapter_option(app, options.allow_edited_adapter);
  add_threads_option(app, options.threads);
  app.add_option_function<std::string>(
         "--encoder-threads",
         [&](const std::string& text) {
           options.encoder_threads = jobs::parse_encoder_threads(text);
         },
         "Threads of the video or PNG encoder; auto is one per CPU, up to 32 (default: auto with a "
         "GPU, and 4 on the CPU, so that the output does not depend on the number of cores)")
      ->option_text("N|auto");
  app.add_option_function<std::string>(
         "--tile",
         [&](const std::string& text) {
           options.tile = text == "0" ? jobs::Size{} : jobs::parse_size("--tile", text);
         },
         "Tile size in pixels of the model's output; smaller tiles need less memory (default: "
         "chosen from the model and the available RAM or VRAM)")
      ->option_text("WxH");
  app.add_option_function<std::uint64_t>(
         "--max-memory",
         [](const std::uint64_t& bytes) { limit_memory(static_cast<std::int64_t>(bytes)); },
         "RAM budget to plan for (default: what the machine, container and ulimit allow)")
      ->transform(CLI::AsSizeValue(true))
      ->option_text("8GiB");
  app.add_option_function<std::string>(
         "--shard", [&](const std::string& text) { options.shard = jobs::parse_shard(text); },
         "Process shard I of N of a folder, for several machines. Use auto in a Slurm job array "
         "and auto/N in a Kubernetes Indexed Job")
      ->option_text("I/N");
  add_part_options(app, options);
  app.add_option("--chunk", options.scene.chunk,
                 "Frames the model processes at a time, of the form 4n+1 (default: the "
                 "model's own length, such as 21, or else 33; fewer if memory is short)");
  app.add_option("--overlap", options.scene.overlap,
                 "Frames of overlap between consecutive chunks, at most half a chunk (default: "
                 "the model's recommendation; 8 if it has none or --chunk is given)");
}

void add_options(CLI::App& app, jobs::FileOptions& options, std::string& like) {
  app.add_option("IN", options.input,
                 "Video, photo, image sequence folder, folder of videos and photos, quoted glob "
                 "such as '*.mkv', or - for standard input");
  app.add_option(
      "OUT,--out,--output", options.output,
      "Video (.mp4, .mkv, .mov, .webm, .y4m), image (.png, .jpg), folder, or - for Y4M on "
      "standard output");
  add_model_options(app, options, like);
  add_size_options(app, options.size);
  add_input_options(app, options);
  add_output_options(app, options);
  add_machine_options(app, options);
}

/// Checks the limits on `--chunk` and `--overlap` that hold for every model, so that a mistake is
/// reported before any file is opened.
void check_chunks(infer::SceneSettings& scene, bool overlap_given) {
  if (scene.chunk < 1 || scene.chunk % 4 != 1) {
    throw Error(ExitCode::usage,
                fmt::format("--chunk: {} is not of the form 4n+1, for example 33", scene.chunk));
  }
  if (!overlap_given) scene.overlap = std::min(scene.overlap, scene.chunk / 2);
  if (scene.overlap < 0 || 2 * scene.overlap > scene.chunk) {
    throw Error(ExitCode::usage,
                fmt::format("--overlap: {} must be between 0 and half of --chunk {}", scene.overlap,
                            scene.chunk));
  }
}

/// The options on the command line that also belong in the commands that a preview suggests.
std::vector<std::string> options_to_repeat(const CLI::App& app) {
  const std::set<std::string> of_the_preview = {"--preview", "--overwrite", "--model",   "--like",
                                                "--within",  "--json",      "--denoise", "--out"};
  std::vector<std::string> words;
  for (const CLI::Option* option : app.get_options()) {
    if (option->count() == 0 || option->get_lnames().empty()) continue;
    const std::string name = std::string("--").append(option->get_lnames().front());
    if (of_the_preview.contains(name)) continue;
    words.push_back(name);
    if (option->get_expected_max() == 0) continue;
    const std::string& value = option->results().back();
    words.push_back(name == "--deinterlace" && value.empty() ? "on" : value);
  }
  return words;
}

/// Like `parse_command_line`, but explains a pattern that the shell expanded into several inputs.
bool parse_with_one_input(CLI::App& app, int argc, char** argv) try {
  return parse_command_line(app, "oasis-infer", argc, argv);
} catch (const Error&) {
  std::vector<std::string> paths = app.remaining();
  for (const char* name : {"IN", "OUT"}) {
    for (const std::string& path : app.get_option(name)->results()) paths.push_back(path);
  }
  std::error_code error;
  const auto is_new = [&](const auto& path) { return !std::filesystem::exists(path, error); };
  const auto is_option = [](const auto& word) { return word.size() > 1 && word[0] == '-'; };
  if (paths.size() < 3 || std::ranges::count_if(paths, is_new) > 1) throw;
  if (std::ranges::any_of(paths, is_option)) throw;
  throw Error(ExitCode::usage,
              fmt::format("expected one input and one output, but got {} paths; for several "
                          "inputs, quote the pattern, as in '*.mp4', or name their folder",
                          paths.size()));
}

}  // namespace

int run_infer(int argc, char** argv, const LearnLike& learn_like) {
  jobs::FileOptions options;
  bool doctor = false, preview = false, verify = false;
  std::string json, like;
  CLI::App app(kAbout, "oasis-infer");
  add_options(app, options, like);
  begin_group(app, "General");
  add_json_option(app, json, "Report");
  const std::map<std::string, ProgressFormat> formats = {{"text", ProgressFormat::text},
                                                         {"json", ProgressFormat::json},
                                                         {"openjd", ProgressFormat::openjd}};
  app.add_option_function<ProgressFormat>(
         "--progress", [](const ProgressFormat& format) { Progress::set_format(format); },
         "Format of the progress reports on standard error (default text)")
      ->transform(CLI::CheckedTransformer(formats));
  add_verbosity_options(app);
  app.add_flag(
      "--verify", verify,
      "Instead of upscaling, decode an existing OUT and check against IN that it is complete");
  app.add_flag("--preview", preview,
               "Write an HTML page that compares the installed models on sample frames, with "
               "estimated run times. OUT names the page (default: IN.preview.html)");
  app.add_flag("--doctor", doctor, "Check this installation and exit");
  app.set_version_flag("--version", "oasis-infer " + version());
  app.footer(kExamples);
  if (!parse_with_one_input(app, argc, argv)) return 0;
  check_chunks(options.scene, app.count("--overlap") > 0);
  options.keep_chunk = app.count("--chunk") + app.count("--overlap") > 0;
  if (options.size.prescale && !options.size.is_set()) {
    throw Error(ExitCode::usage,
                "--prescale needs an output size: add --scale, --size, --fit or --short-side");
  }
  const std::string named = jobs::name_or(options.model, "");
  if (doctor) {
    const bool good = jobs::check_installation(named, options.device, options.precision);
    return static_cast<int>(good ? ExitCode::done : ExitCode::failed);
  }
  options.input = catalogue::sample_path(options.input);
  if (options.input.empty() || (options.output.empty() && !preview)) {
    throw Error(ExitCode::usage, "IN and OUT are required; see oasis-infer --help");
  }
  if (app.count("--fps") > 0 &&
      (media::is_pipe(options.input) || std::filesystem::is_regular_file(options.input))) {
    throw Error(ExitCode::usage,
                fmt::format("--fps is for image sequences, and {} is not a folder; to change the "
                            "frame rate of a video, use --filter fps=RATE",
                            options.input.string()));
  }
  if (app.count("--json") > 0 && media::names_standard_output(options.output) &&
      (json.empty() || media::names_standard_output(json))) {
    throw Error(ExitCode::usage, "--json: standard output carries the video; name a file");
  }
  const bool learns = app.count("--like") > 0;
  if ((learns && !std::holds_alternative<jobs::DefaultModel>(options.model)) ||
      (options.within && !named.empty())) {
    throw Error(
        ExitCode::usage,
        "--model cannot be combined with --like or --within: omit it, or remove those options");
  }
  if (learns) learn_like(like, options);
  install_interrupt_handlers();
  install_hangup_handler();
  survive_failed_writes();
  leave_work_when_interrupted();
  if (preview) {
    log::info("open {} in a browser",
              jobs::write_preview(options, options_to_repeat(app)).string());
    return 0;
  }
  if (verify) return static_cast<int>(jobs::verify_files(options));
  keep_freed_memory();
  options.resume |= !options.video_shard.is_whole();
  const auto report = jobs::upscale_file(options);
  if (options.video_shard.plan == 0) jobs::log_report(report);
  if (app.count("--json") > 0) write_json(jobs::json_report(report), json);
  if (report.damaged) jobs::log_damage(report);
  return static_cast<int>(report.exit_code());
}

int infer_command(int argc, char** argv, const LearnLike& learn_like) {
  return run_program([&] { return run_infer(argc, argv, learn_like); }, kInferMemoryHint);
}

}  // namespace oasis::cli
