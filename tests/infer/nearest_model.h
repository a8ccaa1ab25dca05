#pragma once

#include <gtest/gtest.h>
#include <torch/types.h>

#include <algorithm>
#include <cstdint>
#include <new>
#include <string>

#include "oasis/model/clip_model.h"

namespace oasis::infer {

/// Repeats each pixel 4 x 4 times and insists on the rules.
class NearestModel : public model::ClipModel {
 public:
  static at::Tensor enlarge(const at::Tensor& frames) {
    return frames.repeat_interleave(4, -2).repeat_interleave(4, -1);
  }

  at::Tensor upscale(const at::Tensor& lq) override {
    EXPECT_EQ(lq.size(2) % 4, 1);
    EXPECT_EQ(lq.size(3) % 8, 0);
    EXPECT_EQ(lq.size(4) % 8, 0);
    EXPECT_GE(lq.size(3), 16);
    EXPECT_GE(lq.size(4), 16);
    longest_clip = std::max(longest_clip, lq.size(2));
    ++calls;
    if (calls <= fail_first) throw std::bad_alloc();
    return contrast * enlarge(lq);
  }
  c10::Device device() const override { return place; }
  model::ClipRules rules() const override {
    model::ClipRules rules{4, 8, 16};
    rules.frames_alone = frames_alone;
    return rules;
  }
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    return 204 * frames * height * width;
  }
  std::string description() const override { return "nearest"; }

  double contrast = 1;  ///< around grey
  c10::Device place = at::kCPU;
  bool frames_alone = false;
  int calls = 0;
  int fail_first = 0;
  std::int64_t longest_clip = 0;
};

}  // namespace oasis::infer
