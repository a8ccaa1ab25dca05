#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "oasis/data/sample_source.h"
#include "train/train_config.h"

namespace oasis::python {

/// Presents the Python dataset of the current run (_dataset.py) as the trainer's samples. Each
/// epoch visits its items in another random order, which depends only on the run's seed.
class PythonDataset final : public data::SampleSource {
 public:
  /// Creates the dataset from the section `custom:` of `root`, and forks any workers. Call it once,
  /// before any other method.
  void open(const train::TrainConfig& config, const config::ConfigNode& root);

  data::TrainingSample sample(std::uint64_t uid) const override { return read(uid, {})(); }
  std::function<data::TrainingSample()> read(std::uint64_t uid,
                                             std::optional<std::int64_t> step) const override;
  std::optional<std::int64_t> workers() const override { return workers_; }
  std::size_t epoch_size() const override { return size_; }

 private:
  train::TrainConfig config_;
  std::size_t size_ = 0;
  std::int64_t workers_ = 0;
  mutable std::atomic<bool> warns_of_lq_key_ = false;  ///< on rank 0, until it has warned
};

}  // namespace oasis::python
