// Window attention for one instruction set. The including file has switched the compiler to the
// instruction set behind every header (so that nothing from those is compiled for it) and defined
//   OASIS_ISA           the name of a namespace and of the function `<name>_passes`
//   OASIS_VECTOR_BYTES  the size of a vector
//   OASIS_BLOCK_ROWS    rows of a register block: 5 with 32 registers, 2 with 16

namespace oasis::nn::window_cpu {
namespace OASIS_ISA {

#include "nn/attention/attention_vectors.inl"
//
#include "nn/attention/window_attention_blocks.inl"

/// A tile of `args.shape` with what every pass asks of it.
struct TileView {
  const Shape& shape;
  Tile tile;

  std::int64_t shifts() const { return tile.shifts.size(); }
  /// The first column of a neighbouring row and the columns that the lanes reach.
  std::int64_t first_near() const { return tile.cols.first + tile.shifts.first; }
  std::int64_t near_width() const { return kLanes + shifts() - 1; }
  Span near_frames() const { return around(tile.frames, shape.reach_frames, shape.frames); }
  Span near_rows() const { return around(tile.rows, shape.reach_rows, shape.rows); }
  /// The tile's frames or rows that see frame `t` or row `h`.
  Span frames_seeing(std::int64_t t) const {
    return intersection(tile.frames, around({t, t + 1}, shape.reach_frames, shape.frames));
  }
  Span rows_seeing(std::int64_t h) const {
    return intersection(tile.rows, around({h, h + 1}, shape.reach_rows, shape.rows));
  }
  /// The place of row (t, h) among the rows of the tile.
  std::int64_t place(std::int64_t t, std::int64_t h) const {
    return (t - tile.frames.first) * shape.tile_rows + h - tile.rows.first;
  }
  template <class T>
  GridRow<T> row(const Tokens<T>& x, std::int64_t t, std::int64_t h) const {
    return {x.at(tile.batch, shape.token(t, h, 0), tile.head), x.token_stride, shape.cols};
  }
  /// The neighbouring row (t, h), channel by channel.
  template <class T, class S>
  void transpose_near(const Tokens<const T>& x, std::int64_t t, std::int64_t h, S* to,
                      std::int64_t stride) const {
    // The hardware does not prefetch the next row, whose tokens are far apart.
    const auto next = row(x, t, std::min(h + 1, shape.rows - 1));
    const auto cols = around(tile.cols, shape.reach_cols, shape.cols);
    for (auto c = cols.first; c < cols.end; ++c) {
      for (std::int64_t d = 0; d < shape.dim; d += 64 / sizeof(T)) {
        __builtin_prefetch(next.data + c * next.stride + d);
      }
    }
    transpose_in(row(x, t, h), first_near(), near_width(), shape.dim, to, stride);
  }
  /// The logits of one near frame, and where those of a row in frame `own_t` with row (t, h) start.
  std::int64_t frame_slots() const { return near_rows().size() * shifts() * kLanes; }
  std::int64_t slot(std::int64_t own_t, std::int64_t t, std::int64_t h) const {
    const auto first = around({own_t, own_t + 1}, shape.reach_frames, shape.frames).first;
    return (t - first) * frame_slots() + (h - near_rows().first) * shifts() * kLanes;
  }
  /// Where row (t, h) starts in `[B, heads, N]`.
  std::int64_t statistics(std::int64_t t, std::int64_t h) const {
    return (tile.batch * shape.heads + tile.head) * shape.tokens() + shape.token(t, h, 0);
  }
};

template <class S>
void fill(S* to, std::int64_t count, S value) {
  for (std::int64_t i = 0; i < count; ++i) to[i] = value;
}

/// bias[shift][lane]: 0, or -infinity where the neighbour's column is outside the grid.
template <class S>
void fill_bias(const TileView& view, S* bias) {
  for (std::int64_t s = 0; s < view.shifts(); ++s) {
    for (std::int64_t lane = 0; lane < kLanes; ++lane) {
      const auto c = view.first_near() + s + lane;
      bias[s * kLanes + lane] =
          c >= 0 && c < view.shape.cols ? S{0} : -static_cast<S>(__builtin_inf());
    }
  }
}

/// All rows of a tile, channel by channel.
template <class T, class S>
void transpose_tile(const TileView& view, const Tokens<const T>& x, S* to, std::int64_t stride) {
  for (auto t = view.tile.frames.first; t < view.tile.frames.end; ++t) {
    for (auto h = view.tile.rows.first; h < view.tile.rows.end; ++h) {
      transpose_in(view.row(x, t, h), view.tile.cols.first, kLanes, view.shape.dim,
                   to + view.place(t, h) * stride, kLanes);
    }
  }
}

/// The inverse, row i times factor[i * factor_stride + lane].
template <class T, class S>
void transpose_back_tile(const TileView& view, const S* from, std::int64_t stride, const S* factor,
                         std::int64_t factor_stride, const Tokens<T>& x) {
  for (auto t = view.tile.frames.first; t < view.tile.frames.end; ++t) {
    for (auto h = view.tile.rows.first; h < view.tile.rows.end; ++h) {
      const auto place = view.place(t, h);
      transpose_out(from + place * stride, factor + place * factor_stride, view.tile.cols.first,
                    view.shape.dim, view.row(x, t, h));
    }
  }
}

#include "nn/attention/window_attention_forward.inl"
//
#include "nn/attention/window_attention_backward.inl"

/// `one_tile` for the tiles of a span.
template <auto one_tile, class Args, class S>
void all_tiles(const Args& args, Span tiles, S* memory) {
  for (auto i = tiles.first; i < tiles.end; ++i) one_tile(args, tile_at(args.shape, i), memory);
}

}  // namespace OASIS_ISA

template <class T>
Passes<T> OASIS_NAMED(OASIS_ISA, _passes)() {
  using namespace OASIS_ISA;
  return {&all_tiles<&forward_tile<T>, ForwardArgs<T>, Real<T>>,
          &all_tiles<&gradient_tile<false, T>, BackwardArgs<T>, Real<T>>,
          &all_tiles<&gradient_tile<true, T>, BackwardArgs<T>, Real<T>>};
}

template Passes<float> OASIS_NAMED(OASIS_ISA, _passes)();
template Passes<double> OASIS_NAMED(OASIS_ISA, _passes)();
template Passes<c10::BFloat16> OASIS_NAMED(OASIS_ISA, _passes)();
template Passes<c10::Half> OASIS_NAMED(OASIS_ISA, _passes)();

}  // namespace oasis::nn::window_cpu
