#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <vector>

#include "oasis/model/network.h"
#include "oasis/routing/assignment.h"
#include "oasis/routing/head_scores.h"

namespace oasis::routing {

struct RoutingModelOptions {
  c10::Device device = c10::Device(c10::kCPU);
  c10::ScalarType precision = c10::kFloat;  ///< of the transformer's weights and matrix products
  /// For base weights whose projector was never trained with them: the encoder if the folder has
  /// one, else a projector that ridge regression has initialised.
  bool on_base = false;
  ScoreOptions scores = {};
};

/// A model folder's transformer with all heads global, and what it needs to see a clip.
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
  /// `oasis::Error` if a score is not finite.
  at::Tensor score(const at::Tensor& lq) const;

  /// The attention of every head in such a clip, `[layers, heads, side, side]` on the CPU
  /// (`pooled_attention`).
  at::Tensor attention_maps(const at::Tensor& lq, std::int64_t side) const;

  /// What the query in the middle of such a clip looks at, `[layers, heads, n+1, rows, cols]` of
  /// tokens on the CPU.
  at::Tensor query_attention(const at::Tensor& lq) const;

 private:
  using OfLayer = std::function<at::Tensor(const at::Tensor& q, const at::Tensor& k)>;
  at::Tensor latent(const at::Tensor& lq) const;
  /// What `of_layer` makes of each layer's queries and keys.
  at::Tensor observe(const at::Tensor& latent, const OfLayer& of_layer) const;

  RoutingModelOptions options_;
  model::Network network_;
};

}  // namespace oasis::routing
