#include "train/media/held_out_packs.h"

#include <fmt/format.h>

#include <algorithm>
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
#include "train/media/held_out_clips.h"
#include "train/run/failure_of.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// A clip from which packed samples were cut.
struct PackedClip {
  fs::path pack, source;
  std::uintmax_t bytes = 0;                  ///< 0 if only the file name is known
  std::optional<std::string> relative = {};  ///< the name in its dataset, if the pack records it
  std::optional<data::HeldOutClip> held_out = {};

  fs::path name() const { return pack / source.filename(); }
};

struct PackSources {
  std::vector<PackedClip> clips;
  std::map<fs::path, std::set<std::string>> hashes;  ///< of each pack's clips, if it records them
  /// The file names of the clips, by their pack and size.
  std::map<std::pair<fs::path, std::uintmax_t>, std::set<std::string>> names;

  const std::set<std::string>& same_size(const PackedClip& clip) const {
    return names.at({clip.pack, clip.bytes});
  }
};

PackSources read_pack_sources(const fs::path& dataset) {
  PackSources sources;
  std::map<fs::path, data::PackedClips> packs;
  std::map<fs::path, data::PackedNames> names;
  std::set<fs::path> unrecorded;
  for (const fs::path& path : data::packed_shards(dataset)) {
    const fs::path pack = path.parent_path();
    if (packs.try_emplace(pack).second) {
      failure_of([&] {
        packs[pack] = data::recorded_clips(pack);
        names[pack] = data::recorded_names(pack);
        for (const std::string& record : data::recorded_inputs(pack)) {
          sources.hashes[pack].insert(record.substr(record.find('/') + 1));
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
      sources.clips.push_back({pack, path, bytes});
      sources.names[{pack, bytes}].insert(utf8_name(fs::path(path).filename()));
      if (names[pack].contains(path)) sources.clips.back().relative = names[pack][path];
    }
  }
  return sources;
}

/// Whether `held`, which has as many bytes as `clip`, is that clip or an exact copy of it.
bool is_same_clip(const PackSources& sources, const PackedClip& clip, const InputIdentity& held) {
  if (std::error_code error; fs::exists(clip.source, error)) {
    return fs::equivalent(clip.source, held.path(), error) ||
           InputIdentity(clip.source, media::is_image_file).content() == held.content();
  }
  const auto hashes = sources.hashes.find(clip.pack);
  const std::string name = utf8_name(clip.source.filename());
  const std::string wanted = utf8_name(held.path().filename());
  if (hashes == sources.hashes.end()) return name == wanted;
  return data::may_be_copy(name, wanted, sources.same_size(clip)) &&
         hashes->second.contains(held.content());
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
  const std::set<std::string> unknown;
  std::map<PackedClip*, std::size_t> twins;
  for (PackedClip& clip : sources.clips) {
    const auto hashes = sources.hashes.find(clip.pack);
    std::error_code error;
    const auto twin =
        fs::exists(clip.source, error)
            ? of_tests.made_from(clip.source)
            : of_tests.made_from(clip.source, clip.bytes,
                                 hashes == sources.hashes.end() ? unknown : hashes->second,
                                 sources.same_size(clip));
    if (twin) twins[&clip] = *twin;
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
  hold_out_sources(sources, test_clips, /*allows_trial=*/data.check_content == false, warn);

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
