#include "data/media/checks/held_out.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "core/files/file_hash.h"
#include "core/interrupt.h"
#include "data/media/checks/same_content.h"
#include "data/media/frame_pairing.h"
#include "data/media/packed_set.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;
using HqClips = std::vector<const FoundClip*>;

/// The validation or test clip that a training clip is identical or similar to.
struct Twin {
  enum class Evidence : std::uint8_t { likeness, same_bytes, same_file };
  const FoundClip* clip = nullptr;  ///< null if there is no such clip
  Evidence evidence = Evidence::likeness;
};

/// Returns the clip's device and inode, which are the same for all links to a file.
std::optional<std::pair<dev_t, ino_t>> identity_of(const FoundClip& clip) {
  struct stat status = {};
  if (stat(clip.path.c_str(), &status) != 0) return std::nullopt;
  return {{status.st_dev, status.st_ino}};
}

/// Whether two clips of the same source have frames in common. Dataset lists may select different
/// frames of one folder.
bool share_frames(const FoundClip& first, const FoundClip& second) {
  return first.places.empty() || second.places.empty() ||
         !pair_numbers(first.places, second.places, 0).hq.empty();
}

fs::path typical_file(const FoundClip& clip) {
  return clip.kind == FoundClip::Kind::frames ? clip.path / clip.middle_image : clip.path;
}

/// Returns the size of `typical_file`, or 0 if that is not a regular file.
std::uintmax_t typical_size(const FoundClip& clip) {
  std::error_code error;
  const std::uintmax_t size = fs::file_size(typical_file(clip), error);
  return error ? 0 : size;
}

std::size_t hash_of_middle(const FoundClip& clip, std::uintmax_t size) {
  std::string bytes(4096, '\0');
  std::ifstream file(typical_file(clip), std::ios::binary);
  file.seekg(static_cast<std::streamoff>(size / 2)).read(bytes.data(), std::ssize(bytes));
  return hash_text(bytes);
}

/// Returns the concatenated hashes of all files of a clip; empty if one cannot be read. Indexing
/// reports that error later.
std::string hash_in_full(const FoundClip& clip) try {
  throw_if_interrupted();
  if (clip.kind != FoundClip::Kind::frames) return file_hash(clip.path);
  std::string hashes;
  for (const fs::path& image : images_of(clip)) hashes += file_hash(image);
  return hashes;
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;
  return {};
}

std::string last_names(const FoundClip& clip, bool with_folder) {
  const fs::path name = clip.path.stem();
  return with_folder ? clip.path.parent_path().filename() / name : name;
}

class LeakSearch {
 public:
  LeakSearch(const Dataset& training, const Dataset& validation, Signatures& signatures)
      : signatures_(signatures), twins_(training.clips.size()) {
    for (const DatasetClip& clip : training.clips) training_.push_back(&clip.hq);
    for (const DatasetClip& clip : validation.clips) validation_.push_back(&clip.hq);
  }

  /// Finds the training clips from which `oasis-data pack --whole` made the held-out clips.
  void find_sources(Twin::Evidence evidence) {
    std::vector<fs::path> paths;
    for (const FoundClip* clip : validation_) paths.push_back(clip->path);
    SetSources sources(paths);
    for (std::size_t i = 0; i < training_.size(); ++i) {
      const auto clip = sources.made_from(training_[i]->path);
      if (clip) twins_[i] = {validation_[*clip], evidence};
    }
  }

  std::vector<Twin> run(const DatasetOptions& options) {
    find_same_files();
    const ContentCheck check = options.check;
    if (check == ContentCheck::off || unmatched() == 0) return twins_;
    find_same_bytes();
    const bool sampled = is_sampled(std::max(training_.size(), validation_.size()), check);
    if (sampled) {
      confirm(find_equal_middles());
      confirm(find_namesakes());
    }
    const std::int64_t before = unmatched();
    compare_all(check);
    // Comparing all clips is only worth the time if similar clips are removed from training.
    if (options.holds_out_look_alikes && sampled && unmatched() < before) {
      compare_all(ContentCheck::all);
    }
    return twins_;
  }

 private:
  /// Candidate matches: the index of a training clip, and a validation clip that may be the same.
  using Suspects = std::vector<std::pair<std::size_t, const FoundClip*>>;

  std::int64_t unmatched() const { return std::ranges::count(twins_, nullptr, &Twin::clip); }

  void find_same_files() {
    std::multimap<std::pair<dev_t, ino_t>, const FoundClip*> files;
    for (const FoundClip* clip : validation_) {
      if (const auto identity = identity_of(*clip)) files.emplace(*identity, clip);
    }
    for (std::size_t i = 0; i < training_.size(); ++i) {
      const auto identity = identity_of(*training_[i]);
      if (!identity) continue;
      const auto [first, end] = files.equal_range(*identity);
      for (auto file = first; file != end; ++file) {
        if (!share_frames(*training_[i], *file->second)) continue;
        twins_[i] = {file->second, Twin::Evidence::same_file};
      }
    }
  }

  void find_same_bytes() {
    const Suspects suspects = find_equal_middles();
    std::set<std::uintmax_t> sizes;
    for (const auto& [index, twin] : suspects) sizes.insert(typical_size(*twin));
    std::map<std::string, const FoundClip*> by_hash;
    for (const FoundClip* clip : validation_) {
      if (sizes.contains(typical_size(*clip))) by_hash[hash_in_full(*clip)] = clip;
    }
    by_hash.erase("");
    for (const auto& [index, twin] : suspects) {
      const auto same = by_hash.find(hash_in_full(*training_[index]));
      if (same == by_hash.end() || !share_frames(*training_[index], *same->second)) continue;
      twins_[index] = {same->second, Twin::Evidence::same_bytes};
    }
  }

  bool is_same(const FoundClip& first, const FoundClip& second) const {
    // A poster image beside validation videos does not make a whole video a validation clip.
    if (second.kind == FoundClip::Kind::photo && first.kind != second.kind) return false;
    return compare_footage(first, second, signatures_) != Footage::different;
  }

  void confirm(const Suspects& suspects) {
    signatures_.for_each(suspects.size(), [&](std::size_t i) {
      const auto [index, twin] = suspects[i];
      if (is_same(*training_[index], *twin)) twins_[index] = {twin};
    });
  }

  Suspects find_equal_middles() const {
    std::set<std::uintmax_t> sizes;
    std::map<std::pair<std::uintmax_t, std::size_t>, const FoundClip*> files;
    for (const FoundClip* clip : validation_) {
      throw_if_interrupted();
      const std::uintmax_t size = typical_size(*clip);
      if (size == 0) continue;
      sizes.insert(size);
      files[{size, hash_of_middle(*clip, size)}] = clip;
    }
    Suspects suspects;
    for (std::size_t i = 0; i < training_.size(); ++i) {
      throw_if_interrupted();
      const std::uintmax_t size = twins_[i].clip == nullptr ? typical_size(*training_[i]) : 0;
      if (!sizes.contains(size)) continue;
      const auto file = files.find({size, hash_of_middle(*training_[i], size)});
      if (file != files.end()) suspects.emplace_back(i, file->second);
    }
    return suspects;
  }

  /// Finds training clips that are named like a validation clip. If hundreds match, the names are
  /// just numbering, and the parent folder's name must match too.
  Suspects find_namesakes() const {
    for (const bool with_folder : {false, true}) {
      std::map<std::string, const FoundClip*> names;
      for (const FoundClip* clip : validation_) names[last_names(*clip, with_folder)] = clip;
      Suspects suspects;
      for (std::size_t i = 0; i < training_.size(); ++i) {
        const auto name = names.find(last_names(*training_[i], with_folder));
        if (name == names.end() || twins_[i].clip != nullptr) continue;
        suspects.emplace_back(i, name->second);
      }
      const auto items = checked_items(suspects.size(), ContentCheck::sample);
      if (items.size() == suspects.size()) return suspects;
    }
    return {};
  }

  void compare_all(ContentCheck check) {
    auto ours = checked_items(training_.size(), check);
    const auto theirs = checked_items(validation_.size(), check);
    std::erase_if(ours, [this](std::size_t i) { return twins_[i].clip != nullptr; });
    const auto leads_of = [this](const HqClips& all, const std::vector<std::size_t>& items) {
      HqClips clips;
      for (const std::size_t i : items) clips.push_back(all[i]);
      return lead_frames(clips, signatures_);
    };
    const auto our_leads = leads_of(training_, ours), their_leads = leads_of(validation_, theirs);
    signatures_.for_each(ours.size(), [&](std::size_t a) {
      for (std::size_t b = 0; b < theirs.size(); ++b) {
        const FoundClip* twin = validation_[theirs[b]];
        if (!our_leads[a].resembles_in_place(their_leads[b]) ||
            !is_same(*training_[ours[a]], *twin)) {
          continue;
        }
        twins_[ours[a]] = {twin};
        return;
      }
    });
  }

  HqClips training_, validation_;
  Signatures& signatures_;
  std::vector<Twin> twins_;
};

/// One training clip's relation to the validation and test clips.
struct Overlap {
  std::optional<HeldOutClip> held_out;
  std::optional<Finding> likeness;
};

/// Adds to `overlaps` what the clips of `training` have in common with `held`, the set of `key`.
void find_overlaps(Dataset& training, const Dataset& held, const std::string& key,
                   const DatasetOptions& options, Signatures& signatures,
                   std::vector<Overlap>& overlaps) {
  training.sampled |= is_sampled(held.clips.size(), options.check);
  LeakSearch search(training, held, signatures);
  if (key == kTestSetsKey) {
    // A trial on the sources alone must be asked for, since nothing shows that they are test clips.
    const bool allows_trial = options.check == ContentCheck::off;
    search.find_sources(allows_trial ? Twin::Evidence::same_file : Twin::Evidence::same_bytes);
  }
  const std::vector<Twin> twins = search.run(options);
  const auto same_files = std::ranges::count(twins, Twin::Evidence::same_file, &Twin::evidence);
  if (same_files > 0 && same_files == std::ssize(twins)) {
    training.warnings.push_back(names_training_clips(key));
    return;
  }
  const auto alike =
      key == kTestSetsKey ? Finding::Kind::like_test : Finding::Kind::like_validation;
  for (std::size_t i = 0; i < twins.size(); ++i) {
    const auto [twin, evidence] = twins[i];
    if (twin == nullptr) continue;
    const fs::path& path = training.clips[i].hq.path;
    if (evidence != Twin::Evidence::likeness || options.holds_out_look_alikes) {
      overlaps[i].held_out = {path, twin->path, key};
    } else {
      overlaps[i].likeness = {alike, path, twin->path};
    }
  }
}

/// Whether `clip` is among `names`, the clips of the dataset `source` that a run has held out. The
/// run may have read a folder of photos as frames then, or the other way round.
bool was_test_clip(const FoundClip& clip, const fs::path& source,
                   const std::set<std::string>& names) {
  if (names.empty()) return false;
  const auto is_named = [&](const fs::path& path) {
    return names.contains(name_in_dataset(path, source));
  };
  if (is_named(clip.path)) return true;
  const bool is_photo = clip.kind == FoundClip::Kind::photo;
  return is_named(is_photo ? fs::absolute(clip.path).parent_path() : typical_file(clip));
}

}  // namespace

std::string names_training_clips(const std::string& key) {
  return fmt::format("{} names the training clips, so its scores say nothing about unseen video",
                     key);
}

void hold_out(Dataset& training, const fs::path& source, const IndexOptions& options,
              Signatures& signatures) {
  std::vector<Overlap> overlaps(training.clips.size());
  if (!options.validation.empty()) {
    find_overlaps(training,
                  find_dataset(options.validation, options.validation_options, signatures),
                  kValidationKey, options.dataset, signatures, overlaps);
  }
  if (!options.test_clips.empty()) {
    Dataset tests;
    for (const fs::path& clip : options.test_clips) tests.clips.push_back({clip_at(clip, {})});
    find_overlaps(training, tests, kTestSetsKey, {.check = options.dataset.check}, signatures,
                  overlaps);
  }
  std::vector<DatasetClip> kept;
  for (std::size_t i = 0; i < overlaps.size(); ++i) {
    auto& [held_out, likeness] = overlaps[i];
    const fs::path& path = training.clips[i].hq.path;
    if (!held_out && was_test_clip(training.clips[i].hq, source, options.earlier_test_clips)) {
      held_out = {path, {}, kTestSetsKey};
    }
    if (!held_out) kept.push_back(training.clips[i]);
    if (i > 0 && training.clips[i - 1].hq.path == path) continue;
    if (held_out) training.held_out.push_back(*held_out);
    if (!held_out && likeness) training.findings.push_back(*likeness);
  }
  training.clips = std::move(kept);
}

}  // namespace oasis::data
