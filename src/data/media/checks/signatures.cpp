#include "data/media/checks/signatures.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <exception>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "core/clock.h"
#include "core/files/input_identity.h"
#include "core/files/shared_readings.h"
#include "core/files/write_file.h"
#include "core/interrupt.h"
#include "core/on_threads.h"
#include "core/progress.h"
#include "data/decoding_room.h"
#include "data/media/image_sequence.h"
#include "data/media/open_videos.h"
#include "media/image/image_io.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

/// The header of the cache file, which `StoredThumbnail` records follow. Increment the version when
/// `Thumbnail` or the numbering of frames changes.
constexpr std::string_view kSignatureFormat = "OASIS signatures 3\n";

struct StoredThumbnail {
  std::uint64_t key = 0;
  Thumbnail thumbnail = {};
};

/// Reads thumbnails of one clip's frames, which must be requested in ascending order.
class SignatureFrames {
 public:
  explicit SignatureFrames(const FoundClip& clip) : clip_(clip) {
    if (clip.kind == FoundClip::Kind::frames) images_ = images_of(clip.path);
    if (clip.kind == FoundClip::Kind::photo) images_ = {clip.path};
  }

  /// Returns the cache key of the frame at `place`, or nullopt if that frame certainly does not
  /// exist.
  std::optional<std::uint64_t> key_of(std::int64_t place) const {
    const bool is_video = clip_.kind == FoundClip::Kind::video;
    if (!is_video && place >= std::ssize(images_)) return std::nullopt;
    const fs::path& file = is_video ? clip_.path : images_[static_cast<std::size_t>(place)];
    if (std::error_code error; !fs::is_regular_file(file, error)) return std::nullopt;
    return hash_text(fmt::format("{} {}", file_key(fs::absolute(file)), is_video ? place : 0));
  }

  /// Returns the thumbnail of the frame at `place`, or nullopt if it cannot be read.
  std::optional<Thumbnail> read(std::int64_t place) {
    try {
      if (!room_) room_.emplace(images_.empty() ? clip_.path : images_.front());
      if (clip_.kind == FoundClip::Kind::video) return read_from_video(place);
      return make_thumbnail(media::read_on_black(images_[static_cast<std::size_t>(place)]));
    } catch (const Error& error) {
      if (error.code() != ExitCode::unreadable_input) throw;
      return std::nullopt;  // indexing reports the error
    }
  }

  /// Like `read`, but through the user's cache.
  std::optional<Thumbnail> read_shared(std::int64_t place, std::uint64_t key) {
    const std::string name = fmt::format("{}{}", kSignatureFormat, key);
    std::optional<Thumbnail> thumbnail;
    if (const auto bytes = find_shared_reading(name)) {
      bytes->copy(reinterpret_cast<char*>(&thumbnail.emplace()), sizeof(Thumbnail));
      return thumbnail;
    }
    thumbnail = read(place);
    if (thumbnail && !(reader_ && reader_->damaged())) {
      share_reading(name, {reinterpret_cast<const char*>(&*thumbnail), sizeof(Thumbnail)});
    }
    return thumbnail;
  }

 private:
  Thumbnail read_from_video(std::int64_t place) {
    if (!reader_) {
      reader_ = media::VideoReader::open(clip_.path,
                                         clip_reading(/*allow_hdr=*/true, /*deinterlace=*/true));
    }
    media::Frame frame;
    for (; next_ < place && reader_->skip(frame); ++next_) throw_if_interrupted();
    if (next_ != place || !reader_->next(frame)) return {};
    ++next_;
    return make_thumbnail(frame);
  }

  const FoundClip& clip_;
  std::vector<fs::path> images_;
  std::optional<DecodingRoom> room_;
  std::unique_ptr<media::VideoReader> reader_;
  std::int64_t next_ = 0;
};

}  // namespace

Signatures::Signatures(fs::path cache, std::int64_t threads, bool shared)
    : cache_(std::move(cache)), threads_(threads), shared_(shared) {}

Signatures::~Signatures() {
  try {
    if (changed_ && !cache_.empty()) save();
  } catch (const std::exception& error) {
    log::warn("cannot save the signatures of clips: {}", error.what());
  }
}

std::vector<Thumbnail> Signatures::of(const FoundClip& clip,
                                      const std::vector<std::int64_t>& places) {
  SignatureFrames frames(clip);
  std::vector<Thumbnail> thumbnails(places.size());
  for (std::size_t i = 0; i < places.size(); ++i) {
    const auto key = frames.key_of(places[i]);
    if (!key) continue;
    std::unique_lock lock(mutex_);
    if (!loaded_) load();
    if (unreadable_.contains(*key)) continue;
    if (const auto found = known_.find(*key); found != known_.end()) {
      thumbnails[i] = found->second;
      continue;
    }
    lock.unlock();
    const auto thumbnail = shared_ ? frames.read_shared(places[i], *key) : frames.read(places[i]);
    lock.lock();
    if (thumbnail) {
      known_[*key] = thumbnails[i] = *thumbnail;
      changed_ = true;
    } else {
      unreadable_.insert(*key);
    }
  }
  return thumbnails;
}

void Signatures::for_each(std::size_t count, const std::function<void(std::size_t)>& work) const {
  if (count == 0) return;
  const auto start = std::chrono::steady_clock::now();
  Progress progress("comparing", "clips", static_cast<std::int64_t>(count));
  std::mutex mutex;
  std::int64_t done = 0;
  on_threads(std::min(threads_, static_cast<std::int64_t>(count)), count,
             [&](std::size_t i, std::size_t) {
               work(i);
               const std::lock_guard lock(mutex);
               progress.update(++done);
             });
  if (seconds_since(start) > 1) progress.finish();
}

// A cache file of another format is ignored. A truncated one is read up to its last whole record.
void Signatures::load() {
  loaded_ = true;
  if (std::error_code error; !fs::is_regular_file(cache_, error)) return;
  std::ifstream file(cache_, std::ios::binary);
  std::string format(kSignatureFormat.size(), '\0');
  if (!file.read(format.data(), std::ssize(format)) || format != kSignatureFormat) return;
  for (StoredThumbnail stored; file.read(reinterpret_cast<char*>(&stored), sizeof stored);) {
    known_[stored.key] = stored.thumbnail;
  }
}

void Signatures::save() const {
  WholeFile file(cache_);
  file.write(kSignatureFormat.data(), kSignatureFormat.size());
  for (const auto& [key, thumbnail] : known_) {
    const StoredThumbnail stored{key, thumbnail};
    file.write(&stored, sizeof stored);
  }
  file.finish();
}

}  // namespace oasis::data
