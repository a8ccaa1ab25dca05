#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "routing/media/videos.h"
#include "routing/routing_model.h"

namespace oasis::routing {

struct RouteOptions;
struct RouteReport;

/// A map's baseline on all heads: the largest square window over all frames within the map's FLOPs.
struct WideWindow {
  std::string pattern;
  double flops_fraction = 0, change = 0;  ///< as in `MapEffect`
};

/// What one head map costs, and how much it changes the DiT's output.
struct MapEffect {
  double flops_fraction = 0;  ///< of all-global attention, on the validation clips
  /// |v - v_global| / |v_global| for the velocities v of all clips together; NaN if v_global is 0.
  double change = 0;
  /// The mean and range of `change` with the same patterns on random heads.
  double shuffled = 0, shuffled_min = 0, shuffled_max = 0;
  std::optional<WideWindow> wide_window = {};
};

struct Validation {
  std::vector<std::string> videos;
  std::int64_t scored = 0;         ///< How many of `videos` also decided the maps.
  std::vector<MapEffect> maps;     ///< for each of `RouteReport::maps`
  std::vector<MapEffect> uniform;  ///< for each of `RouteReport::patterns`, on all heads
};

/// Measures the report's maps on up to eight of `videos`. Unless the user named these, scored ones
/// are taken only if no other is usable. Throws `oasis::Error` if none is usable.
/// `scored_frames` holds the `hash_frames` of the scored videos, which reveals their copies.
Validation validate(const RoutingModel& model, const RouteReport& report,
                    const std::vector<RouteVideo>& videos, const RouteOptions& options,
                    const std::set<std::string>& scored_frames);

}  // namespace oasis::routing
