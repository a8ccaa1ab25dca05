#pragma once

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "catalogue/install.h"
#include "catalogue/usual_paths.h"
#include "cli/command_line.h"
#include "config/yaml_merge.h"
#include "core/progress.h"
#include "core/url.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::cli {

/// Adds an option that takes a positive number, and shows its default in the help.
template <typename Number>
CLI::Option* add_number(CLI::App& app, const char* name, Number& value, const char* what) {
  return app.add_option(name, value, what)->check(CLI::PositiveNumber)->capture_default_str();
}

// Options that mean the same in every program that has them.

inline void add_precision_option(CLI::App& app, std::string& precision) {
  app.add_option("--precision", precision,
                 "Compute precision: fp32, bf16 or fp16 (default: bf16 on GPUs and CPUs with "
                 "native bf16 support, otherwise fp32; for videos on Turing GPUs, per-frame "
                 "models use fp16)");
}

inline CLI::Option* add_decoder_conv_option(CLI::App& app, std::string& algorithm) {
  return app
      .add_option(
          "--decoder-conv", algorithm,
          "Convolutions of the OASIS model's Wan decoder on a GPU in bf16 or fp16: winograd "
          "(default; half the multiplications, in fp16) or direct")
      ->check(CLI::IsMember({"winograd", "direct"}))
      ->option_text("NAME");
}

inline CLI::Option* add_edited_adapter_option(CLI::App& app, bool& allow) {
  return app.add_flag("--allow-edited-adapter", allow,
                      "Run a model even if its adapter's code has changed since it was trained");
}

inline CLI::Option* add_device_option(CLI::App& app, std::string& device) {
  return app.add_option("--device", device,
                        "cpu, cuda or cuda:N (default: a GPU if one is available)");
}

inline void add_threads_option(CLI::App& app, int& threads) {
  app.add_option("--threads", threads,
                 "Number of CPU threads (default: OMP_NUM_THREADS, or the physical cores)")
      ->check(CLI::Range(0, 4096));
}

/// Adds `--quiet` and `--verbose`, which take effect as soon as they are parsed.
inline void add_verbosity_options(CLI::App& app) {
  app.add_flag_callback(
      "--verbose", [] { log::set_level(log::Level::debug); }, "Also print debug messages");
  app.add_flag_callback(
      "--quiet",
      [] {
        log::set_level(log::Level::warn);
        Progress::silence(true);
      },
      "Print only warnings and errors");
}

inline void add_offline_option(CLI::App& app) {
  app.add_flag_callback(
      "--offline", [] { catalogue::allow_downloads(false); },
      "Never download; use only the models that are installed");
}

/// These resolve a model name or a sample name to a path, for `CLI::Option::transform`.
inline std::string resolve_model(const std::string& name) { return catalogue::model_folder(name); }
inline std::string resolve_sample(const std::string& path) { return catalogue::sample_path(path); }

/// Adds `--model`, which takes a name or a path, and stores the resolved path in `folder`.
inline CLI::Option* add_model_option(CLI::App& app, std::filesystem::path& folder) {
  return app
      .add_option("--model", folder,
                  "Model name (see oasis-models list), model folder, run folder or checkpoint")
      ->transform(resolve_model);
}

/// Adds `--json [FILE]`. `what` names the output in the help text: "Report", "Results".
inline void add_json_option(CLI::App& app, std::string& json, const std::string& what) {
  app.add_option(
         "--json", json,
         what + " in JSON format: to FILE, or to standard output if --json is the last argument")
      ->expected(0, 1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
      ->transform([](const std::string& file) { return file == "/dev/stdout" ? "" : file; })
      ->option_text("[FILE]");
}

/// The parsed value of `--json [FILE]`.
struct JsonOutput {
  bool wanted = false;
  std::string file;  ///< empty: standard output

  bool prints_text() const { return !wanted || !file.empty(); }
};

inline JsonOutput json_output(const CLI::App& app, const std::string& value) {
  return {app.count("--json") > 0, value};
}

/// Adds `--out` to a command whose output folder is a configuration key. Call this after adding
/// `--set`, because that option replaces `overrides`.
inline void add_output_key_option(CLI::App& app, std::vector<std::string>& overrides) {
  app.add_option_function<std::string>(
         "--out,--output",
         [&overrides](const std::string& folder) {
           overrides.push_back("output=" + (folder.empty() ? "" : config::quoted_yaml(folder)));
         },
         "Output folder; overrides the key output")
      ->option_text("FOLDER");
}

/// Writes the `--json` output to `file` or, if that is empty, to standard output.
inline void write_json(std::string text, const std::string& file) {
  text = without_secrets(std::move(text));
  if (file.empty()) {
    fmt::print("{}", text);
  } else if (std::ofstream stream(file); !(stream << text << std::flush)) {
    throw Error(fmt::format("--json: cannot write {}", file));
  }
}

inline void add_define_option(CLI::App& app, std::vector<std::string>& definitions) {
  app.add_option("--define", definitions,
                 "Define an attention pattern by its mask, as in 'temporal=dy == 0 and dx == 0' "
                 "(docs/attention-patterns.md); may be repeated")
      ->allow_extra_args(false)
      ->check([](const std::string& text) {
        return text.find('=') == std::string::npos ? "expected NAME=EXPRESSION" : "";
      })
      ->option_text("NAME=EXPRESSION");
}

}  // namespace oasis::cli
