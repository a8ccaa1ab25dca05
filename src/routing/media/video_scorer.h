#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "routing/media/route.h"
#include "routing/media/skip_warnings.h"
#include "routing/media/statistics_store.h"
#include "routing/routing_model.h"

namespace oasis::routing {

/// Computes the head scores of each video on first use, and caches them in a `StatisticsStore`.
class VideoScorer {
 public:
  /// All arguments must outlive this object.
  VideoScorer(const std::vector<RouteVideo>& videos, const std::vector<c10::Device>& devices,
              const RouteOptions& options, const RoutingModelOptions& model,
              const StatisticsStore& store);

  /// Goes through the video indices in `order` until `wanted` videos have scores, and returns their
  /// indices in ascending order. Unreadable videos are skipped. `progress` receives the count so
  /// far. All devices share the work, but the selection depends on neither their number nor their
  /// speed.
  std::vector<std::int64_t> take(const std::vector<std::int64_t>& order, std::int64_t wanted,
                                 const std::function<void(std::int64_t)>& progress);

  /// Returns the scores of a video that `take` selected, in the layout of `RoutingModel::score`.
  at::Tensor scores(std::int64_t video) const;

  /// Returns the `hash_frames` of a video, which is read unless it was scored in this run; empty if
  /// it is unreadable.
  const std::string& frames_hash(std::int64_t video);

  /// Returns the model on one of the devices, which is loaded on first use.
  const RoutingModel& model(std::size_t worker);

  /// The number of videos that were scored now, and not found in the store.
  std::int64_t scored() const { return scored_; }
  const std::vector<SkippedVideo>& skipped() const { return skipped_; }

 private:
  bool has_scores(std::int64_t video, std::size_t worker);

  const std::vector<RouteVideo>& videos_;
  const std::vector<c10::Device>& devices_;
  const RouteOptions& options_;
  const RoutingModelOptions& model_options_;
  const StatisticsStore& store_;
  std::vector<std::unique_ptr<RoutingModel>> models_;  ///< one per device; null until first used
  std::vector<std::string> hashes_;                    ///< by video; empty until it is read
  std::mutex mutex_;                                   ///< guards the members below
  std::int64_t scored_ = 0;
  std::set<std::int64_t> unusable_;
  std::vector<SkippedVideo> skipped_;
  SkipWarnings warnings_{"skipped"};
};

}  // namespace oasis::routing
