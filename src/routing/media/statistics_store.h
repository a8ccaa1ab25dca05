#pragma once

#include <ATen/core/Tensor.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>

#include "catalogue/settings_hash.h"
#include "routing/media/videos.h"

namespace oasis::routing {

/// The scores of finished videos, one small file each, so that an interrupted run goes on and
/// memory does not grow with the videos. May be used by several threads for different videos.
class StatisticsStore {
 public:
  /// `fingerprint`: everything that the scores of a video depend on beside the video; files with
  /// another one, with other model `settings`, or from another `program` or `adapter` (see
  /// model/user_code.h) if those are given, are ignored and replaced. Makes the folder.
  StatisticsStore(const std::filesystem::path& folder, const std::string& fingerprint,
                  catalogue::SettingsHash settings = {}, std::string program = {},
                  std::string adapter = {});

  /// The scores of a video, if they are there, whole, and of its content and these settings.
  /// A large video with another stamp is recognised by its `hash_frames`, which `frames_hash`
  /// returns. Its record then gets the new stamp.
  std::optional<at::Tensor> find(const RouteVideo& video,
                                 const std::function<std::string()>& frames_hash = {}) const;

  /// `scores`: averaged over the clip's queries, `[layers, heads, scores, patterns]`. Throws
  /// `oasis::Error` if the file cannot be written.
  void save(const RouteVideo& video, const at::Tensor& scores,
            const std::string& frames_hash = "") const;

 private:
  std::filesystem::path path_of(const std::string& video) const;

  std::filesystem::path folder_;
  std::string fingerprint_;
  catalogue::SettingsHash settings_;
  std::string program_, adapter_;
  mutable std::atomic_bool told_of_program_ = false;
};

}  // namespace oasis::routing
