#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

#include "oasis/model/network.h"
#include "oasis/routing/assignment.h"
#include "oasis/routing/head_scores.h"

namespace oasis::routing {

struct RoutingModelOptions {
  c10::Device device = c10::Device(c10::kCPU);
  c10::ScalarType precision = c10::kFloat;  ///< dtype of the transformer's weights and matmuls
  /// Set it if the model is a base model, such as Wan2.1, not yet trained for upscaling. LQ clips
  /// are then encoded by the folder's VAE encoder or, without one, by a projector fitted by ridge
  /// regression (`TrainingNetwork::fit_projector`).
  bool on_base = false;
  ScoreOptions scores = {};
  std::optional<double> timestep = {};  ///< if set, it replaces the model's diffusion timestep
};

/// Measures how much each attention head would change under each candidate pattern. It runs a model
/// folder's transformer with full attention in all heads. Only one thread at a time may use an
/// object.
class RoutingModel {
 public:
  /// Loads the model. Throws `oasis::Error` if that fails, a pattern is unregistered, or
  /// `options.on_base` is set and `folder` has neither a VAE encoder nor a fitted projector.
  RoutingModel(const std::filesystem::path& folder, const RoutingModelOptions& options);

  /// Scores every head on `clips`, and returns the input for `assign`: each pattern's divergence
  /// and cost, averaged over the clips. Each clip is `[1, 3, 4n+1, h, w]` in [-1, 1], with h and w
  /// multiples of 4. Runs the transformer once per clip. Throws `oasis::Error` if there is no clip,
  /// a clip has another shape, or a score is not finite.
  AssignmentProblem problem(const std::vector<at::Tensor>& clips,
                            Score divergence = Score::forward_floor) const;

  // Internal: for the library itself; may change.

  /// Scores each head and pattern on the clip `lq`, averaged over queries:
  /// `[layers, heads, scores, patterns]`. If `wanted` is `Score::output`, the axis `scores` holds
  /// only that score; otherwise it holds the three other `Score` kinds. `lq` is
  /// `[1, 3, 4n+1, h, w]` in [-1, 1], with h and w multiples of 4. Runs the transformer once.
  /// Throws `oasis::Error` if a score is not finite.
  at::Tensor score(const at::Tensor& lq, Score wanted = Score::forward_floor) const;

  /// Measures how much each assignment of attention patterns in `maps` changes the transformer's
  /// output (the velocity) on the clip `lq`. Returns `[1 + maps]` values, float64 on the CPU: first
  /// |v|^2, where v is the output with full attention, then |output - v|^2 for each map. `lq` is
  /// shaped as for `score`.
  at::Tensor velocity_changes(const at::Tensor& lq,
                              const std::vector<nn::HeadPatterns>& maps) const;

  /// Returns every head's attention matrix on the clip `lq`, pooled to `side` x `side` cells for
  /// display: `[layers, heads, side, side]` on the CPU. `lq` is shaped as for `score`.
  at::Tensor attention_maps(const at::Tensor& lq, std::int64_t side) const;

  /// Returns, for every head, the attention weights from the token at the clip's centre to all
  /// tokens: `[layers, heads, n+1, rows, cols]` on the CPU. `lq` is shaped as for `score`.
  at::Tensor query_attention(const at::Tensor& lq) const;

 private:
  using OfLayer = std::function<at::Tensor(const at::Tensor& q, const at::Tensor& k)>;
  at::Tensor latent(const at::Tensor& lq) const;
  /// Runs the transformer and collects the results of `of_layer` on each layer's queries and keys.
  at::Tensor observe(const at::Tensor& latent, const OfLayer& of_layer) const;

  RoutingModelOptions options_;
  model::Network network_;
};

}  // namespace oasis::routing
