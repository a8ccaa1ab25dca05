#include "routing/media/video_scorer.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/on_threads.h"
#include "oasis/core/error.h"

namespace oasis::routing {

VideoScorer::VideoScorer(const std::vector<RouteVideo>& videos,
                         const std::vector<c10::Device>& devices, const RouteOptions& options,
                         const RoutingModelOptions& model, const StatisticsStore& store)
    : videos_(videos),
      devices_(devices),
      options_(options),
      model_options_(model),
      store_(store),
      models_(devices.size()),
      hashes_(videos.size()) {}

const RoutingModel& VideoScorer::model(std::size_t worker) {
  if (!models_[worker]) {
    RoutingModelOptions here = model_options_;
    here.device = devices_[worker];
    models_[worker] = std::make_unique<RoutingModel>(options_.model, here);
  }
  return *models_[worker];
}

const std::string& VideoScorer::frames_hash(std::int64_t video) {
  std::string& hash = hashes_[video];
  try {
    if (hash.empty())
      hash = hash_frames(read_middle(videos_[video], options_.clip, options_.threads));
  } catch (const Error& error) {
    if (error.code() != ExitCode::unreadable_input) throw;
  }
  return hash;
}

bool VideoScorer::has_scores(std::int64_t number, std::size_t worker) {
  const RouteVideo& video = videos_[static_cast<std::size_t>(number)];
  {
    const std::lock_guard lock(mutex_);
    if (unusable_.contains(number)) return false;
  }
  if (store_.find(video, [&] { return frames_hash(number); })) return true;
  at::Tensor lq;
  try {
    const at::Tensor frames = read_middle(video, options_.clip, options_.threads);
    hashes_[number] = hash_frames(frames);
    lq = to_lq(frames, video, options_.clip);
  } catch (const Error& error) {
    throw_if_interrupted();
    const std::lock_guard lock(mutex_);
    warnings_.add(error.what());
    skipped_.push_back({video.name, error.what()});
    unusable_.insert(number);
    return false;
  }
  store_.save(video, model(worker).score(lq, options_.score), hashes_[number]);
  const std::lock_guard lock(mutex_);
  ++scored_;
  return true;
}

std::vector<std::int64_t> VideoScorer::take(const std::vector<std::int64_t>& order,
                                            std::int64_t wanted,
                                            const std::function<void(std::int64_t)>& progress) {
  std::vector<std::int64_t> taken;
  std::mutex mutex;
  const auto enough = static_cast<std::size_t>(wanted);
  for (std::size_t first = 0; taken.size() < enough && first < order.size();) {
    // Start only as many videos as are still needed.
    const std::size_t count = std::min(order.size() - first, enough - taken.size());
    on_threads(std::ssize(devices_), count, [&](std::size_t i, std::size_t worker) {
      const std::int64_t video = order[first + i];
      if (!has_scores(video, worker)) return;
      const std::lock_guard lock(mutex);
      taken.push_back(video);
      progress(static_cast<std::int64_t>(taken.size()));
    });
    first += count;
  }
  std::sort(taken.begin(), taken.end());
  return taken;
}

at::Tensor VideoScorer::scores(std::int64_t number) const {
  const RouteVideo& video = videos_[static_cast<std::size_t>(number)];
  const auto found = store_.find(video);
  if (!found)
    throw Error(fmt::format(
        "the statistics of {} were removed during the run; run the command again", video.name));
  return *found;
}

}  // namespace oasis::routing
