#include "data/packed_samples.h"

#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <algorithm>
#include <system_error>

#include "checkpoint/safetensors.h"
#include "core/files/utf8_name.h"
#include "core/philox.h"
#include "core/short_list.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

at::Tensor to_bytes(const at::Tensor& clip) {
  return (clip + 1.0).mul_(127.5).round_().clamp_(0, 255).to(at::kByte).contiguous();
}

at::Tensor to_floats(const at::Tensor& bytes) {
  return bytes.to(at::kFloat, /*non_blocking=*/false, /*copy=*/false, at::MemoryFormat::Contiguous)
      .div_(127.5)
      .sub_(1.0);
}

// What is drawn for a sample; a purpose's number is fixed for good.
enum SampleDraw : std::uint32_t { kOrientation = 0x666c6970U, kPlace = 0x63726f70U };

PhiloxCounter draw(std::uint64_t uid, std::uint64_t seed, SampleDraw purpose) {
  return philox(
      {static_cast<std::uint32_t>(uid), static_cast<std::uint32_t>(uid >> 32), 0, purpose},
      {static_cast<std::uint32_t>(seed), static_cast<std::uint32_t>(seed >> 32)});
}

Orientation draw_orientation(std::uint64_t uid, const PackedOptions& options) {
  const PhiloxCounter words = draw(uid, options.seed, kOrientation);
  const auto heads = [&words](std::size_t i) { return (words[i] & 1U) != 0; };
  return {options.flip && heads(0), options.turn && heads(1),
          options.turn && options.width == options.height && heads(2)};
}

// Where a crop begins: frame, and LQ pixels.
struct Corner {
  std::int64_t frame, y, x;
};

Corner draw_corner(std::uint64_t uid, const PackedOptions& options, const at::Tensor& lq) {
  const PhiloxCounter words = draw(uid, options.seed, kPlace);
  const auto from = [](std::uint32_t word, std::int64_t room) {
    return static_cast<std::int64_t>(word) % (room + 1);
  };
  return {from(words[0], lq.size(1) - options.frames),
          from(words[1], lq.size(2) - options.height / options.scale),
          from(words[2], lq.size(3) - options.width / options.scale)};
}

bool is_pair(const at::Tensor& hq, const at::Tensor& lq, std::int64_t scale) {
  const auto is_clip = [](const at::Tensor& clip) {
    return clip.dim() == 4 && clip.size(0) == 3 && clip.scalar_type() == at::kByte;
  };
  return is_clip(hq) && is_clip(lq) && hq.size(1) == lq.size(1) &&
         hq.size(2) == scale * lq.size(2) && hq.size(3) == scale * lq.size(3);
}

bool holds_crop(const at::Tensor& hq, const PackedOptions& options) {
  return hq.size(1) >= options.frames && hq.size(2) >= options.height &&
         hq.size(3) >= options.width;
}

/// Returns the safetensors files below `folder`, sorted, without hidden files and folders.
std::vector<fs::path> safetensors_below(const fs::path& folder) {
  std::vector<fs::path> files;
  if (!fs::is_directory(folder)) return files;
  std::error_code error;
  for (fs::recursive_directory_iterator item(folder, error), end; !error && item != end;
       item.increment(error)) {
    if (item->path().filename().string().starts_with('.')) {
      item.disable_recursion_pending();
    } else if (item->path().extension() == ".safetensors" && item->is_regular_file()) {
      files.push_back(item->path());
    }
  }
  if (error) {
    throw Error(ExitCode::unreadable_input, fmt::format("{}: the folder cannot be searched: {}",
                                                        folder.string(), error.message()));
  }
  std::sort(files.begin(), files.end());
  return files;
}

/// Tells packed samples from other safetensors files, such as the latent caches of other trainers.
/// A damaged file counts if it is named like a shard, so that reading it reports the damage.
bool is_packed_shard(const fs::path& path) {
  try {
    return std::ranges::any_of(checkpoint::read_safetensors(path).entries(), [](const auto& entry) {
      return entry.name.starts_with("hq.") && entry.dtype == at::kByte;
    });
  } catch (const Error&) {
    return path.filename().string().starts_with("samples-");
  }
}

}  // namespace

PackedWriter::PackedWriter(fs::path folder, std::size_t per_shard, std::string teacher)
    : folder_(std::move(folder)),
      per_shard_(std::max<std::size_t>(per_shard, 1)),
      teacher_(std::move(teacher)) {
  std::error_code error;
  fs::create_directories(folder_, error);
  if (error) {
    throw Error(ExitCode::failed, fmt::format("{}: the folder cannot be created: {}",
                                              folder_.string(), error.message()));
  }
}

fs::path PackedWriter::shard_path(std::uint64_t n) const {
  return folder_ / fmt::format("samples-{:06}.safetensors", n / per_shard_);
}

bool PackedWriter::has(std::uint64_t n) const {
  const fs::path shard = shard_path(n);
  return fs::exists(shard) && checkpoint::read_safetensors(shard).has(fmt::format("hq.{:08}", n));
}

void PackedWriter::add(const TrainingSample& sample, std::uint64_t n) {
  if (!pending_.empty() && shard_path(pending_.front().first) != shard_path(n)) finish();
  pending_.emplace_back(n, sample);
  if ((n + 1) % per_shard_ == 0) finish();
}

void PackedWriter::finish() {
  if (pending_.empty()) return;
  checkpoint::StateDict tensors;
  checkpoint::SafetensorsMetadata metadata = {{"format", "oasis-samples"}, {"version", "1"}};
  if (!teacher_.empty()) metadata.emplace("teacher", teacher_);
  const std::uint64_t first = pending_.front().first;
  if (first % per_shard_ != 0 && has(first - 1)) {
    const auto stored = checkpoint::read_safetensors(shard_path(first));
    tensors = stored.tensors();
    metadata = stored.metadata();
  }
  for (const auto& [n, sample] : pending_) {
    tensors.emplace(fmt::format("hq.{:08}", n), to_bytes(sample.hq));
    tensors.emplace(fmt::format("lq.{:08}", n), to_bytes(sample.lq));
    metadata.emplace(fmt::format("origin.{:08}", n), utf8_name(sample.origin));
    metadata.emplace(fmt::format("degradation.{:08}", n), sample.degradation);
    if (sample.has_direction) metadata.emplace(fmt::format("has_direction.{:08}", n), "true");
  }
  checkpoint::write_safetensors(shard_path(first), tensors, metadata);
  pending_.clear();
}

std::vector<fs::path> packed_shards(const fs::path& folder) {
  std::vector<fs::path> shards = safetensors_below(folder);
  std::erase_if(shards, [](const fs::path& path) { return !is_packed_shard(path); });
  return shards;
}

std::string clip_of_origin(const std::string& origin) {
  return origin.substr(0, origin.rfind(" frame "));
}

std::set<fs::path> pack_folders(const fs::path& folder) {
  std::set<fs::path> folders;
  for (const fs::path& shard : packed_shards(folder)) folders.insert(shard.parent_path());
  return folders;
}

PackedSource::PackedSource(const fs::path& folder, const PackedOptions& options)
    : options_(options) {
  const std::int64_t scale = options.scale;
  if (options.frames < 1 || scale < 1 || options.width < scale || options.height < scale ||
      options.width % scale != 0 || options.height % scale != 0) {
    throw Error(ExitCode::usage,
                fmt::format("a crop of {} frames of {}x{} pixels: sides must be multiples of {}",
                            options.frames, options.width, options.height, scale));
  }
  std::vector<std::string> others;
  for (const fs::path& path : safetensors_below(folder)) {
    is_packed_shard(path) ? add_shard(path) : others.push_back(path);
  }
  if (!others.empty()) {
    log::warn("skipped: {}: no readable packed samples", short_list(others, 1));
  }
  if (entries_.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: no packed samples found; create them with oasis-data pack",
                            folder.string()));
  }
}

void PackedSource::require_teacher(const fs::path& shard, const std::string& teacher) const {
  if (teacher == options_.teacher) return;
  const auto pictures = [](const std::string& name) {
    return name.empty() ? "HQ frames" : "frames upscaled by " + name;
  };
  throw Error(
      ExitCode::usage,
      fmt::format(
          "{}: the targets of its samples are {}, but the configuration asks for {} (teacher): set "
          "the teacher they were packed with, or pack new samples into another folder",
          shard.string(), pictures(teacher), pictures(options_.teacher)));
}

void PackedSource::add_shard(const fs::path& path) {
  const auto file = checkpoint::read_safetensors(path);
  const checkpoint::StateDict tensors = file.tensors();
  const auto text = [&file](const std::string& key) {
    const auto found = file.metadata().find(key);
    return found == file.metadata().end() ? std::string() : found->second;
  };
  const auto samples = checkpoint::below_prefix(tensors, "hq.");
  require_teacher(path, text("teacher"));
  for (const auto& [name, hq] : samples) {
    if (options_.left_out.contains(path.parent_path() / clip_of_origin(text("origin." + name)))) {
      continue;
    }
    const auto lq = tensors.find("lq." + name);
    if (lq == tensors.end() || !is_pair(hq, lq->second, options_.scale)) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{}: sample {} is not a pair of 8-bit clips, HQ {} times as large "
                              "as LQ; pack it again",
                              path.string(), name, options_.scale));
    }
    if (!holds_crop(hq, options_)) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{}: sample {} has {} frames of {}x{} pixels, too small for crops of "
                              "{} frames of {}x{}; lower data.frames, data.width or data.height, "
                              "or pack larger samples with oasis-data pack",
                              path.string(), name, hq.size(1), hq.size(3), hq.size(2),
                              options_.frames, options_.width, options_.height));
    }
    entries_.push_back({hq, lq->second, text("origin." + name), text("degradation." + name),
                        text("has_direction." + name) == "true" ||
                            options_.with_direction.contains(path.parent_path())});
  }
}

TrainingSample PackedSource::sample(std::uint64_t uid) const {
  const Entry& entry = entries_[clip_of_sample(uid, entries_.size(), options_.seed)];
  const Corner corner = draw_corner(uid, options_, entry.lq);
  const Orientation orientation =
      entry.has_direction ? Orientation() : draw_orientation(uid, options_);
  const auto cut = [&](const at::Tensor& clip, std::int64_t scale) {
    const at::Tensor part =
        clip.narrow(1, corner.frame, options_.frames)
            .narrow(2, corner.y * scale, options_.height / options_.scale * scale)
            .narrow(3, corner.x * scale, options_.width / options_.scale * scale);
    return to_floats(orient(part, orientation));
  };
  return {uid,
          cut(entry.hq, options_.scale),
          cut(entry.lq, 1),
          entry.origin,
          entry.degradation,
          entry.has_direction};
}

}  // namespace oasis::data
