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

/// "auto" or a number of threads. Throws `oasis::Error` (usage).
int parse_encoder_threads(const std::string& text);

/// A number that was `requested` comes first, then the one `recorded` for a job that is resumed or
/// split (0: none). By default a GPU gets "auto", and the CPU the same number on every machine,
/// because the encoded bytes depend on it.
int resolve_encoder_threads(std::optional<int> requested, int recorded, c10::Device device);

/// Detects an encoder bottleneck: the thread that feeds the encoder is busy nearly all the time.
class EncoderLoad {
 public:
  /// Adds a call of the encoder, from `begin` to `end` in seconds. True the first time that such
  /// calls have filled a period of a few seconds.
  bool saturated_by(double begin, double end);

 private:
  std::optional<double> period_begin_;
  double busy_ = 0;  ///< in the period
  int calls_ = 0;
  bool reported_ = false;
};

struct EncoderSituation {
  std::string codec;
  int threads = 0;
  int cpus = 0;
  bool on_gpu = false;
  bool recorded = false;   ///< a journal holds this job to its codec and threads
  std::string nvenc = {};  ///< an NVENC codec that can take the place of `codec` here
};

/// One line on what would help a job that the encoder limits; empty if nothing would.
std::string encoder_bottleneck_advice(const EncoderSituation& situation);

}  // namespace oasis::jobs
