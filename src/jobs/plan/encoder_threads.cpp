#include "jobs/plan/encoder_threads.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <vector>

#include "core/threads.h"
#include "oasis/core/error.h"
#include "oasis/media/video_writer.h"

namespace oasis::jobs {

int parse_encoder_threads(const std::string& text) {
  if (text == "auto") return kAutoEncoderThreads;
  int threads = 0;
  const char* const end = text.data() + text.size();
  const bool is_number = std::from_chars(text.data(), end, threads).ptr == end;
  if (is_number && threads >= 1 && threads <= kMostEncoderThreads) return threads;
  throw Error(ExitCode::usage,
              fmt::format("--encoder-threads: \"{}\" is not auto or a number from 1 to {}", text,
                          kMostEncoderThreads));
}

int resolve_encoder_threads(std::optional<int> requested, int recorded, c10::Device device) {
  if (requested && *requested != kAutoEncoderThreads) return *requested;
  if (recorded > 0) return std::min(recorded, kMostEncoderThreads);
  if (!requested && device.is_cpu()) return media::WriterOptions().threads;
  return std::min(cpu_count(), kMostAutoEncoderThreads);
}

bool EncoderLoad::saturated_by(double begin, double end) {
  // A period spans several calls, because a single slow call may have waited for the disk.
  constexpr double shortest_period = 3, saturation = 0.9;
  constexpr int fewest_calls = 8;
  if (reported_) return false;
  if (!period_begin_) period_begin_ = begin;
  busy_ += end - begin;
  const double period = end - *period_begin_;
  if (++calls_ < fewest_calls || period < shortest_period) return false;
  reported_ = busy_ >= saturation * period;
  period_begin_ = end;
  busy_ = 0;
  calls_ = 0;
  return reported_;
}

std::string encoder_bottleneck_advice(const EncoderSituation& situation) {
  const std::string& codec = situation.codec;
  std::vector<std::string> remedies;
  const int useful = std::min(situation.cpus, kMostAutoEncoderThreads);
  if (!codec.ends_with("_nvenc") && situation.threads < useful) {
    remedies.push_back(
        fmt::format("--encoder-threads auto ({} instead of {})", useful, situation.threads));
  }
  if (!situation.nvenc.empty()) remedies.push_back(fmt::format("--codec {}", situation.nvenc));
  if (remedies.empty() && situation.on_gpu && !codec.starts_with("png")) {
    remedies.emplace_back(codec.ends_with("_nvenc") ? "--encoder-options preset=p1"
                          : codec == "h264" || codec.starts_with("hevc")
                              ? "a faster preset, such as --encoder-options preset=veryfast"
                              : "a faster codec, such as --codec h264");
  }
  if (remedies.empty()) return {};
  return fmt::format("the {} encoder limits the speed; {}try {}", codec,
                     situation.recorded ? "for the next job, " : "", fmt::join(remedies, " or "));
}

}  // namespace oasis::jobs
