#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "data/sample_source.h"
#include "degrade/pipeline.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

// The samples that a configuration trains on.

namespace oasis::train {

/// The pipeline of `TrainConfig::degradation`; nothing for "bicubic".
std::shared_ptr<const degrade::Pipeline> make_pipeline(const TrainConfig& config);

/// Returns what checkpoints record of the degradation's values. Warns if the newest one has others.
std::uint32_t check_degradation(const TrainConfig& config, const StoredRun& run, const Warn& warn);

/// Returns `source` with its targets sharpened, if the configuration asks for that.
std::shared_ptr<const data::SampleSource> as_learnt(
    std::shared_ptr<const data::SampleSource> source, const TrainConfig& config);

/// Packed samples if the folder holds them, else videos and photos degraded on the fly; HQ as the
/// configuration wants it sharpened.
std::shared_ptr<const data::SampleSource> make_source(const TrainConfig& config,
                                                      const Warn& warn = log_warning);

/// Like `make_source`, but also notes the dataset's largest frame and held-out test clips in
/// `config`, and fits `data.threads: auto` to that frame.
std::shared_ptr<const data::SampleSource> make_source_and_size_loader(
    TrainConfig& config, const Warn& warn = log_warning);

/// Calls `take` with samples first .. end - 1 in order, made ahead by `threads` threads. Shows
/// progress as `what`; throws `oasis::Error` on a signal.
void for_each_sample(std::shared_ptr<const data::SampleSource> source, std::int64_t first,
                     std::int64_t end, std::int64_t threads, const std::string& what,
                     const std::function<void(const data::TrainingSample&)>& take);

}  // namespace oasis::train
