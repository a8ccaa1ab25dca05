// Checkpoints to a model folder and back: options in, work in src/convert.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <array>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "cli/common_options.h"
#include "convert/clip.h"
#include "convert/credit.h"
#include "convert/export.h"
#include "convert/model_folders.h"
#include "convert/wan.h"
#include "core/files/model_writing.h"
#include "core/files/stand_in.h"
#include "core/interrupt.h"
#include "core/program.h"
#include "core/threads.h"
#include "core/work_step.h"
#include "model/family.h"
#include "model/flashvsr/convert.h"
#include "model/flashvsr/versions.h"
#include "model/realesrgan/convert.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"

namespace oasis::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kByHash =
    "that of the published weights, if recognised; otherwise the name of OUT";

constexpr const char* kConvertExamples = R"(Examples:
  oasis-convert init --size mini my-model
  oasis-convert wan models/oasis-wan-1.3b
  oasis-convert wan --dit Wan2.1-T2V-1.3B --vae Wan2.1-T2V-1.3B/Wan2.1_VAE.pth \
      --t5 Wan2.1-T2V-1.3B/models_t5_umt5-xxl-enc-bf16.pth models/oasis-wan-1.3b
  oasis-convert realesrgan RealESRGAN_x4plus.pth realesrgan-x4plus
  oasis-convert flashvsr FlashVSR_plus/turbo flashvsr-plus-turbo
  oasis-convert export --to diffusers --model oasis-mini --out transformer
  oasis-convert import --model oasis-mini --dit fine-tuned oasis-tuned
  oasis-convert export --lora --model runs/mini-stage1 --out my-lora
  oasis-convert merge --model wan-mini --lora my-lora merged
  oasis-convert decoder --model runs/fast-stage2 --weights taew2_1 oasis-fast
  oasis-convert student --model runs/stage2/model models/oasis-light
  oasis-convert average runs/seed1/model runs/seed2/model --out my-mean
  oasis-convert pack runs/stage2/model packed --precision bf16 --name my-name
  oasis-convert clip RN50.pt weights/clip_iqa.safetensors
  oasis-convert verify my-model)";

void require_folder_name(const std::string& out) {
  convert::refuse_weight_file_name(
      out, "give a name for the model folder. oasis-convert export writes single files");
}

CLI::Option* add_out(CLI::App& command, fs::path& out) {
  return command.add_option("OUT,--out,--output", out, "Model folder to create")
      ->required()
      ->each(require_folder_name);
}

CLI::Option* add_stored_precision(CLI::App& command, std::string& precision) {
  return command.add_option("--precision", precision, "Precision of the stored weights")
      ->check(CLI::IsMember({"fp32", "bf16", "fp16"}));
}

void add_credit(CLI::App& command, model::Credit& credit, const std::string& otherwise) {
  command.add_option("--name", credit.name,
                     "Model name to record in model.yaml (default: " + otherwise + ")");
  command
      .add_option("--licence", credit.licence, "Licence of the weights, to record in model.yaml")
      ->option_text("STRING");
  command
      .add_option("--provenance", credit.provenance,
                  "Training data and method, to record in model.yaml")
      ->option_text("STRING");
}

void add_init(CLI::App& command, convert::InitOptions& options) {
  command
      .add_option("--size", options.size,
                  "Architecture: nano (smallest, for tests), tiny (that of oasis-tiny), mini (a "
                  "small DiT with a rescaler), wan-1.3b, or, for benchmarking, flashvsr-v1, "
                  "flashvsr-v1.1, flashvsr-plus-base or flashvsr-plus-turbo")
      ->option_text("NAME")
      ->check(CLI::IsMember(model::new_models()));
  command
      .add_option("--like", options.like,
                  "Instead of --size, copy the architecture from this folder's model.yaml and "
                  "head_map.yaml; its weights are not read")
      ->option_text("FOLDER");
  add_stored_precision(command, options.precision);
  command.add_flag("--vae", options.vae,
                   "Give nano a small Wan VAE (encoder and decoder) instead of its light decoder; "
                   "wan-1.3b always has a VAE");
  command.add_flag("--local-heads", options.local_heads,
                   "Initialise three of every four heads to attend locally (in time, in space, or "
                   "both), for short training runs from scratch");
  command
      .add_option("--layers", options.layers, "Number of DiT blocks (default: the architecture's)")
      ->check(CLI::Range(1, 256))
      ->option_text("N");
  command.add_option("--seed", options.seed, "Random seed for the initial weights");
  add_out(command, options.out);
}

void add_one_step_options(CLI::App& command, convert::WanOptions& options) {
  command
      .add_flag("--trained", options.trained,
                "The DiT is already a one-step x4 upscaler; needs --encode-lq")
      ->needs("--dit");
  command
      .add_option("--encode-lq", options.encode_lq,
                  "Instead of the projector, use the VAE encoder on the LQ frames, upscaled by "
                  "this filter")
      ->check(CLI::IsMember({"bicubic", "bilinear"}));
  command.add_option("--timestep", options.timestep, "Timestep of the DiT (default: 799)");
  command.add_option("--sigma", options.sigma,
                     "Step size in latent - sigma * DiT(latent) (default: timestep / 1000)");
}

void add_wan(CLI::App& command, convert::WanOptions& options) {
  command
      .add_option("--dit", options.dit,
                  "DiT weights: .pth or safetensors file, index or folder. Without --dit, the DiT, "
                  "VAE and umT5 default to the files installed by oasis-models get")
      ->option_text("PATH");
  command.add_option("--dit-prefix", options.dit_prefix,
                     "If the file holds several DiTs, the one to take, such as dit_ema");
  command
      .add_option("--vae", options.vae, "Wan VAE weights: .pth file, safetensors file or folder")
      ->option_text("PATH");
  command
      .add_option("--taehv", options.taehv,
                  "TAEHV weights to use instead of the VAE decoder: .pth or safetensors file")
      ->option_text("FILE");
  command
      .add_option("--t5", options.t5,
                  "umT5 encoder weights: .pth file, safetensors file or folder (default: the "
                  "installed umT5 if "
                  "--dit is omitted too; with no umT5, the prompt embedding is zero)")
      ->option_text("PATH");
  command
      .add_option("--prompt", options.prompt,
                  "Instead of --t5, a prompt embedding [n, 4096] or [1, n, 4096]: .pth or "
                  "safetensors file")
      ->option_text("FILE")
      ->excludes("--t5");
  add_one_step_options(command, options);
  command
      .add_option(
          "--heads", options.heads,
          "Number of DiT attention heads (default: from its config.json, otherwise width / 128)")
      ->check(CLI::PositiveNumber);
  add_stored_precision(command, options.precision);
  command
      .add_option("--projector", options.projector,
                  "Projector input: the LQ frames at their own size (native_2x) or after 4x "
                  "bicubic upscaling (upsampled_8x); the paper allows either reading")
      ->check(CLI::IsMember({"native_2x", "upsampled_8x"}));
  command.add_option("--seed", options.seed, "Random seed for the projector's initial weights");
  add_credit(command, options.credit, kByHash);
  add_out(command, options.out);
}

void add_flashvsr(CLI::App& command, fs::path& folder, fs::path& out,
                  flashvsr::ConvertOptions& options) {
  command
      .add_option("FOLDER", folder, "Folder with the transformer, projector and decoder weights")
      ->required();
  add_out(command, out);
  command
      .add_option("--version", options.version,
                  "FlashVSR version; required if the files differ from the published ones")
      ->check(CLI::IsMember(flashvsr::published_versions()));
  command
      .add_option("--prompt", options.prompt,
                  "Path of posi_prompt.pth (default: in FOLDER or its parent)")
      ->option_text("FILE");
  command.add_flag(
      "--wan-vae", options.wan_vae,
      "Decode with Wan2.1_VAE.pth, which is slower and not conditioned on the LQ frames");
  add_credit(command, options.credit, kByHash);
}

void add_export(CLI::App& command, convert::ExportOptions& options) {
  command
      .add_option("--to", options.to,
                  "Tensor naming convention. For ComfyUI, export a LoRA with --to official")
      ->check(CLI::IsMember({"diffusers", "official"}));
  add_model_option(command, options.model)->required();
  command
      .add_option("--out,--output", options.out,
                  "Output file (NAME.safetensors), or a folder to create, which also gets a "
                  "config.json, the head map and, in oasis/, the rest of the model")
      ->option_text("PATH")
      ->required();
  command
      .add_option("--weights", options.weights,
                  "Weights to export; auto selects the EMA weights if the model has them")
      ->check(CLI::IsMember({"auto", "raw", "ema"}));
  add_stored_precision(command, options.precision)->default_str("as stored");
  command.add_flag(
      "--lora", options.lora,
      "Export the LoRA, for merge or diffusers' load_lora_weights; a folder also gets what else "
      "the run changed. Without this option, a folder gets the merged weights and the LoRA in "
      "lora/");
}

void add_import(CLI::App& command, convert::ImportOptions& options) {
  add_model_option(command, options.model)
      ->description(
          "Model that supplies the projector, head map and decoder: a name, a model folder, or "
          "the folder oasis/ of its export")
      ->required();
  command
      .add_option("--dit", options.dit,
                  "DiT weights with diffusers' or the official names: safetensors file, index or "
                  "folder. Merge any LoRA into them first")
      ->option_text("PATH")
      ->required();
  add_out(command, options.out);
}

void add_merge(CLI::App& command, convert::MergeOptions& options) {
  add_model_option(command, options.model)->required();
  command
      .add_option("--lora", options.lora,
                  "A LoRA run or the folder of export --lora, which also supply the run's other "
                  "parts; or a Wan2.1 LoRA in diffusers, PEFT, musubi-tuner or ComfyUI format")
      ->option_text("PATH")
      ->required();
  command.add_option("--strength", options.strength,
                     "Multiplier for the LoRA's scale. If the model contains the LoRA, -0.5 halves "
                     "it and -1 removes it");
  add_out(command, options.out);
}

void add_decoder(CLI::App& command, fs::path& model, std::string& weights, fs::path& out) {
  add_model_option(command, model)->required();
  command
      .add_option("--weights", weights,
                  "TAEHV weights: taew2_1, which is downloaded, or a .pth or safetensors file")
      ->option_text("NAME|FILE")
      ->required();
  add_offline_option(command);
  add_out(command, out);
}

void add_student(CLI::App& command, convert::StudentOptions& options) {
  add_model_option(command, options.model)->required();
  command
      .add_option("--kind", options.kind,
                  "Decoder type: light_conditional (conditioned on the LQ frames) or taehv")
      ->check(CLI::IsMember({"light_conditional", "taehv"}));
  command
      .add_option("--widths", options.widths,
                  "Channels of the decoder's four levels, such as 256,128,64,64")
      ->option_text("N,N,N,N")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->default_str("");
  command.add_option("--seed", options.seed, "Random seed for the decoder's initial weights");
  add_out(command, options.out);
}

void add_pack(CLI::App& command, convert::PackOptions& options) {
  command.add_option("MODEL", options.model, "Model name, model folder, run folder or checkpoint")
      ->required()
      ->transform(resolve_model);
  add_out(command, options.out);
  add_stored_precision(command, options.precision)
      ->description("Precision of the stored weights; fp32 also keeps the encoder, for training");
  add_credit(command, options.credit, "the name of MODEL");
}

/// Compares a model folder with the hashes in its model.yaml.
void verify(const fs::path& folder, const JsonOutput& output) {
  constexpr std::array states = {"good", "changed", "missing", "unlisted"};
  nlohmann::ordered_json files = nlohmann::ordered_json::object();
  int bad = 0;
  for (const auto& [name, state] : model::verify_files(folder)) {
    files[name] = states.at(static_cast<std::size_t>(state));
    if (state == model::FileState::changed || state == model::FileState::missing) ++bad;
    if (output.prints_text()) fmt::print("{:<28} {}\n", name, files[name].get<std::string>());
    if (const auto other = stand_in(folder / name); !other.empty()) log::warn("{} {}", name, other);
  }
  if (output.wanted) {
    const nlohmann::ordered_json result = {
        {"program", "oasis-convert"}, {"folder", folder.string()}, {"files", files}};
    write_json(result.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n",
               output.file);
  }
  if (bad == 0) return;
  throw Error(ExitCode::unreadable_input,
              fmt::format("{}: {} of the files listed in model.yaml changed or missing; copy the "
                          "folder again, or accept the current files with --update",
                          folder.string(), bad));
}

int run(int argc, char** argv) {
  bool update = false;
  std::string json, weights;
  int threads = 0;
  convert::InitOptions init;
  convert::WanOptions wan;
  convert::ExportOptions exported;
  convert::ImportOptions imported;
  convert::MergeOptions merge;
  convert::StudentOptions student;
  convert::PackOptions pack;
  flashvsr::ConvertOptions flashvsr;
  model::Credit credit;
  std::vector<fs::path> trained;
  fs::path source, out;

  CLI::App app("Converts checkpoints to and from OASIS model folders.", "oasis-convert");
  app.set_version_flag("--version", version());
  app.require_subcommand(1);
  app.fallthrough();
  app.footer(kConvertExamples);
  add_verbosity_options(app);
  add_threads_option(app, threads);
  app.option_defaults()->always_capture_default();
  add_init(
      *app.add_subcommand("init", "Create a randomly initialised model, to train from scratch"),
      init);
  add_wan(*app.add_subcommand("wan", "Convert Wan2.1, or an upscaler trained from it"), wan);
  auto* realesrgan = app.add_subcommand("realesrgan", "Convert an ESRGAN, Compact or SPAN network");
  realesrgan
      ->add_option(
          "SOURCE", source,
          "A .pth or .safetensors file, or an ncnn .param file with its .bin file next to it")
      ->required();
  add_credit(*realesrgan, credit, kByHash);
  add_out(*realesrgan, out);
  add_flashvsr(*app.add_subcommand("flashvsr", "Convert the published FlashVSR files"), source, out,
               flashvsr);
  add_export(
      *app.add_subcommand(
          "export", "Export a model's transformer or per-frame network for use in other programs"),
      exported);
  add_import(*app.add_subcommand("import", "Copy a model with a DiT that was fine-tuned elsewhere"),
             imported);
  add_merge(*app.add_subcommand("merge", "Merge a LoRA into a model's transformer"), merge);
  add_decoder(*app.add_subcommand("decoder", "Copy a model with the fast, published TAEHV decoder"),
              source, weights, out);
  add_student(*app.add_subcommand("student", "Copy a model with a new, untrained light decoder"),
              student);
  auto* average = app.add_subcommand(
      "average", "Average the (EMA) weights of training runs that started from the same model");
  average->option_defaults()->always_capture_default(false);
  average->add_option("MODELS", trained, "Two or more model folders, run folders or checkpoints")
      ->transform(resolve_model)
      ->required()
      ->expected(-2);
  average->add_option("--out,--output", out, "Model folder to create")
      ->option_text("FOLDER")
      ->required()
      ->each(require_folder_name);
  add_pack(
      *app.add_subcommand(
          "pack", "Package a model for distribution: EMA weights, without LoRA files"),
      pack);
  auto* clip = app.add_subcommand(
      "clip", "Convert CLIP's RN50.pt to clip_iqa.safetensors, for oasis-eval's CLIP-IQA");
  clip->add_option("RN50", source, "OpenAI's RN50.pt, or timm's file of it; its hash is verified")
      ->required();
  clip->add_option("OUT,--out,--output", out,
                   "Output file: clip_iqa.safetensors in the weights folder")
      ->required();
  auto* check =
      app.add_subcommand("verify", "Check a model folder against the hashes in its model.yaml");
  check->add_flag("--update", update,
                  "First update model.yaml with the hashes of the current files");
  add_json_option(*check, json, "Result");
  check->add_option("DIR", source, "Model folder")->required();
  if (!parse_command_line(app, "oasis-convert", argc, argv)) return 0;
  set_threads(thread_count(threads));

  const std::string command = app.get_subcommands().front()->get_name();
  install_interrupt_handlers();
  leave_work_when_interrupted();
  const ModelWriting writing({.interruptible = true, .hashes_writes = command != "export"});
  if (command == "init") convert::initialise(init);
  if (command == "wan") convert::from_wan(wan);
  if (command == "realesrgan") {
    credit = convert::credit_of(source, out, credit);
    realesrgan::convert_realesrgan(source, out, credit);
    convert::warn_of_licence(out, credit);
  }
  if (command == "flashvsr") flashvsr::convert_flashvsr(source, out, flashvsr);
  if (command == "export") convert::export_weights(exported);
  if (command == "import") convert::import_dit(imported);
  if (command == "merge") convert::merge(merge);
  if (command == "decoder") convert::use_taehv(source, weights, out);
  if (command == "student") convert::replace_decoder(student);
  if (command == "average") convert::average(trained, out);
  if (command == "pack") convert::pack(pack);
  if (command == "clip") convert::clip_for_iqa(source, out);
  if (command == "verify") {
    if (update) {
      model::update_hashes(source);
      log::info("{}: updated the hashes in model.yaml", source.string());
    }
    verify(source, json_output(*check, json));
  }
  return 0;
}

}  // namespace
}  // namespace oasis::cli

int main(int argc, char** argv) {
  return oasis::run_program([&] { return oasis::cli::run(argc, argv); },
                            "free some memory, or convert on a machine with more");
}
