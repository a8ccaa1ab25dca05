#include "model/wan/block_buffer.h"

#include <ATen/core/Tensor.h>
#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "checkpoint/state_dict.h"
#include "model/parameters.h"
#include "nn/layers.h"

namespace oasis::model {

BlockBuffer::BlockBuffer(const WanDitConfig& config, at::ScalarType dtype,
                         const checkpoint::TensorFile& file)
    : file_(file), block_(config, dtype) {
  frozen_parameters(block_);
}

void BlockBuffer::read(std::size_t index, bool check_values) {
  for (const auto& parameter : block_.named_parameters()) {
    if (parameter.value().numel() == 0) continue;  // dropped by `pack_weights`
    const std::string name = fmt::format("blocks.{}.{}", index, parameter.key());
    file_.read_into(name, parameter.value());
    if (check_values) checkpoint::require_finite(name, parameter.value(), file_.path());
  }
}

const WanDitBlock& BlockBuffer::read_for_folding(std::size_t index) {
  read(index, /*check_values=*/true);
  return block_;
}

const WanDitBlock& BlockBuffer::read_for_running(std::size_t index, const WanDitBlock& outline) {
  // The previous block was packed in place. Its memory now takes plain matrices again.
  block_.apply([](torch::nn::Module& layer) {
    auto* linear = layer.as<nn::LinearImpl>();
    if (linear == nullptr || !linear->is_packed()) return;
    linear->replace_weight(linear->weight.view({linear->bias.size(0), -1}));
  });
  read(index, /*check_values=*/false);
  block_.self_attn->attend = outline.self_attn->attend;
  block_.self_attn->observer = outline.self_attn->observer;
  block_.after_attention = outline.after_attention;
  block_.head_patterns = outline.head_patterns;
  if (!std::ranges::is_sorted(block_.head_patterns)) {
    block_.self_attn->sort_heads(block_.head_patterns);
  }
  block_.pack_weights();
  return block_;
}

std::int64_t BlockBuffer::peak_bytes(const WanDitBlock& outline) {
  std::int64_t bytes = 0;
  // Sorting the heads copies the weights of self-attention.
  for (const auto& weights : {outline.parameters(), outline.self_attn->parameters()}) {
    for (const at::Tensor& weight : weights) bytes += weight.numel() * weight.element_size();
  }
  return bytes;
}

}  // namespace oasis::model
