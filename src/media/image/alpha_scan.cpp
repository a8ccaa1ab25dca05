#include "media/image/alpha_scan.h"

#include <map>
#include <mutex>
#include <string>

#include "core/files/input_identity.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "media/image/alpha.h"

namespace oasis::media {

bool scan_for_visible_pixel(const std::filesystem::path& clip, std::int64_t frames,
                            const NextAlpha& next) {
  static std::mutex mutex;
  static std::map<std::string, bool> answers;
  const std::string key = file_key(clip);
  if (const std::lock_guard lock(mutex); answers.contains(key)) return answers.at(key);
  Progress progress("checking alpha", "frames", frames);
  std::optional<std::vector<float>> alpha;
  for (std::int64_t done = 1; (alpha = next()) && is_invisible(*alpha); ++done) {
    throw_if_interrupted();
    progress.update(done);
  }
  progress.finish_if_shown();
  const std::lock_guard lock(mutex);
  return answers[key] = alpha.has_value();
}

}  // namespace oasis::media
