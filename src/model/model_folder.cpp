#include "model/model_folder.h"

#include <fmt/format.h>

#include <cstdint>
#include <fstream>
#include <optional>
#include <string_view>

#include "config/description.h"
#include "core/files/file_hash.h"
#include "core/files/hash_cache.h"
#include "core/files/model_writing.h"
#include "core/files/stand_in.h"
#include "core/files/write_file.h"
#include "model/older_cards.h"
#include "model/private_names.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

using config::ConfigNode;

[[noreturn]] void refuse(const std::filesystem::path& path, const std::string& why) {
  throw Error(ExitCode::unreadable_input, fmt::format("{}: {}", path.string(), why));
}

/// Small files are read every time, which is quick and also notices a damaged disk.
std::string current_hash(const std::filesystem::path& file) {
  constexpr std::uintmax_t least_cached_bytes = std::uintmax_t{16} << 20;
  if (!is_regular_file(file) || file_size(file) < least_cached_bytes) return file_hash(file);
  std::optional<ModelWriting> shows_progress;
  if (!ModelWriting::is_open()) shows_progress.emplace(ModelWriting::Options{});
  return known_hashes().hash(file);
}

/// Returns the lines of model.yaml that list the folder's weight files as they are now.
std::string files_section(const std::filesystem::path& folder) {
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() == ".safetensors") {
      files[entry.path().filename().string()] = current_hash(entry.path());
    }
  }
  std::string text = files.empty() ? "" : "files:\n";
  for (const auto& [name, hash] : files) text += fmt::format("  {}: {}\n", name, hash);
  return text;
}

/// Names of files in the folder itself, hashes as `file_hash` gives them.
std::map<std::string, std::string> read_files(const ConfigNode& node) {
  constexpr std::string_view prefix = "sha256:";
  constexpr std::string_view digits = "0123456789abcdef";
  std::map<std::string, std::string> files;
  for (const std::string& name : node.keys()) {
    if (name.find('/') != std::string::npos || name == "..") {
      node.fail(name, fmt::format("'{}' must be a file directly inside the model folder", name));
    }
    const std::string hash = node.text(name);
    if (hash.size() != prefix.size() + 64 || !hash.starts_with(prefix) ||
        hash.find_first_not_of(digits, prefix.size()) != std::string::npos) {
      node.fail(name, fmt::format("'{}' should have 'sha256:' and 64 hexadecimal digits", name));
    }
    files[name] = hash;
  }
  return files;
}

ConfigNode load_yaml(const std::filesystem::path& folder) {
  const auto path = folder / "model.yaml";
  if (!std::filesystem::is_regular_file(path)) {
    throw Error(ExitCode::usage,
                fmt::format("{}: not a model folder (model.yaml is missing)", folder.string()));
  }
  ConfigNode node = ConfigNode::load(path);
  if (node.integer("format") != 1) node.fail("format", "this program reads format 1 only");
  return node;
}

ModelCard read_card(const ConfigNode& node) {
  ModelCard card;
  card.name = config::read_description(node, "name");
  card.network = node.text("network", "");
  card.family = node.text("family", card.network.empty() ? card.family : "realesrgan");
  card.trained = node.boolean("trained");
  card.licence = node.text("licence", "");
  card.provenance = node.text("provenance", "");
  card.precision = node.text("precision", card.precision);
  card.scale = node.integer("scale", card.scale);
  if (!is_scale(card.scale)) node.fail("scale", "scale should be 1, 2, 3, 4 or 8");
  if (node.has("files")) card.files = read_files(node.child("files"));
  if (node.has("origin")) {
    const ConfigNode origin = node.child("origin");
    // The file stores the inherited name, so that a name that the user has edited counts as new.
    card.origin = ModelOrigin{.inherits_name = origin.text("inherited_name", "") == card.name};
    if (origin.has("step")) card.origin.step = origin.integer("step");
    origin.reject_unknown();
  } else {
    card.origin = origin_in_provenance(card);
  }
  return card;
}

std::string origin_line(const ModelOrigin& origin, const std::string& name) {
  return fmt::format("origin: {{{}inherited_name: {:?}}}\n",
                     origin.step ? fmt::format("step: {}, ", *origin.step) : "",
                     origin.inherits_name ? name : "");
}

}  // namespace

bool is_scale(std::int64_t scale) { return (scale >= 1 && scale <= 4) || scale == 8; }

bool holds_model(const std::filesystem::path& folder) {
  std::error_code error;
  return exists(folder / "model.yaml", error) || released_custom_card(folder).has_value();
}

ModelFolder::ModelFolder(const std::filesystem::path& folder) : path(folder) {
  const std::optional<ModelCard> released = released_custom_card(folder);
  if (!released) yaml = std::make_shared<const ConfigNode>(load_yaml(folder));
  card = released ? *released : read_card(*yaml);
}

ModelFolder ModelFolder::without_files(const std::string& family) {
  ModelFolder folder;
  folder.card.name = folder.card.family = family;
  return folder;
}

void write_model_card(const std::filesystem::path& folder, ModelCard card,
                      const std::string& architecture) {
  card.provenance = without_teacher_path(card.provenance);
  std::string text = fmt::format(
      "format: 1\nname: {:?}\ntrained: {}\nlicence: {:?}\nprovenance: {:?}\nprecision: {}\nscale: "
      "{}\n",
      card.name, card.trained, card.licence, card.provenance, card.precision, card.scale);
  if (card.origin != kNoOrigin || origin_in_provenance(card) != kNoOrigin) {
    text += origin_line(card.origin, card.name);
  }
  if (!card.network.empty()) {
    text += fmt::format("network: {}\n", card.network);
  } else if (card.family != "oasis") {
    text += fmt::format("family: {}\n", card.family);
  }
  write_file(folder / "model.yaml", text + architecture + files_section(folder));
}

void update_hashes(const ModelFolder& model) {
  if (!model.yaml) return;  // The oldest custom models record no hashes.
  std::ifstream card(model.path / "model.yaml");
  std::string text;
  bool in_files = false;
  for (std::string line; std::getline(card, line);) {
    if (line.find_first_not_of(" \t\r#") == 0) in_files = line.starts_with("files:");
    if (!in_files) text += line + "\n";
  }
  write_file(model.path / "model.yaml", text + files_section(model.path));
}

void record_training_step(const std::filesystem::path& folder, std::int64_t step) {
  std::string text;
  std::getline(std::ifstream(folder / "model.yaml"), text, '\0');
  const std::string lead = "\norigin: {";
  const std::size_t position = text.find(lead + "inherited_name");
  if (position == std::string::npos) return;
  write_file(folder / "model.yaml",
             text.insert(position + lead.size(), fmt::format("step: {}, ", step)));
}

std::vector<FileStatus> verify_files(const ModelFolder& model) {
  const auto& [folder, about, yaml, checkpoint] = model;
  std::vector<FileStatus> result;
  // A weight file's card was made from it, and a checkpoint was verified when it was located.
  if (checkpoint || std::filesystem::is_regular_file(folder)) {
    return {{folder.filename().string(), FileState::good}};
  }
  for (const auto& [name, hash] : about.files) {
    if (!std::filesystem::is_regular_file(folder / name)) {
      result.push_back({name, FileState::missing});
    } else {
      const bool same = file_hash(folder / name) == hash;
      result.push_back({name, same ? FileState::good : FileState::changed});
    }
  }
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    const std::string name = entry.path().filename().string();
    if (entry.path().extension() == ".safetensors" && !about.files.contains(name)) {
      result.push_back({name, FileState::unlisted});
    }
  }
  return result;
}

void check_files(const ModelFolder& model) {
  for (const auto& [name, hash] : model.card.files) {
    const auto path = model.path / name;
    if (!std::filesystem::is_regular_file(path)) {
      // Training reads it, upscaling does not, and it is large.
      if (name == "vae_encoder.safetensors") continue;
      refuse(path, "model.yaml lists this file, but it is missing: copy the whole model folder");
    }
    if (const std::string other = stand_in(path); !other.empty()) refuse(path, other);
  }
}

std::filesystem::path verified_file(const ModelFolder& model, const std::string& name) {
  std::filesystem::path path = model.path / name;
  const auto listed = model.card.files.find(name);
  // The reader reports a missing file.
  if (listed == model.card.files.end() || !std::filesystem::is_regular_file(path)) return path;
  if (current_hash(path) == listed->second) return path;
  if (const std::string other = stand_in(path); !other.empty()) refuse(path, other);
  refuse(path,
         "its hash differs from the one in model.yaml: copy the model folder again or, if the "
         "change is intended, run oasis-convert verify --update on the folder");
}

}  // namespace oasis::model
