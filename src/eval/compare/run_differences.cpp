#include "eval/compare/run_differences.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <set>
#include <system_error>
#include <utility>

#include "core/files/input_identity.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

using config::Effect;
using config::Settings;

/// Lists the keys that differ between two runs. Where both have hashed what a key names, the hashes
/// decide.
std::set<std::string> differing_keys(const Settings& a, const Settings& b, Effect least) {
  std::set<std::string> keys;
  for (const config::Change& change : changes(a, b, least)) keys.insert(change.key);
  for (const auto& [key, ours] : a) {
    if (ours.content.empty() || !b.contains(key) || b.at(key).content.empty()) continue;
    keys.erase(key);
    if (ours.content != b.at(key).content) keys.insert(key);
  }
  return keys;
}

std::uintmax_t bytes_below(const std::filesystem::path& folder) {
  std::uintmax_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(folder, error), end; entry != end;
       entry.increment(error)) {
    if (const auto size = entry->file_size(error); !error) bytes += size;
  }
  return bytes;
}

/// Whether the paths under `key` differ only because the runs were trained in different places.
bool has_only_moved(const std::string& key, const Settings& a, const Settings& b) {
  if (!a.contains(key) || !b.contains(key) || !a.at(key).is_movable) return false;
  if (!a.at(key).content.empty() && !b.at(key).content.empty()) return false;
  const std::filesystem::path ours = text_of(a, key), theirs = text_of(b, key);
  std::error_code error;
  if (equivalent(ours, theirs, error)) return true;
  if (is_directory(ours, error) && is_directory(theirs, error)) {
    const std::uintmax_t bytes = bytes_below(ours);
    return bytes > 0 && bytes == bytes_below(theirs);
  }
  const bool has_both = exists(ours, error) && exists(theirs, error);
  return ours.filename() == theirs.filename() &&
         (!has_both || total_bytes(ours) == total_bytes(theirs));
}

void refuse_repeated_run(const Source& a, const Source& b) {
  const auto has_set = [&b](const auto& result) { return b.results.contains(result.first); };
  if (std::ranges::none_of(a.results, has_set)) return;
  throw Error(ExitCode::usage,
              fmt::format("--compare: {} and {} have the same settings and the same seed, {}, so "
                          "they are not two seeds of {}. Leave one out, give it another name, or "
                          "train it with another seed",
                          a.path.string(), b.path.string(), text_of(a.settings, "seed"), a.label));
}

/// Returns the value of `key` in `run`, with its hash if a run has other content under that value.
std::string shown_value(const std::string& key, const Source& run,
                        const std::vector<Source>& sources) {
  if (!run.settings.contains(key)) return "not set";
  const config::Setting& ours = run.settings.at(key);
  const bool is_ambiguous = std::ranges::any_of(sources, [&](const Source& other) {
    const auto theirs = other.settings.find(key);
    return theirs != other.settings.end() && theirs->second.value == ours.value &&
           theirs->second.content != ours.content;
  });
  if (!is_ambiguous || ours.content.empty()) return ours.value;
  return fmt::format("{} [hash {:.8}]", ours.value, ours.content);
}

/// Returns the row of `key`, or one row for each seed if the runs of a method differ in it.
std::vector<std::vector<std::string>> rows_of_key(const std::string& key,
                                                  const std::vector<std::string>& methods,
                                                  const std::vector<Source>& sources) {
  using Values = std::map<std::string, std::set<std::string>>;  // by method
  Values of_all;
  std::map<std::pair<std::size_t, std::string>, Values> by_seed;  // in the order of the numbers
  for (const Source& run : sources) {
    if (run.settings.empty()) continue;
    const std::string value = shown_value(key, run, sources), seed = text_of(run.settings, "seed");
    of_all[run.label].insert(value);
    by_seed[{seed.size(), seed}][run.label].insert(value);
  }
  std::vector<std::vector<std::string>> rows;
  const auto add_row = [&](const std::string& title, Values& values) {
    auto& row = rows.emplace_back(1, title);
    for (const auto& method : methods)
      row.push_back(fmt::to_string(fmt::join(values[method], ", ")));
  };
  if (std::ranges::all_of(of_all, [](const auto& method) { return method.second.size() == 1; })) {
    add_row(key, of_all);
    return rows;
  }
  for (auto& [seed, values] : by_seed)
    add_row(fmt::format("{} (seed {})", key, seed.second), values);
  return rows;
}

}  // namespace

std::map<std::string, std::vector<std::string>> mixed_keys(const std::vector<Source>& sources) {
  std::map<std::string, std::set<std::string>> mixed;
  for (auto a = sources.begin(); a != sources.end(); ++a) {
    for (auto b = a + 1; b != sources.end() && b->label == a->label; ++b) {
      if (a->settings.empty() || b->settings.empty()) continue;
      std::set<std::string> keys = differing_keys(a->settings, b->settings, Effect::weights);
      std::erase_if(keys, [&](const std::string& key) {
        return has_only_moved(key, a->settings, b->settings);
      });
      if (keys.empty()) refuse_repeated_run(*a, *b);
      for (const char* key : {"seed", "start", "head_map"}) keys.erase(key);
      if (!keys.empty()) mixed[a->label].merge(keys);
    }
  }
  std::map<std::string, std::vector<std::string>> lists;
  for (const auto& [method, keys] : mixed) lists[method].assign(keys.begin(), keys.end());
  return lists;
}

std::vector<std::vector<std::string>> differing_settings(const std::vector<Source>& sources) {
  std::vector<std::string> methods;
  std::set<std::string> keys;
  for (auto a = sources.begin(); a != sources.end(); ++a) {
    if (a->settings.empty()) continue;
    if (methods.empty() || methods.back() != a->label) methods.push_back(a->label);
    for (auto b = a + 1; b != sources.end(); ++b) {
      if (!b->settings.empty()) keys.merge(differing_keys(a->settings, b->settings, Effect::none));
    }
  }
  for (const char* key : {"seed", "output"}) keys.erase(key);
  if (keys.empty()) return {};
  std::vector<std::vector<std::string>> rows = {{"setting"}};
  rows.front().insert(rows.front().end(), methods.begin(), methods.end());
  for (const std::string& key : keys) {
    std::ranges::move(rows_of_key(key, methods, sources), std::back_inserter(rows));
  }
  return rows;
}

}  // namespace oasis::eval
