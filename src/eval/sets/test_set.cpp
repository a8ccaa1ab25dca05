#include "eval/sets/test_set.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <map>
#include <regex>
#include <set>
#include <system_error>
#include <utility>

#include "core/files/folder_search.h"
#include "data/media/checks/checked_dataset.h"
#include "data/media/dataset.h"
#include "data/media/name_marks.h"
#include "media/image/photo_folder.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

/// The first of `names` that is a folder in `parent`; empty if none is.
fs::path first_subfolder(const fs::path& parent, std::initializer_list<const char*> names) {
  std::error_code error;
  for (const char* name : names) {
    if (fs::is_directory(parent / name, error)) return parent / name;
  }
  return {};
}

/// The folders `seedN` and `XN` in `lq`, or `lq` itself if it has none.
std::vector<fs::path> lq_variants(const fs::path& lq) {
  static const std::regex seed(R"(seed\d+|[xX]\d)");
  const auto name_of = [](const fs::path& folder) { return folder.filename().string(); };
  std::vector<fs::path> variants = read_folder(lq).folders;
  std::erase_if(variants,
                [&](const fs::path& folder) { return !std::regex_match(name_of(folder), seed); });
  std::ranges::sort(variants, media::natural_less, name_of);
  return variants.empty() ? std::vector{lq} : variants;
}

std::string mismatch_problem(const fs::path& gt, const std::string& mismatch,
                             const SettingNames& names) {
  if (mismatch.empty()) return {};
  return fmt::format("{}: {}. Correct the set, or pass {} to score it anyway", gt.string(),
                     mismatch, names.no_content_check);
}

/// Logs the findings of the content check. Each set receives the findings about its own inputs and
/// those about unpaired clips.
void report_findings(const std::vector<data::Finding>& findings, std::vector<TestSet>& sets,
                     const SettingNames& names) {
  for (const std::string& warning : summarise(findings)) log::warn("{}", warning);
  const auto wrong_guess = data::Finding::Kind::wrong_guess;
  if (std::ranges::count(findings, wrong_guess, &data::Finding::kind) > 0) {
    log::warn("{} pairs clips by their names alone", names.no_content_check);
  }
  for (TestSet& set : sets) {
    for (const data::Finding& finding : findings) {
      if (finding.kind == wrong_guess ||
          std::ranges::count(set.clips, finding.second, &ClipPair::input) > 0) {
        set.findings.push_back(finding);
      }
    }
  }
}

/// Runs the content check on all LQ variants of one folder together, as training does.
void check_sets(std::vector<TestSet>& sets, data::ContentCheck check, const SettingNames& names) {
  data::Dataset dataset;
  std::vector<ClipPair*> checked;
  for (TestSet& set : sets) {
    for (ClipPair& clip : set.clips) {
      if (!clip.problem.empty()) continue;
      checked.push_back(&clip);
      dataset.clips.push_back({.hq = data::clip_at(clip.reference, {}),
                               .lq = data::clip_at(clip.input, {}),
                               .stated = true});
    }
  }
  data::Signatures signatures;
  data::check_stated_pairs(dataset, check, signatures);
  for (std::size_t i = 0; i < checked.size(); ++i) {
    checked[i]->problem = mismatch_problem(checked[i]->reference, dataset.clips[i].mismatch, names);
  }
  report_findings(dataset.findings, sets, names);
}

std::vector<ClipPair> pair_inputs(const fs::path& lq, const fs::path& gt) {
  std::vector<ClipPair> clips = pair_clips(lq, gt);
  for (ClipPair& clip : clips) {
    clip.input = std::exchange(clip.output, {});
    if (!clip.input.empty()) continue;
    clip.problem = fmt::format("{} has no LQ clip named {} in {}", clip.reference.string(),
                               clip.name, lq.string());
  }
  return clips;
}

/// Returns the name of `hq` without the folders in which it differs from its LQ clip: "GT/calendar"
/// and "calendar/truth" become "calendar".
std::string name_without_role(const data::FoundClip& hq, const data::FoundClip& lq) {
  const fs::path whole = hq.name;
  fs::path name = whole.filename(), ours = whole.parent_path();
  fs::path theirs = fs::path(lq.name).parent_path();
  const bool is_role = data::read_marks(name, /*is_folder=*/true).key.empty();
  if (is_role && !ours.empty() && ours == theirs) return ours;
  for (; ours.has_filename() && ours.filename() == theirs.filename();
       ours = ours.parent_path(), theirs = theirs.parent_path()) {
    name = ours.filename() / name;
  }
  return name;
}

/// One set for each version of the LQ clips, in any paired layout of docs/datasets.md.
std::vector<TestSet> sets_of_pairs(const fs::path& folder, const std::string& name,
                                   data::ContentCheck check, const SettingNames& names) {
  data::Signatures signatures;
  data::Dataset dataset = data::find_dataset(folder, {.scale = 0, .check = check}, signatures);
  data::check_stated_pairs(dataset, check, signatures);
  for (const std::string& warning : dataset.warnings) log::warn("{}", warning);
  std::map<std::string, std::set<std::string>> namesakes;
  for (const data::DatasetClip& clip : dataset.clips) {
    if (clip.lq) namesakes[name_without_role(clip.hq, *clip.lq)].insert(clip.hq.name);
  }
  // Clips such as city/GT/000 and forest/GT/000 need their whole names.
  const bool are_unique =
      std::ranges::all_of(namesakes, [](const auto& same) { return same.second.size() == 1; });
  std::map<std::string, std::vector<ClipPair>> variants;
  for (const auto& [hq, lq, variant, stated, mismatch] : dataset.clips) {
    if (!lq) continue;
    std::string label = variant;
    std::ranges::replace(label, '/', '-');
    variants[label].push_back({are_unique ? name_without_role(hq, *lq) : hq.name,
                               {},
                               hq.path,
                               lq->path,
                               mismatch_problem(hq.path, mismatch, names)});
  }
  if (!variants.empty()) log::info("found {} in {}", dataset.summary, folder.string());
  std::vector<TestSet> sets;
  for (auto& [label, clips] : variants) {
    for (const data::ClipProblem& problem : dataset.problems) {
      clips.push_back({problem.path.lexically_relative(folder),
                       {},
                       {},
                       {},
                       fmt::format("{}: {}", problem.path.string(), problem.detail)});
    }
    sets.push_back({variants.size() == 1 ? name : fmt::format("{}-{}", name, label), folder, folder,
                    std::move(clips)});
  }
  report_findings(dataset.findings, sets, names);
  return sets;
}

std::vector<TestSet> sets_in_folder(const fs::path& folder, data::ContentCheck check,
                                    const SettingNames& names) {
  std::error_code error;
  if (!fs::exists(folder, error)) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: {} does not exist", names.datasets, folder.string()));
  }
  const fs::path lq = first_subfolder(folder, {"LQ-Video", "LQ", "lq"});
  const fs::path gt = first_subfolder(folder, {"GT", "GT-Video", "hq"});
  // The trailing separator gives "set", "set/" and "set/." the same name.
  const std::string name =
      (fs::absolute(folder) / "").lexically_normal().parent_path().filename().string();
  if (lq.empty() || gt.empty()) {
    if (auto sets = sets_of_pairs(folder, name, check, names); !sets.empty()) return sets;
  }
  if (lq.empty()) {
    throw Error(
        ExitCode::unreadable_input,
        fmt::format(
            "{}: {} has no folder LQ-Video, LQ or lq, and no pairs. Name the folder of "
            "one test set. To create a set from HQ videos, use oasis-data pack --whole; for "
            "photos, "
            "put them in a folder hq, and downscaled copies in a folder lq",
            names.datasets, folder.string()));
  }
  if (gt.empty()) {
    log::warn("{} has no folder GT, GT-Video or hq: only no-reference metrics can be computed",
              folder.string());
  }
  const std::vector<fs::path> variants = lq_variants(lq);
  std::vector<TestSet> sets;
  sets.reserve(variants.size());
  for (const fs::path& variant : variants) {
    sets.push_back(
        {variants.size() == 1 ? name : fmt::format("{}-{}", name, variant.filename().string()),
         variant, gt, pair_inputs(variant, gt)});
    sets.back().has_dove_layout = variant == lq && lq.filename() != "lq" && gt.filename() != "hq";
  }
  if (!gt.empty()) check_sets(sets, check, names);
  return sets;
}

}  // namespace

std::vector<TestSet> find_test_sets(const std::vector<fs::path>& folders, bool check_content,
                                    const SettingNames& names) {
  const auto check = check_content ? data::ContentCheck::all : data::ContentCheck::off;
  std::vector<TestSet> sets;
  std::map<std::string, fs::path> named;
  for (const fs::path& folder : folders) {
    for (TestSet& set : sets_in_folder(folder, check, names)) {
      const auto [earlier, is_new] = named.emplace(set.name, folder);
      if (!is_new) {
        throw Error(
            ExitCode::usage,
            fmt::format("{}: {} and {} are both named {}, so their outputs would "
                        "collide. Evaluate them separately, or rename one",
                        names.datasets, earlier->second.string(), folder.string(), set.name));
      }
      sets.push_back(std::move(set));
    }
  }
  return sets;
}

}  // namespace oasis::eval
