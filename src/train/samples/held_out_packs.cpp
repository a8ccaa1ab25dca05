#include "train/samples/held_out_packs.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "core/files/input_identity.h"
#include "core/files/utf8_name.h"
#include "core/short_list.h"
#include "data/media/checks/held_out.h"
#include "data/media/clip_search.h"
#include "data/media/exclusion.h"
#include "data/media/packed_set.h"
#include "data/pack_record.h"
#include "data/packed_samples.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"
#include "train/run/failure_of.h"
#include "train/samples/held_out_clips.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// A clip from which packed samples were cut.
struct PackedClip {
  fs::path pack, source;
  std::uintmax_t bytes = 0;                  ///< 0 if only the file name is known
  std::optional<std::string> relative = {};  ///< the name in its dataset, if the pack records it
  std::string hash = {};                     ///< of its content, if the pack records it
  std::optional<data::HeldOutClip> held_out = {};

  fs::path name() const { return pack / source.filename(); }
};

/// The file names of a pack's clips that have one size.
struct ClipsOfOneSize {
  std::set<std::string> all;
  std::set<std::string> unidentified;  ///< those that have no hash, and whose file is gone
};

struct PackSources {
  std::vector<PackedClip> clips;
  /// The hashes of all files from which each pack was cut, if it records them.
  std::map<fs::path, std::set<std::string>> inputs;
  std::map<std::pair<fs::path, std::uintmax_t>, ClipsOfOneSize> by_size;  ///< by pack and size
  std::set<std::string> guessed;  ///< the clips that `guess_is_copy` could not be sure of
};

bool source_exists(const PackedClip& clip) {
  std::error_code error;
  return fs::exists(clip.source, error);
}

PackSources read_pack_sources(const fs::path& dataset) {
  PackSources sources;
  std::map<fs::path, data::PackedClips> packs;
  std::map<fs::path, data::PackedNames> names;
  std::map<fs::path, data::PackedHashes> hashes;
  std::set<fs::path> unrecorded;
  for (const fs::path& path : data::packed_shards(dataset)) {
    const fs::path pack = path.parent_path();
    if (packs.try_emplace(pack).second) {
      failure_of([&] {
        packs[pack] = data::recorded_clips(pack);
        names[pack] = data::recorded_names(pack);
        hashes[pack] = data::recorded_hashes(pack);
        for (const std::string& record : data::recorded_inputs(pack)) {
          sources.inputs[pack].insert(record.substr(record.find('/') + 1));
        }
      });
      if (packs[pack].empty()) unrecorded.insert(pack);
    }
    if (!unrecorded.contains(pack)) continue;
    const checkpoint::SafetensorsFile shard = checkpoint::read_safetensors(path);
    for (const auto& [key, text] : shard.metadata()) {
      if (key.starts_with("origin.")) packs[pack].emplace(data::clip_of_origin(text), 0);
    }
  }
  for (const auto& [pack, clips] : packs) {
    for (const auto& [path, bytes] : clips) {
      PackedClip& clip = sources.clips.emplace_back(PackedClip{pack, path, bytes});
      if (names[pack].contains(path)) clip.relative = names[pack][path];
      clip.hash = hashes[pack][path];
      ClipsOfOneSize& same_size = sources.by_size[{pack, bytes}];
      const std::string name = utf8_name(clip.source.filename());
      same_size.all.insert(name);
      if (clip.hash.empty() && !source_exists(clip)) same_size.unidentified.insert(name);
    }
  }
  return sources;
}

/// Guesses whether `clip`, whose file is gone, had the content `hash` of the file `name`. Packs of
/// releases 0.8.0 to 0.16.0 list the hashes of their inputs, but not which clip had which.
/// Uncompressed clips often have equal sizes, so a clip of that name rules the others out.
bool guess_is_copy(PackSources& sources, const PackedClip& clip, const std::string& name,
                   const std::string& hash) {
  if (!sources.inputs.at(clip.pack).contains(hash)) return false;
  const ClipsOfOneSize& same_size = sources.by_size.at({clip.pack, clip.bytes});
  const bool is_copy = utf8_name(clip.source.filename()) == name || !same_size.all.contains(name);
  if (!is_copy || same_size.unidentified.size() > 1) sources.guessed.insert(clip.name());
  return is_copy;
}

/// Whether `held`, which has as many bytes as `clip`, is that clip or an exact copy of it.
bool is_same_clip(PackSources& sources, const PackedClip& clip, const InputIdentity& held) {
  if (!clip.hash.empty()) return clip.hash == held.content();
  if (source_exists(clip)) {
    std::error_code error;
    return fs::equivalent(clip.source, held.path(), error) ||
           InputIdentity(clip.source, media::is_image_file).content() == held.content();
  }
  const std::string name = utf8_name(held.path().filename());
  if (!sources.inputs.contains(clip.pack)) return utf8_name(clip.source.filename()) == name;
  return guess_is_copy(sources, clip, name, held.content());
}

/// Returns the index of a test clip that `oasis-data pack --whole` made from `clip`.
std::optional<std::size_t> test_clip_made_from(PackSources& sources, const PackedClip& clip,
                                               data::SetSources& of_tests) {
  if (const auto twin = of_tests.with_hash(clip.hash)) return twin;
  // A photo may be one frame of a source, which its own hash does not show.
  if ((clip.hash.empty() || media::is_image_file(clip.source)) && source_exists(clip)) {
    return of_tests.made_from(clip.source);
  }
  std::function<bool(const data::SetSource&)> has_content;
  if (!clip.hash.empty() || sources.inputs.contains(clip.pack)) {
    has_content = [&](const data::SetSource& source) {
      return clip.hash.empty() && guess_is_copy(sources, clip, source.file_name, source.hash);
    };
  }
  return of_tests.made_from(clip.source, clip.bytes, has_content);
}

/// Marks the packed clips that are among `held`, the clips of the configuration `key`.
void hold_out_set(PackSources& sources, const std::vector<fs::path>& held, const std::string& key,
                  const Warn& warn) {
  std::multimap<std::uintmax_t, InputIdentity> by_size;
  std::set<fs::path> names;
  for (const fs::path& path : held) {
    by_size.emplace(total_bytes(path), InputIdentity(path, media::is_image_file));
    names.insert(path.filename());
  }
  std::map<PackedClip*, fs::path> twins;
  std::vector<std::string> namesakes;
  for (PackedClip& clip : sources.clips) {
    if (clip.bytes == 0) {
      if (names.contains(clip.source.filename())) namesakes.push_back(clip.name());
      continue;
    }
    const auto [first, end] = by_size.equal_range(clip.bytes);
    const auto twin = std::find_if(
        first, end, [&](const auto& each) { return is_same_clip(sources, clip, each.second); });
    if (twin != end) twins[&clip] = twin->second.path();
  }
  if (!namesakes.empty()) {
    warn(fmt::format(
        "packed clips are named like those of {}, but their pack does not record their content: "
        "{}. If they are the same clips, pack the videos again with that key set",
        key, short_list(namesakes, 3)));
  }
  if (!twins.empty() && twins.size() == sources.clips.size()) {
    warn(data::names_training_clips(key));
    return;
  }
  for (const auto& [clip, twin] : twins) clip->held_out = {clip->name(), twin, key};
}

/// Marks the packed clips from which `oasis-data pack --whole` made one of `test_clips`. If that is
/// all of them and `allows_trial`, it only warns.
void hold_out_sources(PackSources& sources, const std::vector<fs::path>& test_clips,
                      bool allows_trial, const Warn& warn) {
  data::SetSources of_tests(test_clips);
  std::map<PackedClip*, std::size_t> twins;
  for (PackedClip& clip : sources.clips) {
    if (const auto twin = test_clip_made_from(sources, clip, of_tests)) twins[&clip] = *twin;
  }
  if (allows_trial && !twins.empty() && twins.size() == sources.clips.size()) {
    warn(data::names_training_clips(data::kTestSetsKey));
    return;
  }
  for (const auto& [clip, twin] : twins) {
    clip->held_out = {clip->name(), test_clips[twin], data::kTestSetsKey};
  }
}

/// Marks the packed clips that the `entries` of `data.exclude` name.
void hold_out_excluded(PackSources& sources, const std::vector<std::string>& entries,
                       const Warn& warn) {
  data::Exclusion exclusion(entries);
  const auto covers = [&exclusion](const fs::path& path, const std::string& relative) {
    using Kind = data::FoundClip::Kind;
    const bool is_file = media::is_video_file(path) || media::is_image_file(path);
    return exclusion.covers({path, is_file ? Kind::video : Kind::frames, relative, ""});
  };
  // Packs of releases up to 0.15.0 record only paths, which do not show where the dataset begins.
  // An entry that names a folder above all of their clips is taken to lie outside it.
  std::vector<fs::path> unnamed;
  for (const PackedClip& clip : sources.clips) {
    if (!clip.relative) unnamed.push_back(clip.source);
  }
  fs::path outside = data::common_folder(unnamed);
  if (!outside.empty() && !covers(outside, outside)) outside.clear();
  for (PackedClip& clip : sources.clips) {
    const fs::path& path = clip.source;
    const fs::path inside = outside.empty() ? path : path.lexically_relative(outside);
    if (!covers(path, clip.relative.value_or(inside))) continue;
    clip.held_out = {clip.name(), path, "data.exclude"};
  }
  // An entry may match nothing because its clip was already excluded when the samples were packed.
  if (failure_of([&] { exclusion.require_all_used(); }).empty()) return;
  for (const PackedClip& clip : sources.clips) {
    if (clip.held_out || !covers(clip.source, clip.source)) continue;
    warn(
        fmt::format("data.exclude does not leave out {}, since an entry matches only within the "
                    "folder that was "
                    "packed: give the whole path of the clip or its folder",
                    clip.source.string()));
    return;
  }
}

}  // namespace

HeldOutOfPacks hold_out_of_packs(const TrainConfig& config, const Warn& warn) {
  const DataConfig& data = config.data;
  PackSources sources = read_pack_sources(data.train);
  for (PackedClip& clip : sources.clips) {
    if (!data.held_out.contains(data::name_in_dataset(clip.name(), data.train))) continue;
    clip.held_out = {clip.name(), {}, data::kTestSetsKey};
  }
  hold_out_excluded(sources, data.train_options.exclude, warn);
  std::vector<fs::path> validation;
  if (!data.validation.empty()) {
    const auto found = data::find_dataset(data.validation, config.dataset(data.validation_options));
    for (const data::DatasetClip& clip : found.clips) validation.push_back(clip.hq.path);
  }
  hold_out_set(sources, validation, data::kValidationKey, warn);
  const std::vector<fs::path> test_clips = with_test_clips({}, config).test_clips;
  hold_out_set(sources, test_clips, data::kTestSetsKey, warn);
  hold_out_sources(sources, test_clips, /*allows_trial=*/!data.check_content, warn);
  if (!sources.guessed.empty()) {
    warn(fmt::format(
        "a validation or test clip is among packed clips of equal size, and their pack does not "
        "record which one it is: {}. The choice goes by file name, so a renamed clip may be "
        "trained on: pack the videos again into a new folder",
        short_list({sources.guessed.begin(), sources.guessed.end()}, 3)));
  }

  std::map<fs::path, fs::path> kept;
  for (const PackedClip& clip : sources.clips) {
    if (!clip.held_out) kept[clip.name()] = clip.source;
  }
  HeldOutOfPacks result{.clips = {}, .is_all = kept.empty()};
  for (const PackedClip& clip : sources.clips) {
    if (!clip.held_out) continue;
    result.clips.push_back(*clip.held_out);
    if (!kept.contains(clip.name())) continue;
    throw Error(
        ExitCode::usage,
        fmt::format("{} has samples of {}, which {} leaves out of training, but they cannot "
                    "be told from those of {}: pack the videos with this configuration into "
                    "a new folder, and set data.train to it",
                    clip.pack.string(), clip.source.string(), clip.held_out->key,
                    kept[clip.name()].string()));
  }
  return result;
}

}  // namespace oasis::train
