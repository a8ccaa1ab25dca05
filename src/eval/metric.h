#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "eval/metric_types.h"
#include "oasis/eval/protocol.h"
#include "oasis/eval/results.h"

namespace oasis::eval {

/// For a metric that scores each frame by itself: the clip has their mean. An `iqa:` metric
/// returns NaN for a flat frame that it cannot score, which is left out and counted in a note.
MakeMeter mean_over_frames(const std::string& key,
                           const std::function<double(const FramePair&)>& score);

/// The built-in metrics, in the order of the tables.
std::vector<Metric> all_metrics(const Protocol& protocol);

/// For `metric_named`: `ewarp` with DIS flow, whatever flow the protocol has.
inline constexpr const char* kEwarpByDis = "ewarp_dis";

/// A protocol that antialiases DOVER's input also reports the score without, under this key.
inline constexpr const char* kDoverNoAntialias = "dover_no_antialias";
inline constexpr const char* kDoverAdvice =
    "compare \"DOVER no AA\" (without antialiasing) with the rows of the OASIS and DOVE papers, "
    "and "
    "\"DOVER\" with reproduced rows. This is an inference: the papers do not say";

/// Begins the names of IQA-PyTorch's metrics (eval/iqa/iqa_metrics.h), which come after ours.
inline constexpr std::string_view kIqaPrefix = "iqa:";

/// The one of a name that `select_metrics` gave out. One of IQA-PyTorch has nothing but its name.
Metric metric_named(const std::string& name, const Protocol& protocol);

/// The entries of the catalogue that hold the weights of these metrics.
std::vector<std::string> weights_of(const std::vector<std::string>& names,
                                    const Protocol& protocol);

/// The names of the built-in metrics, in the order of the tables.
std::vector<std::string> known_metrics();

/// Whether `--metrics` or a table uses `name`, which is in lower case, for a built-in metric.
bool is_builtin_name(const std::string& name);

/// Whether a choice of the protocol can change the scores of `column`.
bool affects(const ProtocolLine& line, const MetricInfo& column);

/// "psnr_rgb,lpips", "all" (every one) or "" (the usual ones) to names in the order of the tables.
/// `psnr` stands for `psnr_rgb`, `ssim` for `ssim_y`, as in DOVE's scripts. Throws `oasis::Error`
/// (usage) that names `option` for an unknown name, with the nearest known one. `stored` has the
/// keys of metrics that another process has registered; the list may name them, too.
std::vector<std::string> select_metrics(const std::string& list,
                                        const std::string& option = "--metrics",
                                        const std::vector<std::string>& stored = {});

}  // namespace oasis::eval
