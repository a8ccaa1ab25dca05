#include "catalogue/locate_model.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "catalogue/install.h"
#include "catalogue/saved_runs.h"

namespace oasis::catalogue {

namespace fs = std::filesystem;

namespace {

ModelLocation location_of(const std::optional<model::ModelFolder>& saved) {
  if (!saved) return {};
  return {saved->path, {}, saved->checkpoint ? saved : std::nullopt};
}

}  // namespace

ModelLocation locate_model(const std::string& name) {
  if (const auto pinned = pinned_model(name)) return location_of(pinned);
  std::error_code error;
  if (fs::exists(fs::path(name) / "model.yaml", error)) return {name, {}};
  const bool is_file = fs::is_regular_file(name, error);
  if (name.find('/') == std::string::npos) {
    // A file or run in the working directory does not hide the model of exactly that name.
    const auto known = Catalogue::load();
    const Entry* entry = fs::exists(name, error) ? known.find(name) : known.find_loosely(name);
    if (entry != nullptr) return {entry->upscales ? installed(*entry) : fs::path(), *entry};
  }
  return is_file ? ModelLocation{name} : location_of(model_of_run(name));
}

std::string nearest_model(const std::string& name) {
  std::vector<std::string> names = runs_near(name);
  const auto known = Catalogue::load();
  for (const Entry& entry : known.entries()) {
    if (entry.upscales) names.push_back(entry.name);
  }
  const fs::path path(name);
  for (const fs::path& reading :
       {path, "runs" / path, path.filename() == "model" ? path.parent_path() : path.filename()}) {
    if (std::string near = config::nearest_name(reading, names); !near.empty()) return near;
  }
  return "";
}

std::string suggest_models(const std::string& name) {
  constexpr std::size_t most = 8;
  const std::string near = nearest_model(name);
  std::string text = near.empty() ? "" : fmt::format("; did you mean '{}'?", near);
  std::vector<std::string> runs = runs_near(name);
  if (runs.size() > most) {
    runs.resize(most);
    runs.emplace_back("...");
  }
  if (!runs.empty()) text += fmt::format(" (saved runs: {})", fmt::join(runs, ", "));
  return text;
}

}  // namespace oasis::catalogue
