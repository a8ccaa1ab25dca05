#include "eval/means.h"

#include <cmath>
#include <utility>

#include "oasis/eval/protocol.h"

namespace oasis::eval {

bool is_scored(const ClipResult& clip, const std::string& key) {
  const auto score = clip.scores.find(key);
  return clip.error.empty() && score != clip.scores.end() && !std::isnan(score->second);
}

std::map<std::string, std::vector<double>> scores_by_metric(const EvaluationResult& result) {
  std::map<std::string, std::vector<double>> scores;
  for (const ClipResult& clip : result.clips) {
    for (const auto& [key, score] : clip.scores) {
      if (is_scored(clip, key)) scores[key].push_back(score);
    }
  }
  return scores;
}

void compute_means(EvaluationResult& result, int decimals) {
  for (const auto& [key, scores] : scores_by_metric(result)) {
    result.means[key] = mean_score(scores, decimals);
    result.mean_clips[key] = std::ssize(scores);
  }
}

bool is_partial_mean(const EvaluationResult& result, const std::string& key, std::size_t clips) {
  const auto count = result.mean_clips.find(key);
  return count != result.mean_clips.end() && std::cmp_less(count->second, clips);
}

}  // namespace oasis::eval
