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

/// The positions of tokens in a `TokenGrid`, counted from 0, as int64 tensors on the CPU. A mask
/// function receives one such struct for the queries and one for the keys. Their tensors all
/// broadcast against each other, but their shapes are otherwise unspecified, so combine them with
/// elementwise operators only.
struct TokenCoordinates {
  at::Tensor frame;
  at::Tensor row;
  at::Tensor col;
};

/// Decides which keys each query of a self-attention head attends to. A subclass only has to
/// implement `mask`: the forward and backward pass, the FLOP count and the head scores of
/// `oasis-route` are derived from it. All methods may be called from several threads at once.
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

  /// Computes softmax(q kᵀ / sqrt(D)) v over the keys that `mask` selects. q, k, v and the result
  /// are `[batch, tokens, heads, D]` of one floating-point type on one device, with `grid.count()`
  /// tokens in (frame, row, column) order; the inputs need not be contiguous.
  ///
  /// The default implementation processes the queries in blocks, each with only the keys that it
  /// attends to, and never forms a tokens x tokens matrix. On a GPU it uses a fused kernel. It
  /// supports first derivatives only. The pattern must outlive the backward pass, as registered
  /// patterns do. Throws `oasis::Error` if the shapes do not fit or the mask is invalid.
  ///
  /// Override it to add a fast path, which must give the same result and support autograd if the
  /// pattern is trained. It may call `AttentionPattern::attend` for inputs it does not handle.
  ///
  /// For a pattern that chooses its keys from the values of q and k, such as top-k attention,
  /// override this function and `pairs`, and let `mask` allow every key that may be chosen. When
  /// assigning it to heads, use `routing::Score::output`, because the other scores see only the
  /// mask.
  virtual at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                            const TokenGrid& grid) const;

  /// The number of (query, key) pairs that `mask` selects; each costs 4 * head dimension FLOPs. The
  /// default evaluates the mask and counts them. Override it if there is a closed form, or if your
  /// `attend` computes fewer pairs than the mask allows.
  virtual double pairs(const TokenGrid& grid) const;

  /// The name, with parameters, under which `find_pattern` created this pattern; otherwise
  /// "unnamed".
  const std::string& name() const;

 private:
  friend const AttentionPattern& find_pattern(std::string_view name);

  struct State;
  std::unique_ptr<State> state_;
};

/// Returns a bool tensor: whether each query attends to each key. See `AttentionPattern::mask` for
/// the rules.
using MaskFunction = std::function<at::Tensor(const TokenCoordinates& query,
                                              const TokenCoordinates& key, const TokenGrid& grid)>;

/// Creates a pattern from the parameters in its name: {3, 7, 7} for "window:3x7x7", none for
/// "window". A factory should throw `oasis::Error` for parameters that it does not accept.
using PatternFactory =
    std::function<std::unique_ptr<AttentionPattern>(const std::vector<std::int64_t>& parameters)>;

/// Registers a pattern for the rest of the process; do so before loading a model that uses it.
/// `name` is a lowercase letter followed by lowercase letters, digits or underscores. Throws
/// `oasis::Error` (usage) if the name is invalid or taken, or the function is empty. Thread-safe.
void register_pattern(const std::string& name, PatternFactory factory);

/// Registers a pattern that has no parameters and is defined by its mask alone. Valid names and
/// errors are as for the `PatternFactory` overload.
void register_pattern(const std::string& name, MaskFunction mask);

/// Returns the pattern for `name`, which has one of three forms. `NAME` is a registered pattern.
/// `NAME:AxBx...` is a registered pattern with non-negative integer parameters. `NAME=EXPRESSION`,
/// such as "temporal=dy == 0 and dx == 0", defines a pattern by a condition on query and key
/// positions, without registering or reserving NAME.
///
/// The pattern is created on first use and lives until the process ends. Throws `oasis::Error`
/// (usage) for an unknown name, invalid parameters or an invalid expression. Thread-safe.
///
/// "global", "intra" and "window" (3x5x5, or "window:FRAMESxROWSxCOLS") are always registered.
const AttentionPattern& find_pattern(std::string_view name);

/// Returns `NAME` if `entry` is a pattern definition `NAME=EXPRESSION`, and otherwise `entry`
/// unchanged.
std::string pattern_name(std::string_view entry);

/// The registered names, sorted.
std::vector<std::string> pattern_names();

}  // namespace oasis::nn
