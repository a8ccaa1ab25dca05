#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "train/adamw.h"
#include "train/distributed/comm.h"

namespace oasis::train {

/// The bucket size of runs that start from now on: `kGradientBucketBytes`, unless a test has
/// lowered it so that a small model fills several buckets.
std::int64_t& default_bucket_bytes();

/// The gradients of all parameters, laid end to end in float32: summed over micro-batches, averaged
/// over ranks while the backward pass is still running.
///
/// As soon as a parameter's gradient is there it is added to its place and its own memory is
/// released. In the last micro-batch of a step, places that are complete are summed over the ranks
/// in buckets, from the last parameter to the first, the order in which a backward pass ends: the
/// same order on every rank. One object per set of parameters; they must outlive it.
class GradientBuckets {
 public:
  /// `bucket_bytes`: of float32 gradients that are sent in one piece.
  GradientBuckets(const AdamW::Parameters& parameters, std::shared_ptr<Comm> comm,
                  std::int64_t bucket_bytes = default_bucket_bytes());
  ~GradientBuckets();
  GradientBuckets(const GradientBuckets&) = delete;
  GradientBuckets& operator=(const GradientBuckets&) = delete;

  /// Before the backward pass of each micro-batch; `first` forgets the step before, `last` lets
  /// complete buckets be sent. With `last`, the backward pass throws `oasis::Error` if a gradient
  /// arrives for a bucket that has been sent to other ranks.
  void begin(bool first, bool last);

  /// After the last backward pass: sends what no gradient came for, waits, and returns the mean
  /// over the ranks `[count + padding]`, in the layout of `AdamW::step(mean)`. Valid until the next
  /// `begin`.
  at::Tensor finish();

  /// Whether this rank has computed a gradient for the parameter with this index in this step.
  bool has_any(std::size_t parameter) const { return places_[parameter].reached; }

 private:
  struct Bucket {
    at::Tensor values;         ///< a view of `flat_`
    std::int64_t members = 0;  ///< parameters
    std::int64_t missing = 0;  ///< of them without a gradient in this pass
  };
  struct Place {
    at::Tensor values;  ///< a view of `flat_` in the parameter's shape
    std::size_t bucket = 0;
    bool filled = false;   ///< in this pass
    bool reached = false;  ///< in this step
  };
  class Hook;

  void take(std::size_t parameter, const at::Tensor& tensor);
  void send_complete_buckets();

  AdamW::Parameters parameters_;
  std::shared_ptr<Comm> comm_;
  at::Tensor flat_;
  std::vector<Place> places_;    ///< by parameter
  std::vector<Bucket> buckets_;  ///< in the order of sending
  std::size_t next_ = 0;         ///< bucket to send
  bool sending_ = false;
};

/// Watches how much of the gradient reaches each part of the model ("projector", "dit", "decoder",
/// "lora"): a part that gets none is dead weight which no loss curve shows.
class PartGradients {
 public:
  /// Parameters named "part.rest", in the order in which they lie in the flat gradient.
  explicit PartGradients(const AdamW::Parameters& parameters);

  /// Norms by part, as "grad_norm/dit", 0-dimensional, on the gradient's device.
  std::map<std::string, at::Tensor> norms(const at::Tensor& flat) const;

  /// Takes a step's values, among them these norms. Returns the parts that have had less than a
  /// millionth of the whole for the last `patience` steps, each once.
  std::vector<std::string> silent(const std::map<std::string, double>& values);

  static constexpr std::int64_t patience = 50;

 private:
  struct Span {
    std::string name;
    std::int64_t start;
    std::int64_t count;
  };
  std::vector<Span> spans_;
  std::map<std::string, std::int64_t> silent_steps_;
};

}  // namespace oasis::train
