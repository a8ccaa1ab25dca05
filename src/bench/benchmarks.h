#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include "bench/measure.h"
#include "nn/attention/routed_attention.h"
#include "oasis/core/token_grid.h"
#include "train/train_config.h"

// What `oasis-bench` measures, each on random pictures. All throw `oasis::Error`.

namespace oasis::bench {

struct ModelChoice {
  std::string model = "nano";  ///< with `random` one of `model::new_models()`, else as --model
  bool random = true;          ///< random weights in the shape of the model
  std::int64_t layers = 0;     ///< blocks of their DiT; 0: as many as published
  std::string decoder;         ///< of random weights, as in model.yaml; empty: the model's own
  /// Percent of their heads that are global, intra-frame and window, spread evenly; all 0: as the
  /// model has it.
  std::array<std::int64_t, 3> routed{};
  bool alternate = false;  ///< with `routed`: the kinds of a layer in turn, not side by side
};

/// The folder of a choice: that of `model`, or a temporary one with random weights, which is
/// removed with the last pointer to it.
std::shared_ptr<const std::filesystem::path> make_folder(const ModelChoice& choice,
                                                         c10::ScalarType precision);

struct ModelBench {
  ModelChoice model;
  std::int64_t width = 320;  ///< of the LQ frames, pixels; a multiple of 4
  std::int64_t height = 180;
  std::int64_t frames = 33;  ///< 4n+1; FlashVSR takes those of one chunk
  bool profile = false;      ///< one more call, operator by operator
  std::string last_stage;    ///< the stages after it are not run; empty: all are
  bool once = false;         ///< time the first call only, and do not measure memory
  bool count = false;        ///< `count_work` instead of times
  std::string decoder_conv;  ///< "direct" sets `LoadOptions::direct_convolution`
};

/// Each stage of a model (projector, DiT, decoder), or all of a network for single frames. Of
/// FlashVSR, whose sides are rounded up to multiples of 32, a chunk in the middle of a video, and
/// the operations and caches at the sizes of common results.
Json measure_model(const ModelBench& options, const Machine& machine);

struct AttentionBench {
  TokenGrid grid{9, 45, 80};  ///< 33 frames of 720p at the output
  nn::AttentionWindow window;
  std::int64_t heads = 12;  ///< of one kind
  std::int64_t head_dim = 128;
  /// For the calls of a dense kind: where all queries would take longer, the first ones are timed
  /// with all their keys, and the row says what share they are of.
  double dense_seconds = 20;
  std::vector<std::string> definitions;  ///< further patterns, as NAME=EXPRESSION
  bool backward = false;  ///< time the gradients too
  bool masked = false;    ///< also time the window through its mask, without its kernel
  bool libtorch = false;  ///< also time global attention by `at::scaled_dot_product_attention`
};

/// Heads of each kind.
Json measure_attention(const AttentionBench& options, const Machine& machine);

struct ConvolutionBench {
  std::int64_t width = 1280;  ///< of the output frames; multiples of 8
  std::int64_t height = 720;
};

/// The Wan decoder's convolutions in the ways that a GPU could compute them.
Json measure_convolutions(const ConvolutionBench& options, const Machine& machine);

/// Each custom CUDA kernel and its plain form, at the sizes of kernel_work.h; on a CPU, only the
/// plain forms, at a tiny size. The rate is that of the fused form if there is one. A form that
/// throws is logged, and named under "failed" in its row.
Json measure_kernels(const Machine& machine);

struct TrainStepBench {
  ModelChoice model;
  /// Of it count: frames, size, batches, losses, recomputation. Weights of LPIPS and RAFT are
  /// random; their cost is that of the published ones.
  train::TrainConfig config;
  bool count = false;  ///< `count_work` of a micro-batch and the optimizer, instead of times
  bool profile = false;  ///< one more micro-batch and the optimizer, under the profiler
};

/// One training step, part by part, with the optimizer of one process.
Json measure_train_step(TrainStepBench options, const Machine& machine);

/// What `train::describe_cards` says of it, without weights.
std::string plan_train_step(TrainStepBench options, const Machine& machine, std::size_t width);

struct LpipsBench {
  std::int64_t width = 320, height = 180;
};

/// LPIPS with a random VGG-16 on one pair of frames, forward and with the input's gradient.
Json measure_lpips(const LpipsBench& options, const Machine& machine);

struct RaftBench {
  std::int64_t width = 640, height = 360;
};

/// One flow of RAFT-large, with random weights and 20 iterations. It always runs in float32.
Json measure_raft(const RaftBench& options, const Machine& machine);

struct DegradeBench {
  std::filesystem::path config;  ///< a file with a `degradation` block; empty: that of `stage`
  std::filesystem::path input;   ///< a video to take the clip from; empty: a drifting texture
  int stage = 1;
  int draws = 200;  ///< clips
  int frames = 17;  ///< of the HQ clip
  int width = 640, height = 320;
  int threads = 1;  ///< clips at a time, each on one thread
};

/// The degradation pipeline, operator by operator.
Json measure_degradation(const DegradeBench& options);

struct SamplesBench {
  std::string config = "stage1.yaml";
  std::vector<std::string> overrides;
  int blocks = 32;
};

/// The CPU time of a configuration's index and of its whole samples, decoding included.
Json measure_samples(const SamplesBench& options);

}  // namespace oasis::bench
