#include "data/media/checks/checked_dataset.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/interrupt.h"
#include "data/media/checks/held_out.h"
#include "data/media/checks/same_content.h"
#include "data/media/checks/sibling_copies.h"
#include "data/media/frame_pairing.h"
#include "data/media/pair_matrix.h"
#include "data/media/pairing.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

bool is_same_entry(const DatasetClip& first, const DatasetClip& second) {
  const auto lq_of = [](const DatasetClip& clip) { return clip.lq ? clip.lq->path : fs::path(); };
  return first.hq.path == second.hq.path && lq_of(first) == lq_of(second);
}

/// What today's reading changes within the pairs.
std::string describe_pair_changes(const std::vector<DatasetClip>& clips) {
  for (const DatasetClip& clip : clips) {
    if (!clip.lq) continue;
    const std::string hq = clip.hq.path.string();
    if (!clip.mismatch.empty()) return fmt::format("{} is refused: {}", hq, clip.mismatch);
    const auto count = std::ssize(clip.hq.numbers);
    if (count != std::ssize(clip.lq->numbers)) continue;
    if (std::ssize(pair_frames(clip.hq, count, *clip.lq, count).hq) == count) continue;
    return fmt::format("the frames of {} pair by number, not in order", hq);
  }
  for (const std::size_t i : checked_items(clips.size(), ContentCheck::sample)) {
    throw_if_interrupted();
    const DatasetClip& clip = clips[i];
    if (clip.lq &&
        matrix_of_pair(read_matrix_tag(clip.hq.path), read_matrix_tag(clip.lq->path)) != 0) {
      return fmt::format("{} and its LQ get one colour matrix", clip.hq.path.string());
    }
  }
  return {};
}

}  // namespace

Dataset read_checked_dataset(const fs::path& source, const IndexOptions& options,
                             const fs::path& cache_folder) {
  Signatures signatures(cache_folder / "signatures.cache", options.threads);
  const ContentCheck check = options.dataset.content_check();
  Dataset dataset = find_dataset(source, options.dataset, signatures);
  if (!options.validation.empty() && options.dataset.reading == Reading::checked) {
    const Dataset validation =
        find_dataset(options.validation, options.validation_options, signatures);
    hold_out(dataset, validation, check, signatures);
  }
  if (options.pairs) check_stated_pairs(dataset, check, signatures);
  // `files` says that every file is ground truth. Mismatched pairs are the more exact complaint.
  if (options.dataset.layout != Layout::files &&
      std::ranges::all_of(dataset.clips, [](const auto& clip) { return clip.mismatch.empty(); })) {
    refuse_sibling_copies(dataset, options.key, check, signatures);
  }
  return dataset;
}

std::string describe_checked_reading(const fs::path& source, IndexOptions options,
                                     const fs::path& cache_folder) {
  options.dataset.reading = options.validation_options.reading = Reading::checked;
  Dataset now;
  try {
    now = read_checked_dataset(source, options, cache_folder);
  } catch (const Error& error) {
    if (error.code() != ExitCode::usage) throw;
    return fmt::format("it is refused ({})", error.what());
  }
  if (!now.held_out.empty()) {
    return fmt::format("without {}, such as {}",
                       counted(std::ssize(now.held_out), "validation clip"),
                       now.held_out.front().path.string());
  }
  options.dataset.reading = Reading::by_names;
  const Dataset before = find_dataset(source, options.dataset);
  if (!std::ranges::equal(now.clips, before.clips, is_same_entry)) {
    return fmt::format("as {}, not as {}", now.summary, before.summary);
  }
  return options.pairs ? describe_pair_changes(now.clips) : "";
}

}  // namespace oasis::data
