#include "eval/sets/set_share.h"

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <numeric>
#include <utility>

#include "eval/means.h"
#include "eval/metric_failure.h"
#include "eval/sets/set_results.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

void append_new_texts(std::vector<std::string>& all, const std::vector<std::string>& more) {
  for (const std::string& text : more) {
    if (std::ranges::count(all, text) == 0) all.push_back(text);
  }
}

}  // namespace

std::vector<int> deal_clips(const std::vector<std::int64_t>& sizes, int processes) {
  std::vector<std::size_t> order(sizes.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, std::greater(), [&](std::size_t clip) { return sizes[clip]; });
  std::vector<std::int64_t> work(processes);
  std::vector<int> owners(sizes.size());
  for (const std::size_t clip : order) {
    const auto least = std::ranges::min_element(work);
    *least += sizes[clip];
    owners[clip] = static_cast<int>(least - work.begin());
  }
  return owners;
}

SetShare join_shares(std::vector<SetShare> shares, const std::vector<int>& owners, int decimals) {
  for (const SetShare& share : shares) {
    if (!share.problem.empty()) return share;
  }
  // The protocol, the metrics and the versions are the same in each share that has clips.
  SetShare all{.evaluation = shares[owners.front()].evaluation};
  EvaluationResult& result = all.evaluation.result;
  result.clips.clear();
  std::vector<std::size_t> taken(shares.size());
  for (const int owner : owners) {
    result.clips.push_back(std::move(shares[owner].evaluation.result.clips.at(taken[owner]++)));
  }
  for (const SetShare& share : shares) {
    const Evaluation& own = share.evaluation;
    if (result.missing.empty()) result.missing = own.result.missing;
    all.evaluation.failure = more_severe(all.evaluation.failure, own.failure);
    append_new_texts(result.warnings, own.result.warnings);
    append_new_texts(all.notes, share.notes);
    all.downscaled = all.downscaled || share.downscaled;
  }
  compute_means(result, decimals);
  return all;
}

std::string encode_share(const Share& share) {
  nlohmann::json sets = nlohmann::json::array();
  for (const SetShare& set : share.sets) {
    sets.push_back({{"result", to_json(set.evaluation.result)},
                    {"failure", set.evaluation.failure},
                    {"notes", set.notes},
                    {"downscaled", set.downscaled},
                    {"problem", set.problem},
                    {"is_clip_at_fault", set.is_clip_at_fault}});
  }
  const nlohmann::json json = {{"sets", std::move(sets)}, {"warnings", share.warnings}};
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

Share decode_share(const std::string& text) {
  const auto json = nlohmann::json::parse(text);
  Share share{.warnings = json.at("warnings")};
  for (const nlohmann::json& set : json.at("sets")) {
    share.sets.push_back(
        {.evaluation = {.result = parse_results(set.at("result")), .failure = set.at("failure")},
         .notes = set.at("notes"),
         .downscaled = set.at("downscaled"),
         .problem = set.at("problem"),
         .is_clip_at_fault = set.at("is_clip_at_fault")});
  }
  return share;
}

}  // namespace oasis::eval
