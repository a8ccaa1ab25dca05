#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oasis/core/error.h"
#include "oasis/core/token_grid.h"

// Attention patterns decide which keys each query of a self-attention head attends to. They are
// defined by an expression or registered by name. See docs/attention-patterns.md.

namespace oasis::nn {

/// Positions of tokens in a `TokenGrid`, counted from 0: int64 tensors on the CPU. The six tensors
/// of the queries and the keys broadcast against each other; their shapes are otherwise
/// unspecified, so combine them with elementwise operators only.
struct TokenCoordinates {
  at::Tensor frame;
  at::Tensor row;
  at::Tensor col;
};

/// An attention pattern. Only `mask` is required: the forward and backward pass, the routing score
/// and the FLOP count follow from it. All methods may be called from several threads at once.
class AttentionPattern {
 public:
  AttentionPattern();
  virtual ~AttentionPattern();
  AttentionPattern(const AttentionPattern&) = delete;
  AttentionPattern& operator=(const AttentionPattern&) = delete;

  /// Whether each query attends to each key: a bool tensor on the CPU that broadcasts to the common
  /// shape of the coordinates. Every query must attend to at least one key. Results are cached, so
  /// they must depend on the arguments alone.
  virtual at::Tensor mask(const TokenCoordinates& query, const TokenCoordinates& key,
                          const TokenGrid& grid) const = 0;

  /// softmax(q kᵀ / sqrt(D)) v over the keys that `mask` selects. q, k, v and the result are
  /// `[batch, tokens, heads, D]` of one floating-point type on one device, with `grid.count()`
  /// tokens in (frame, row, column) order; the inputs need not be contiguous.
  ///
  /// The default computes blocks of queries with the keys that each block attends to, on a GPU by
  /// a fused kernel, and never forms a tokens x tokens matrix. It is differentiable once; the
  /// pattern must outlive the backward pass, as registered patterns do. Throws `oasis::Error` if
  /// the shapes do not fit or the mask is invalid.
  ///
  /// Override it to add a fast path, which must give the same result and support autograd if the
  /// pattern is trained. It may call `AttentionPattern::attend` for inputs it does not handle.
  ///
  /// To choose keys by content, override this and `pairs`, and allow every candidate in `mask`.
  /// Only `routing::Score::output` can judge such a pattern.
  virtual at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                            const TokenGrid& grid) const;

  /// The number of (query, key) pairs that `mask` selects; a head costs 4 * D FLOPs per pair. The
  /// default counts them. Override it if there is a closed form, or if `attend` uses fewer.
  virtual double pairs(const TokenGrid& grid) const;

  /// The name, with parameters, under which `find_pattern` created this pattern; otherwise
  /// "unnamed".
  const std::string& name() const;

 private:
  friend const AttentionPattern& find_pattern(std::string_view name);

  struct State;
  std::unique_ptr<State> state_;
};

/// `AttentionPattern::mask` as a function.
using MaskFunction = std::function<at::Tensor(const TokenCoordinates& query,
                                              const TokenCoordinates& key, const TokenGrid& grid)>;

/// Creates a pattern from the parameters in its name: {3, 7, 7} for "window:3x7x7", none for
/// "window". It throws `oasis::Error` for parameters that it does not accept.
using PatternFactory =
    std::function<std::unique_ptr<AttentionPattern>(const std::vector<std::int64_t>& parameters)>;

/// Registers a pattern for the rest of the process; do so before loading a model that uses it.
/// `name` is a lowercase letter followed by lowercase letters, digits or underscores. Throws
/// `oasis::Error` (usage) if the name is invalid or taken, or the function is empty. Thread-safe.
void register_pattern(const std::string& name, PatternFactory factory);

/// Registers a pattern that is only a mask and has no parameters, under the same rules.
void register_pattern(const std::string& name, MaskFunction mask);

/// The pattern called `NAME` or `NAME:AxBx...`, where the parameters are non-negative integers, or
/// the one defined as `NAME=EXPRESSION`, such as "temporal=dy == 0 and dx == 0". A definition needs
/// no registration and does not reserve its name. The pattern is created on first use and lives
/// until the process ends. Throws `oasis::Error` (usage) for an unknown name, invalid parameters or
/// an invalid expression. Thread-safe.
///
/// "global", "intra" and "window" (3x5x5, or "window:FRAMESxROWSxCOLS") are always registered.
const AttentionPattern& find_pattern(std::string_view name);

/// `NAME` of a definition `NAME=EXPRESSION`; any other argument of `find_pattern` unchanged.
std::string pattern_name(std::string_view entry);

/// The registered names, sorted.
std::vector<std::string> pattern_names();

}  // namespace oasis::nn
