#pragma once

#include <c10/core/Device.h>

#include <optional>
#include <string>

// How many threads the encoder gets, and what to tell users when it limits the speed.
namespace oasis::jobs {

/// `--encoder-threads auto`: one per CPU, up to `kMostAutoEncoderThreads`.
inline constexpr int kAutoEncoderThreads = 0;
inline constexpr int kMostAutoEncoderThreads = 32;
inline constexpr int kMostEncoderThreads = 64;

/// Parses "auto" or a number of threads. Throws `oasis::Error` (usage).
int parse_encoder_threads(const std::string& text);

/// Returns the number of encoder threads. A `requested` number has priority, then the one
/// `recorded` for a resumed or split job (0: none). The default is "auto" with a GPU. On the CPU it
/// is the same number on every machine, because the encoded bytes depend on it.
int resolve_encoder_threads(std::optional<int> requested, int recorded, c10::Device device);

/// Detects an encoder bottleneck: the thread that feeds the encoder is busy nearly all the time.
class EncoderLoad {
 public:
  /// Records an encoder call that ran from `begin` to `end`, in seconds. Returns true only once:
  /// when such calls have first filled nearly all of a period of a few seconds.
  bool saturated_by(double begin, double end);

 private:
  std::optional<double> period_begin_;
  double busy_ = 0;  ///< Seconds spent in the encoder during the current period.
  int calls_ = 0;
  bool reported_ = false;
};

struct EncoderSituation {
  std::string codec;
  int threads = 0;
  int cpus = 0;
  bool on_gpu = false;
  bool recorded = false;   ///< A journal fixes this job's codec and thread count.
  std::string nvenc = {};  ///< An NVENC codec that can replace `codec` on this machine.
};

/// Returns one line of advice for a job whose speed the encoder limits; empty if nothing would
/// help.
std::string encoder_bottleneck_advice(const EncoderSituation& situation);

}  // namespace oasis::jobs
