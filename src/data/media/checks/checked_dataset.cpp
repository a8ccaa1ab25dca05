#include "data/media/checks/checked_dataset.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>

#include "core/files/utf8_name.h"
#include "data/media/checks/held_out.h"
#include "data/media/checks/same_content.h"
#include "data/media/checks/sibling_copies.h"
#include "data/media/packed_set.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

/// Whether the clips are SET/hq/NAME and SET/lq/seedN/NAME. `sets` caches `read_set_sources`.
bool is_packed(ClipRefs pair, std::map<fs::path, std::map<std::string, SetSource>>& sets) {
  std::error_code error;
  const fs::path hq = fs::canonical(pair.first->path, error), name = hq.filename();
  const fs::path lq = fs::canonical(pair.second->path, error), set = hq.parent_path().parent_path();
  if (hq != set / "hq" / name || lq != set / "lq" / lq.parent_path().filename() / name)
    return false;
  if (!sets.contains(set)) sets[set] = read_set_sources(set);
  return sets[set].contains(utf8_name(name));
}

/// Throws if a list has no usable line, because none of its second fields is a path.
void refuse_captions(const fs::path& list, const std::vector<DatasetClip>& clips) {
  const FoundClip* example = nullptr;
  for (const DatasetClip& clip : clips) {
    std::error_code error;
    if (!fs::exists(clip.hq.path, error)) continue;  // This may be a header row.
    if (clip.hq.lq.empty() || fs::exists(clip.hq.lq, error)) return;
    if (example == nullptr) example = &clip.hq;
  }
  if (example == nullptr) return;
  throw Error(ExitCode::usage,
              fmt::format("{}: a line's second field is read as the path of an LQ clip, but none "
                          "exists, such as \"{}\". If they are captions, keep only the first "
                          "column; otherwise correct the paths",
                          list.string(), example->lq.string()));
}

}  // namespace

void check_stated_pairs(Dataset& dataset, ContentCheck check, Signatures& signatures) {
  std::map<fs::path, std::map<std::string, SetSource>> sets;
  std::vector<DatasetClip*> stated;
  std::vector<ClipRefs> pairs;
  for (DatasetClip& clip : dataset.clips) {
    // Pairs from `oasis-data pack --whole` need no check: each LQ clip was made from its HQ clip.
    if (!clip.stated || !clip.lq || is_packed({&clip.hq, &*clip.lq}, sets)) continue;
    stated.push_back(&clip);
    pairs.emplace_back(&clip.hq, &*clip.lq);
  }
  const std::vector<PairVerdict> verdicts = judge_pairs(pairs, check, signatures);
  const auto differing = std::ranges::count(verdicts, PairVerdict::clearly_different);
  const bool most_differ = 2 * differing > std::ssize(checked_items(pairs.size(), check));
  for (std::size_t i = 0; i < pairs.size(); ++i) {
    if (most_differ && verdicts[i] == PairVerdict::clearly_different) {
      stated[i]->mismatch =
          fmt::format("it and its LQ {} show different content", pairs[i].second->path.string());
    } else {
      note_verdict(verdicts[i], pairs[i], dataset.findings);
    }
  }
}

Dataset read_checked_dataset(const fs::path& source, const IndexOptions& options,
                             const fs::path& cache_folder) {
  Signatures signatures(cache_folder.empty() ? fs::path() : cache_folder / "signatures.cache",
                        options.threads, options.shared);
  const ContentCheck check = options.dataset.check;
  Dataset dataset = find_dataset(source, options.dataset, signatures);
  const fs::path& list = options.dataset.list;
  if (options.pairs) refuse_captions(list.empty() ? source : list, dataset.clips);
  dataset.sampled = is_sampled(dataset.clips.size(), check);
  hold_out(dataset, source, options, signatures);
  if (options.pairs) check_stated_pairs(dataset, check, signatures);
  if (options.dataset.layout == Layout::files) return dataset;  // every file is ground truth
  const std::vector<Finding> copies = find_sibling_copies(dataset.clips, check, signatures);
  dataset.findings.insert(dataset.findings.end(), copies.begin(), copies.end());
  return dataset;
}

}  // namespace oasis::data
