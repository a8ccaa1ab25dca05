#pragma once

#include <cstdint>
#include <vector>

namespace oasis::nn {

/// Decomposes a 3-D convolution into 2-D convolutions of planes. An input plane is a frame or, with
/// Winograd's algorithm, a weighted sum of frames. A product plane accumulates their convolutions.
struct VideoConvPlan {
  struct Term {
    std::int64_t index;
    float factor;
  };
  using Sum = std::vector<Term>;

  /// The convolution of `count` consecutive input planes with one filter.
  struct Product {
    std::int64_t filter;
    std::int64_t input, output;  ///< the first input plane and the first product plane
    std::int64_t count;
    bool accumulate;  ///< add to the output planes, because an earlier product has written them
  };

  std::vector<Sum> inputs;   ///< each input plane as a weighted sum of input frames
  std::vector<Sum> filters;  ///< each 2-D filter as a weighted sum of the temporal taps
  std::vector<Product> products;
  std::vector<Sum> outputs;  ///< each output frame as a weighted sum of product planes
  std::int64_t input_frames = 0;
  std::int64_t product_planes = 0;
};

/// The causal convolution of `frames` frames, of which the first `context` get no output. With 3
/// taps and a `group` of 2 or 4, each group of output frames takes `group` + 2 convolutions by
/// Winograd F(`group`, 3). Groups are counted from the last frame; the frames before the first
/// whole group take one convolution per tap that sees a frame.
VideoConvPlan causal_conv_plan(std::int64_t frames, std::int64_t context, std::int64_t taps,
                               std::int64_t group);

/// Returns the adjoint plan, which maps gradients of the output frames to gradients of the input
/// frames with the same number of convolutions.
VideoConvPlan transposed_plan(const VideoConvPlan& plan);

}  // namespace oasis::nn
