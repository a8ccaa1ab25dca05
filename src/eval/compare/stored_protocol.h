#pragma once

#include <string>
#include <vector>

#include "oasis/eval/protocol.h"
#include "oasis/eval/results.h"
#include "oasis/media/frame_range.h"

// Recovers from a results file how its clips were scored.
namespace oasis::eval {

/// The inverse of `protocol_lines`, with `changes` as for `load_protocol`. An `--align` of the
/// stored method is not recovered, since it says nothing about another method's clips.
Protocol stored_protocol(const EvaluationResult& result,
                         const std::vector<std::string>& changes = {});

/// The protocol with the alignment that the clips of `result` were scored with.
Protocol stored_protocol_with_alignment(const EvaluationResult& result);

/// The "A:B" of `--frames`, or an empty string if all frames were scored.
std::string stored_range_text(const EvaluationResult& result);
media::FrameRange stored_range(const EvaluationResult& result);

/// The names of the metrics that `result` has, as `select_metrics` takes them.
std::vector<std::string> stored_metrics(const EvaluationResult& result);

}  // namespace oasis::eval
