// Measures OASIS on this machine: a command for each of bench/benchmarks.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <functional>

#include "bench/benchmarks.h"
#include "cli/common_options.h"
#include "core/files/write_file.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/program.h"
#include "core/terminal.h"
#include "core/threads.h"
#include "core/url.h"
#include "model/family.h"
#include "oasis/core/device.h"
#include "oasis/core/version.h"
#ifdef OASIS_WITH_MEDIA
#include "bench/media/video.h"
#endif

namespace oasis::cli {
namespace {

constexpr const char* kExamples = R"(Examples:
  oasis-bench model --model oasis-small-v3 --json small.json
      Time 33 frames of 320x180, and also write the results to a file.
  oasis-bench model --model wan-1.3b --random --routed 40/20/40 \
      --device cuda --profile
      Time the full-size model with random weights; list the slowest operators.
  oasis-bench attention --grid 5 20 40 --backward
      Time each attention pattern on the token grid of a training clip.
  oasis-bench train-step --model wan-1.3b --random --device cuda
      Time a stage 1 step: 8 samples of 17 frames of 640x320.
  oasis-bench degrade --stage 2 --threads 4 --input clip.mp4
      Time the stage 2 degradation pipeline on a clip of your own.
  oasis-bench video small.mp4 --frames 0:150 --model realesr-animevideov3
      Show the CPU time of decoding, inference and encoding, and the idle time.

Exit status: 0 success, 1 failure, 2 usage error, 3 unreadable model or input,
4 out of memory.)";

/// What `--device`, `--precision`, `--threads` and `--repeat` say.
struct RunOptions {
  std::string device, precision;
  int threads = 0;
  int repeat = 5;

  bench::Machine machine() const {
    set_threads(thread_count(threads));
    const auto chosen = parse_device(device);
    set_tf32_for(precision);
    return {chosen, precision_from(precision, chosen), repeat};
  }
};

void add_run_options(CLI::App& command, RunOptions& options) {
  add_device_option(command, options.device);
  add_precision_option(command, options.precision);
  add_threads_option(command, options.threads);
  add_number(command, "--repeat", options.repeat, "Number of timed runs after one warm-up run");
}

/// "40/20/40": percent of global, intra-frame and window heads.
std::array<std::int64_t, 3> read_shares(const std::string& text) {
  std::array<std::int64_t, 3> shares{};
  auto& [global, intra, window] = shares;
  char rest = 0;
  const int read = std::sscanf(text.c_str(), "%ld/%ld/%ld%c", &global, &intra, &window, &rest);
  if (read != 3 || global < 0 || intra < 0 || window < 0 || global + intra + window != 100) {
    throw CLI::ValidationError("--routed", text + " does not add up to 100, as 40/20/40 does");
  }
  return shares;
}

void add_choice_options(CLI::App& command, bench::ModelChoice& choice) {
  choice.random = false;
  command.add_option(
      "--model", choice.model,
      "Model name (see oasis-models list), model folder or weight file; with --random, one of " +
          fmt::format("{} (default: nano with random weights)",
                      fmt::join(model::new_models(), ", ")));
  command.add_flag("--random", choice.random,
                   "Use random weights, so that no model has to be installed");
  command.add_option("--layers", choice.layers, "With --random: number of DiT blocks")
      ->check(CLI::PositiveNumber);
  command.add_option("--decoder", choice.decoder,
                     "With --random: decoder, written as in model.yaml: \"{kind: taehv, widths: "
                     "[256, 128, 64, 64]}\"");
  auto* routed = command.add_option_function<std::string>(
      "--routed", [&choice](const std::string& text) { choice.routed = read_shares(text); },
      "With --random: percentages of global, intra-frame and window heads, such as 40/20/40");
  command
      .add_flag("--alternate", choice.alternate,
                "With --routed: interleave the attention patterns across heads, as routing may do")
      ->needs(routed);
  command.parse_complete_callback([&command, &choice] {
    choice.random = choice.random || command.count("--model") == 0;
    for (const char* option : {"--layers", "--decoder", "--routed"}) {
      if (!choice.random && command.count(option) > 0) {
        throw CLI::RequiresError(option, "--random");
      }
    }
  });
}

CLI::Option* add_size(CLI::App& command, const std::string& name, std::int64_t& value,
                      const std::string& what, std::int64_t step, std::int64_t least) {
  return command.add_option(name, value, what)
      ->capture_default_str()
      ->check([step, least](const std::string& text) {
        const auto number = std::atoll(text.c_str());
        return number >= least && (number - least) % step == 0
                   ? std::string()
                   : fmt::format("{} is not valid; choose {}, {}, {}, ...", text, least,
                                 least + step, least + 2 * step);
      });
}

void add_count_option(CLI::App& command, bool& count) {
  command.add_flag("--count", count,
                   "Under tests/mock_cuda/run: count the FLOPs and bytes that a GPU would execute, "
                   "instead of timing");
}

using Measure = std::function<bench::Json()>;

Measure add_model_command(CLI::App& command, RunOptions& run) {
  auto options = std::make_shared<bench::ModelBench>();
  add_choice_options(command, options->model);
  add_size(command, "--width", options->width, "LQ width", 4, 16);
  add_size(command, "--height", options->height, "LQ height", 4, 16);
  add_size(command, "--frames", options->frames, "Number of frames, of the form 4n+1", 4, 1);
  add_run_options(command, run);
  add_decoder_conv_option(command, options->decoder_conv);
  command.add_flag("--profile", options->profile, "Also list the slowest operators of each stage");
  command.add_option("--last-stage", options->last_stage,
                     "Skip the stages after this one, for example dit");
  command
      .add_flag("--once", options->once,
                "Time a single run, without warm-up or memory measurement (for large sizes)")
      ->excludes("--repeat");
  add_count_option(command, options->count);
  return [=, &run] { return measure_model(*options, run.machine()); };
}

Measure add_attention_command(CLI::App& command, RunOptions& run) {
  auto options = std::make_shared<bench::AttentionBench>();
  using Extents = std::tuple<std::int64_t, std::int64_t, std::int64_t>;
  command.add_option_function<Extents>(
      "--grid", [=](const Extents& grid) { options->grid = std::make_from_tuple<TokenGrid>(grid); },
      "Token grid: frames, rows, columns (default 9 45 80, which is 33 frames of 720p)");
  command.add_option_function<Extents>(
      "--window",
      [=](const Extents& window) {
        options->window = std::make_from_tuple<nn::AttentionWindow>(window);
      },
      "Window size in tokens: frames, rows, columns, all odd (default 3 5 5)");
  add_number(command, "--heads", options->heads, "Number of heads per attention pattern");
  add_number(command, "--head-dim", options->head_dim, "Channels per head");
  add_number(command, "--dense-seconds", options->dense_seconds,
             "Approximate time limit in seconds for global attention, and again for intra-frame "
             "attention");
  add_define_option(command, options->definitions);
  command.add_flag("--backward", options->backward, "Also time the backward pass");
  command.add_flag("--masked", options->masked,
                   "Also time the window through its mask alone, as a custom pattern runs");
  command.add_flag("--libtorch", options->libtorch,
                   "Also time global attention with LibTorch's scaled_dot_product_attention");
  add_run_options(command, run);
  return [=, &run] { return measure_attention(*options, run.machine()); };
}

Measure add_convolutions_command(CLI::App& command, RunOptions& run) {
  auto options = std::make_shared<bench::ConvolutionBench>();
  add_size(command, "--width", options->width, "Width of the output frames", 8, 64);
  add_size(command, "--height", options->height, "Height of the output frames", 8, 64);
  add_run_options(command, run);
  return [=, &run] { return measure_convolutions(*options, run.machine()); };
}

Measure add_kernels_command(CLI::App& command, RunOptions& run) {
  add_run_options(command, run);
  return [&run] { return measure_kernels(run.machine()); };
}

Measure add_lpips_command(CLI::App& command, RunOptions& run) {
  auto options = std::make_shared<bench::LpipsBench>();
  add_size(command, "--width", options->width, "Width of the frames", 1, 16);
  add_size(command, "--height", options->height, "Height of the frames", 1, 16);
  add_run_options(command, run);
  return [=, &run] { return measure_lpips(*options, run.machine()); };
}

Measure add_raft_command(CLI::App& command, RunOptions& run) {
  auto options = std::make_shared<bench::RaftBench>();
  add_size(command, "--width", options->width, "Width of the frames", 1, 64);
  add_size(command, "--height", options->height, "Height of the frames", 1, 64);
  add_run_options(command, run);
  command.remove_option(command.get_option("--precision"));
  command.add_option("--precision", run.precision, "RAFT runs only in fp32")
      ->check(CLI::IsMember({"fp32"}));
  return [=, &run] {
    run.precision = "fp32";
    return measure_raft(*options, run.machine());
  };
}

Measure add_train_step_command(CLI::App& command, RunOptions& run) {
  auto options = std::make_shared<bench::TrainStepBench>();
  train::TrainConfig& config = options->config;
  config.loss.lpips = losses::LpipsNet::vgg;  // as configs/stage1.yaml has it
  config.optimizer.max_grad_norm = 1.0;
  config.optimizer.ema_decay = 0.999;
  add_choice_options(command, options->model);
  add_size(command, "--width", config.data.width, "HQ width", 16, 64);
  add_size(command, "--height", config.data.height, "HQ height", 16, 64);
  add_size(command, "--frames", config.data.frames, "Frames per sample, of the form 4n+1", 4, 1);
  add_number(command, "--batch", config.global_batch, "Batch size: samples per step");
  add_number(command, "--micro", config.micro_batch, "Micro-batch size: samples per forward pass");
  command.add_option("--recompute", config.recompute, "Gradient checkpointing (default auto)")
      ->transform(CLI::CheckedTransformer(train::recompute_names()));
  command.add_flag_callback(
      "--latent-only",
      [&loss = config.loss] {
        loss.pixel = train::PixelLoss::off;
        loss.lpips.reset();
        loss.flow = train::FlowKind::off;
        loss.warp = 0;
      },
      "A step of fast-stage1.yaml: only the latent loss, so the decoder does not run");
  command.add_flag("--profile", options->profile,
                   "Also profile one micro-batch and the optimizer: the slowest operators, or a "
                   "GPU's busy time and slowest kernels");
  auto plan = std::make_shared<bool>(false);
  command.add_flag("--plan", *plan, "Print the VRAM estimates for common GPUs and exit");
  add_count_option(command, options->count);
  add_run_options(command, run);
  return [=, &run, &command] {
    if (!*plan) return measure_train_step(*options, run.machine());
    const auto width = command.count("--json") > 0 ? 0 : terminal::width(terminal::Stream::out);
    return bench::Json{{"planned_memory", plan_train_step(*options, run.machine(), width)}};
  };
}

#ifdef OASIS_WITH_MEDIA
Measure add_degrade_command(CLI::App& command, RunOptions&) {
  auto options = std::make_shared<bench::DegradeBench>();
  auto* config =
      command.add_option("--config", options->config,
                         "YAML file with a 'degradation' block (default: the pipeline of --stage)");
  command.add_option("--stage", options->stage, "Training stage, 1 or 2")
      ->check(CLI::IsMember({1, 2}))
      ->excludes(config)
      ->capture_default_str();
  command.add_option("--input", options->input, "Video to take the clip from");
  add_number(command, "--draws", options->draws, "Number of clips to degrade");
  add_number(command, "--frames", options->frames, "Number of frames in the HQ clip");
  add_number(command, "--width", options->width, "HQ width");
  add_number(command, "--height", options->height, "HQ height");
  add_number(command, "--threads", options->threads,
             "Number of clips degraded in parallel, one per thread");
  return [=] { return measure_degradation(*options); };
}

Measure add_samples_command(CLI::App& command, RunOptions&) {
  auto options = std::make_shared<bench::SamplesBench>();
  command.add_option("--config", options->config, "Training configuration")->capture_default_str();
  command.add_option("--set", options->overrides, "Override a key, such as data.train=videos")
      ->option_text("KEY=VALUE")
      ->allow_extra_args(false);
  add_number(command, "--blocks", options->blocks,
             "Blocks to degrade; each gives data.repeats samples");
  return [=] { return measure_samples(*options); };
}

Measure add_film_command(CLI::App& command, RunOptions&) {
  auto options = std::make_shared<bench::FilmOptions>();
  options->model = "oasis-student";  // which ships with the program
  command.add_option("IN", options->input, "Input video, as for oasis-infer")->required();
  command
      .add_option("--model", options->model,
                  "Model name (see oasis-models list), model folder, weight file, bicubic, or A+B")
      ->capture_default_str();
  command
      .add_option_function<std::string>(
          "--frames",
          [=](const std::string& text) { options->range = media::parse_frame_range(text); },
          "Process only frames A (inclusive) to B (exclusive), counted from 0")
      ->option_text("A:B");
  add_device_option(command, options->device);
  add_precision_option(command, options->precision);
  add_threads_option(command, options->threads);
  add_offline_option(command);
  return [=] { return bench::measure_film(*options); };
}
#endif

int run(int argc, char** argv) {
  CLI::App app("Benchmarks OASIS on this machine.", "oasis-bench");
  app.set_version_flag("--version", version());
  app.require_subcommand(1);
  app.footer(kExamples);
  app.fallthrough();
  std::string json;
  add_verbosity_options(app);
  Measure measure;
  RunOptions run;
  const auto add = [&](const char* name, const char* what, auto* options) {
    CLI::App* command = app.add_subcommand(name, what);
    command->final_callback([&measure, chosen = options(*command, run)] { measure = chosen; });
    add_json_option(*command, json, "Results");
  };
  add("model", "Time each stage of a model: projector, DiT, decoder", &add_model_command);
  add("attention", "Time global, intra-frame, window and custom attention", &add_attention_command);
  add("convolutions", "Time several implementations of the Wan decoder's convolutions",
      &add_convolutions_command);
  add("kernels", "Time each custom CUDA kernel against its fallback", &add_kernels_command);
  add("lpips", "Time LPIPS with VGG-16, forward and with backward", &add_lpips_command);
  add("raft", "Time one optical flow of RAFT-large", &add_raft_command);
  add("train-step", "Measure the time and memory of each phase of a training step",
      &add_train_step_command);
#ifdef OASIS_WITH_MEDIA
  add("degrade", "Time each operator of the degradation pipeline", &add_degrade_command);
  add("samples", "Measure the CPU time of whole training samples", &add_samples_command);
  add("video", "Measure the CPU time of each stage of upscaling a video", &add_film_command);
#endif
  if (!parse_command_line(app, "oasis-bench", argc, argv)) return 0;
  install_interrupt_handlers();
  keep_freed_memory();  // as the other programs do
  const bench::Json report = measure();
  const bool to_stdout = app.get_subcommands().front()->count("--json") > 0 && json.empty();
  const std::string text = without_secrets(report.dump(2) + "\n");
  fmt::print("{}", to_stdout ? text : without_secrets(bench::as_text(report)));
  if (!json.empty()) write_file(json, text);
  const auto failed = [](const bench::Json& row) { return row.contains("failed"); };
  return std::ranges::any_of(report.value("kernels", bench::Json::array()), failed) ? 1 : 0;
}

}  // namespace
}  // namespace oasis::cli

int main(int argc, char** argv) {
  return oasis::run_program([&] { return oasis::cli::run(argc, argv); },
                            "choose fewer --frames or a smaller --width and --height");
}
