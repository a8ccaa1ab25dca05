#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eval/frame_stream.h"
#include "eval/metric.h"
#include "eval/metric_failure.h"
#include "oasis/eval/clip_pairs.h"
#include "oasis/eval/evaluator.h"
#include "oasis/model/tile_plan.h"

namespace oasis::eval {

/// How the clips of an evaluation are decoded.
StreamOptions stream_options(const EvaluationOptions& options);

/// The `StreamOptions::pair_matrix` that gives input and reference one matrix. 0 if they have one
/// already, or if the output is a Y'CbCr video, which has a matrix of its own.
int shared_matrix(const ClipPair& pair, const StreamOptions& reading);

/// Whether the protocol scores a pair whose widths or heights differ by up to `pixels`.
bool can_align(const Protocol& protocol, std::int64_t pixels);

/// Crops or resizes a frame to the size at which its clip is scored.
at::Tensor fit_frame(const at::Tensor& frame, const Protocol& protocol, const ClipResult& result);

/// Throws the `oasis::Error` that `evaluate_clip` would throw for the size, length or alignment of
/// an output of `size` that is upscaled from `pair.input`. Logs the warnings about its alignment.
void check_input(ClipPair pair, const EvaluationOptions& options, model::Size size);

struct ScoredClip {
  ClipResult result;
  MetricOutcome outcome;              ///< the worst of its metrics
  std::vector<std::string> warnings;  ///< see `check_pair`
};

/// Passes the frames of a pair through all metrics, which are loaded. Throws `oasis::Error` if the
/// pair cannot be scored.
ScoredClip evaluate_clip(const ClipPair& pair, const EvaluationOptions& options,
                         const std::vector<Metric>& metrics);

}  // namespace oasis::eval
