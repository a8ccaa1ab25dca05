// Models and weights by name: what there is, fetched, checked, removed.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "catalogue/catalogue.h"
#include "catalogue/fetch.h"
#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "cli/common_options.h"
#include "convert/download_weights.h"
#include "core/format_size.h"
#include "core/interrupt.h"
#include "core/program.h"
#include "model/family.h"
#include "oasis/core/error.h"
#include "oasis/core/version.h"

namespace oasis::cli {
namespace {

using catalogue::Catalogue;
using catalogue::Entry;

constexpr const char* models_examples = R"(Examples:
  oasis-models list
  oasis-models get realesrgan-x4plus
      Download a model now instead of on first use.
  oasis-models get lpips-alex lpips-vgg dists dover clip-iqa raft
      Download the weights for all of oasis-eval's metrics.
  oasis-models default realesr-animevideov3
      Use this model when oasis-infer has no --model; "none" undoes that.
  oasis-models default runs/stage2/model
      Make a model that you trained the default.

Models are stored in ~/.cache/oasis/models, or in OASIS_MODELS_DIR. For offline
use, put the published files in ~/.cache/oasis/downloads, or in
OASIS_DOWNLOADS_DIR. To add models of your own, list them in
~/.config/oasis/catalogue.yaml, in the format of models/catalogue.yaml.)";

std::string state_of(const Entry& entry) {
  if (!catalogue::installed(entry).empty()) {
    return "installed, " + format_size(catalogue::installed_size(entry));
  }
  if (!catalogue::saved_weights(entry).empty()) return "in " + entry.folder.string();
  if (entry.sources.empty()) return "missing from " + entry.folder.string();
  const auto size = catalogue::download_size(entry.sources.front());
  return size > 0 ? format_size(size) + " to download" : "not installed";
}

void print_section(const Catalogue& all, bool upscales, const std::string& title) {
  const std::string chosen = catalogue::default_model();
  fmt::print("{}\n", title);
  if (upscales && (chosen == "auto" || std::filesystem::path(chosen).is_absolute())) {
    fmt::print("\n  {}  (your default)\n", chosen);
  }
  for (const Entry& entry : all.entries()) {
    if (entry.upscales != upscales) continue;
    fmt::print("\n  {:<25} {:<4}{}{}\n", entry.name,
               upscales ? fmt::format("x{}", entry.scale) : "", state_of(entry),
               entry.name == chosen ? "  (your default)" : "");
    fmt::print("      {}\n", entry.summary);
    fmt::print("      {} · {}{}\n", entry.author, entry.licence,
               entry.needs.empty() ? "" : " · needs " + entry.needs);
  }
}

nlohmann::json as_json(const Catalogue& all) {
  auto list = nlohmann::json::array();
  for (const Entry& entry : all.entries()) {
    const std::filesystem::path saved = catalogue::saved_weights(entry);
    list.push_back({{"name", entry.name},
                    {"upscales", entry.upscales},
                    {"scale", entry.upscales ? nlohmann::json(entry.scale) : nlohmann::json()},
                    {"folder", (saved.empty() ? catalogue::installed(entry) : saved).string()},
                    {"download_bytes",
                     entry.sources.empty() ? 0 : catalogue::download_size(entry.sources.front())},
                    {"summary", entry.summary},
                    {"needs", entry.needs},
                    {"author", entry.author},
                    {"licence", entry.licence}});
  }
  return list;
}

/// Whether all files are as they came.
bool verify(const Catalogue& all) {
  bool good = true;
  for (const Entry& entry : all.entries()) {
    if (catalogue::installed(entry).empty()) continue;
    const auto changed = catalogue::changed_files(entry);
    fmt::print("{:<23} {}\n", entry.name,
               changed.empty() ? "good" : fmt::format("CHANGED: {}", fmt::join(changed, ", ")));
    if (changed.empty()) continue;
    good = false;
    if (entry.sources.empty()) {
      fmt::print("  to repair it, restore these files in {} from a copy or a new installation\n",
                 entry.folder.string());
    } else {
      fmt::print("  to download it again: oasis-models get {}\n", entry.name);
    }
  }
  return good;
}

/// Lists the entry's files in the Hugging Face cache, which other programs may still use.
void print_remaining_files(const Entry& entry) {
  std::map<std::string, std::int64_t> commands;
  for (const auto& files : entry.sources) {
    for (const catalogue::File& file : files) {
      commands.merge(catalogue::hub_removal_commands(file.archive ? *file.archive : file));
    }
  }
  if (commands.empty()) return;
  fmt::print(
      "  Files remain in the shared Hugging Face cache. These commands free the space\n"
      "  (uvx comes with uv, and installs nothing into your Python environment):\n");
  for (const auto& [command, size] : commands) {
    fmt::print("  {:>8}  {}{}\n", format_size(size), command.starts_with("hf ") ? "uvx " : "",
               command);
  }
}

void remove(const Catalogue& all, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    catalogue::remove(all.at(name));
    fmt::print("{}: removed\n", name);
    print_remaining_files(all.at(name));
  }
}

void choose(const Catalogue& all, const std::string& name) {
  const auto location = catalogue::locate_model(name);
  const bool is_word =
      (name == "auto" || name == "none") && location.path.empty() && !location.entry;
  const bool known = is_word || model::family_without_files(name) != nullptr;
  if (!known && !location.entry) {
    catalogue::find_model(name);  // complains if it is none
    catalogue::set_default_model(std::filesystem::absolute(name).lexically_normal());
    return;
  }
  if (!known && !all.at(name).upscales) {
    throw Error(ExitCode::usage, fmt::format("{} is not an upscaling model", name));
  }
  catalogue::set_default_model(is_word && name == "none" ? "" : name);
}

int run_models(int argc, char** argv) {
  std::vector<std::string> names;
  std::string choice, json;
  CLI::App app("Lists, downloads, verifies and removes models and weights.", "oasis-models");
  app.set_version_flag("--version", "oasis-models " + version());
  app.require_subcommand(1);
  app.fallthrough();
  app.footer(models_examples);
  add_offline_option(app);
  add_verbosity_options(app);
  auto* list = app.add_subcommand("list", "List the installed and downloadable models");
  add_json_option(*list, json, "Model list");
  auto* fetch = app.add_subcommand(
      "get", "Download models that are missing or damaged, and print their folders");
  auto* check = app.add_subcommand("verify", "Check the installed files against their hashes");
  auto* drop = app.add_subcommand("remove", "Delete downloaded models");
  for (auto* command : {fetch, drop}) {
    command->add_option("NAME", names, "Names, as shown by oasis-models list")->required();
  }
  auto* settle =
      app.add_subcommand("default", "Set the model that oasis-infer uses without --model");
  settle
      ->add_option("NAME", choice, "Model name, model folder, weight file, bicubic, auto, or none")
      ->required();
  if (!parse_command_line(app, "oasis-models", argc, argv)) return 0;
  install_interrupt_handlers();

  const auto all = Catalogue::load();
  if (*fetch) convert::download_weights(names);
  if (*drop) remove(all, names);
  if (*settle) choose(all, choice);
  if (*check) return static_cast<int>(verify(all) ? ExitCode::done : ExitCode::failed);
  if (*list && list->count("--json") > 0) {
    write_json(as_json(all).dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n",
               json);
  } else if (*list) {
    print_section(all, true, "Models (--model NAME)");
    print_section(all, false, "\nWeights for training and evaluation");
  }
  return 0;
}

}  // namespace
}  // namespace oasis::cli

int main(int argc, char** argv) {
  return oasis::run_program([&] { return oasis::cli::run_models(argc, argv); },
                            "free some memory, or download on a machine with more");
}
