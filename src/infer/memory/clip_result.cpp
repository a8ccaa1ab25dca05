#include "infer/memory/clip_result.h"

#include <ATen/ops/threshold.h>
#include <ATen/ops/zeros.h>

#include <cmath>
#include <cstddef>
#include <utility>

#include "infer/stream_handover.h"

namespace oasis::infer {
namespace {

/// The value of white in a 16-bit tile. Frames are downloaded from a GPU with this precision and
/// range anyway.
constexpr double kPackedWhite = 1 << 14;
/// The 16-bit code for NaN, which must survive for the finite-output check. No number maps to it.
constexpr double kPackedNan = -32768;

}  // namespace

bool packs_tiles(c10::Device device, std::int64_t frames, std::int64_t tiles, std::int64_t scale,
                 bool on_host) {
  return on_host || (!device.is_cpu() && frames > 1 && tiles > 1 && scale > 1);
}

ClipResult::ClipResult(Layout layout, bool on_host)
    : layout_(std::move(layout)), on_host_(on_host) {}

void ClipResult::add(const at::Tensor& tile) {
  at::Tensor frames = tile.transpose(0, 1);
  if (packs_tiles(tile.device(), frames.size(0), layout_.tiles.count(), layout_.scale, on_host_)) {
    frames.mul_(kPackedWhite).round_().clamp_(kPackedNan + 1, 32767).nan_to_num_(kPackedNan);
    frames =
        frames.to(at::kShort, /*non_blocking=*/false, /*copy=*/false, at::MemoryFormat::Contiguous);
  }
  pieces_.resize(static_cast<std::size_t>(frames.size(0)));
  std::int64_t frame = 0;
  for (std::vector<at::Tensor>& pieces : pieces_) {
    const at::Tensor piece = frames[frame++];
    pieces.push_back(
        on_host_ ? piece.to(at::kCPU, at::kShort, /*non_blocking=*/false, /*copy=*/true) : piece);
  }
}

void ClipResult::adopt() const {
  const auto record = [](const std::vector<at::Tensor>& tensors) {
    for (const at::Tensor& tensor : tensors) {
      if (!tensor.is_cuda()) continue;
      tensor.record_stream(current_stream(tensor.device()));
    }
  };
  record(layout_.weights);
  for (const std::vector<at::Tensor>& pieces : pieces_) record(pieces);
}

at::Tensor ClipResult::unpacked(const at::Tensor& piece) const {
  at::Tensor moved = piece.to(layout_.device);
  if (moved.scalar_type() != at::kShort) return moved;
  at::Tensor codes = moved.to(at::kFloat);
  return at::threshold_(codes, kPackedNan, NAN).div_(kPackedWhite);
}

at::Tensor ClipResult::take(std::int64_t frame) {
  const std::vector<at::Tensor> pieces = std::move(pieces_.at(static_cast<std::size_t>(frame)));
  const model::TilePlan& tiles = layout_.tiles;
  const std::int64_t scale = layout_.scale;
  at::Tensor sum;
  if (tiles.count() == 1) {
    sum = unpacked(pieces.at(0));
  } else {
    sum = at::zeros({3, scale * tiles.padded.height, scale * tiles.padded.width},
                    layout_.weights.front().options());
    std::size_t tile = 0;
    for (const model::Span& rows : tiles.rows) {
      for (const model::Span& cols : tiles.cols) {
        sum.narrow(1, scale * rows.first, scale * rows.count)
            .narrow(2, scale * cols.first, scale * cols.count)
            .addcmul_(unpacked(pieces.at(tile)), layout_.weights[tile]);
        ++tile;
      }
    }
  }
  return sum.narrow(1, 0, scale * tiles.frame.height).narrow(2, 0, scale * tiles.frame.width);
}

void ClipResult::keep_last(std::int64_t count) {
  pieces_.erase(pieces_.begin(), pieces_.end() - count);
  if (on_host_) return;
  for (std::vector<at::Tensor>& pieces : pieces_) {
    for (at::Tensor& piece : pieces) piece = piece.clone();  // a view would keep its whole tile
  }
}

}  // namespace oasis::infer
