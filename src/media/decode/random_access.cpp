#include "media/decode/random_access.h"

#include <algorithm>
#include <utility>

#include "media/decode/stream_reader.h"
#include "media/native_frames.h"

namespace oasis::media {

const KeyFrame* key_frame_before(const std::vector<KeyFrame>& key_frames, std::int64_t number) {
  const auto after = std::ranges::upper_bound(key_frames, number, {}, &KeyFrame::number);
  return after == key_frames.begin() ? nullptr : &*std::prev(after);
}

RandomAccessReader::RandomAccessReader(const std::filesystem::path& path,
                                       const ReaderOptions& options,
                                       std::vector<KeyFrame> key_frames)
    : path_(path), options_(options), key_frames_(std::move(key_frames)) {
  open();
}

RandomAccessReader::~RandomAccessReader() = default;

bool RandomAccessReader::met_interlacing() const {
  return stream_ != nullptr && stream_->met_interlacing();
}

void RandomAccessReader::open() {
  reader_ = VideoReader::open(path_, options_);
  stream_ = dynamic_cast<StreamReader*>(reader_.get());
  number_ = 0;
  last_key_position_ = -1;
  in_sequence_ = true;
}

bool RandomAccessReader::next(Frame& frame) {
  // The least distance between recorded key frames: 12 frames, a typical broadcast or DVD GOP.
  constexpr std::int64_t apart = 12;
  const std::int64_t position = stream_ == nullptr ? -1 : stream_->next_key_position();
  if (!reader_->next(frame)) return false;
  // In ASF several frames share one byte position, and seeking finds their first key frame.
  const bool first_there = position != last_key_position_;
  if (position >= 0) last_key_position_ = position;
  // Record only increasing positions: an edit list that plays a part twice repeats its packets.
  const KeyFrame last = key_frames_.empty() ? KeyFrame{} : key_frames_.back();
  if (in_sequence_ && first_there && position > last.position && number_ >= last.number + apart) {
    key_frames_.push_back({number_, frame.pts, position});
  }
  ++number_;
  return true;
}

bool RandomAccessReader::next(NativeFrame& native) {
  native.yuv.reset();
  if (stream_ == nullptr) return next(native.frame);
  stream_->leave_yuv_unconverted();
  const bool has_frame = next(native.frame);
  stream_->leave_yuv_unconverted(false);
  native.yuv = stream_->last_yuv();
  return has_frame;
}

bool RandomAccessReader::go_to(std::int64_t number) {
  const KeyFrame* key = key_frame_before(key_frames_, number);
  const bool nearer = key != nullptr && key->number > number_;
  if ((number < number_ || nearer) && !seek_before(number)) open();
  Frame passed;
  while (number_ < number && reader_->skip(passed)) ++number_;
  return number_ == number;
}

bool RandomAccessReader::seek_before(std::int64_t number) {
  if (stream_ == nullptr) return false;
  in_sequence_ = false;
  // Seeking by the container's index may overshoot the frame. If so, retry with an earlier key
  // frame.
  const KeyFrame* key = key_frame_before(key_frames_, number);
  for (std::ptrdiff_t back = 1; key != nullptr && back <= 16; back *= 4) {
    const double seconds = static_cast<double>(key->pts) * reader_->info().time_base.value();
    if (!stream_->seek(seconds, key->position)) return false;
    if (find_number() && number_ <= number) return true;
    key = key - key_frames_.data() < back ? nullptr : key - back;
  }
  return false;
}

bool RandomAccessReader::find_number() {
  Frame passed;
  do {
    const std::int64_t position = stream_->next_key_position();
    const auto key = std::ranges::lower_bound(key_frames_, position, {}, &KeyFrame::position);
    if (key != key_frames_.end() && key->position == position) {
      number_ = key->number;
      return true;
    }
  } while (reader_->skip(passed));
  return false;
}

}  // namespace oasis::media
