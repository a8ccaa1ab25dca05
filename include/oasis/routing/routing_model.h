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
  /// Route base weights that were never trained with the projector. Latents then come from the VAE
  /// encoder if the folder has one, otherwise from a projector initialised by ridge regression.
  bool on_base = false;
  ScoreOptions scores = {};
  std::optional<double> timestep = {};  ///< if set, it replaces the model's
};

/// A model folder's transformer with all heads global, and the projector or encoder that feeds it.
/// One object serves one thread at a time.
class RoutingModel {
 public:
  /// Throws `oasis::Error` if the model does not load, a pattern is not registered, or `on_base`
  /// finds neither an encoder nor an initialised projector.
  RoutingModel(const std::filesystem::path& folder, const RoutingModelOptions& options);

  /// Scores every head on `clips`, each `[1, 3, 4n+1, h, w]` in [-1, 1] with h and w multiples of
  /// 4: the mean divergence of each pattern and its cost on these clips, as `assign` takes them.
  /// Runs the transformer once per clip. Throws `oasis::Error` if there is no clip, one has another
  /// shape, or a score is not finite.
  AssignmentProblem problem(const std::vector<at::Tensor>& clips,
                            Score divergence = Score::forward_floor) const;

  // Internal: for the library itself; may change.

  /// The scores of one clip, averaged over its queries: `[layers, heads, scores, patterns]`. lq
  /// `[1, 3, 4n+1, h, w]` in [-1, 1], h and w multiples of 4. Runs the transformer once; throws
  /// `oasis::Error` if a score is not finite. `Score::output` comes alone, the others together.
  at::Tensor score(const at::Tensor& lq, Score wanted = Score::forward_floor) const;

  /// Returns the squared norm of the all-global velocity, followed by that of its change under each
  /// map: `[1 + maps]`, float64 on the CPU. `lq` is as for `score`.
  at::Tensor velocity_changes(const at::Tensor& lq,
                              const std::vector<nn::HeadPatterns>& maps) const;

  /// Returns the pooled attention map (`pooled_attention`) of every head,
  /// `[layers, heads, side, side]` on the CPU. `lq` is as for `score`.
  at::Tensor attention_maps(const at::Tensor& lq, std::int64_t side) const;

  /// Returns the attention of the query at the clip's centre over all tokens,
  /// `[layers, heads, n+1, rows, cols]` on the CPU. `lq` is as for `score`.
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
