#include "data/media/image_sequence.h"

#include <algorithm>
#include <functional>
#include <opencv2/imgproc.hpp>
#include <optional>
#include <string>
#include <utility>

#include "core/files/folder_search.h"
#include "data/media/clip_frames.h"
#include "media/file_kind.h"
#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/image/photo_folder.h"
#include "media/image/unrelated_images.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kSampledImages = 8;

// The numbers in a name without its extension, the last one first.
std::vector<std::int64_t> numbers_in(const fs::path& image) {
  constexpr std::size_t most_digits = 17;
  const media::NumberedName name = media::split_name(image);
  std::vector<std::int64_t> numbers;
  numbers.reserve(name.numbers.size());
  for (const std::string& digits : name.numbers) {
    numbers.push_back(digits.size() > most_digits ? -1 : std::stoll(digits));
  }
  std::reverse(numbers.begin(), numbers.end());
  return numbers;
}

// Returns nullopt for an unreadable image. The error is reported later, when the image is used.
std::optional<media::Frame> decoded(const fs::path& image) {
  try {
    return media::read_on_black(image);
  } catch (const Error&) {
    return std::nullopt;
  }
}

std::optional<std::pair<int, int>> size_of(const fs::path& image) {
  const media::PictureHeader header = media::read_picture_header(image);
  if (header.width > 0 && header.orientation.identity()) return {{header.width, header.height}};
  const auto frame = decoded(image);
  if (!frame) return std::nullopt;
  return {{frame->width, frame->height}};
}

// The mean colours of 8x8 cells, which motion and noise hardly change. Empty for an image that is
// unreadable, or too small for its cells to average anything.
cv::Mat thumbnail_of(const fs::path& image) {
  constexpr int cells = 8;
  const auto frame = decoded(image);
  cv::Mat thumbnail;
  if (frame && std::min(frame->width, frame->height) >= cells * cells) {
    cv::resize(cut_picture(*frame, {0, 0, frame->width, frame->height}), thumbnail, {cells, cells},
               0, 0, cv::INTER_AREA);
  }
  return thumbnail;
}

// Both the colours and the structure must differ: a fade changes the colours but keeps the
// correlation, and a pan across a plain wall does the reverse.
bool thumbnails_differ(const cv::Mat& a, const cv::Mat& b) {
  constexpr double least_difference = 15;  // mean, in 8-bit code values
  constexpr double most_correlation = 0.7;
  if (a.empty() || b.empty()) return false;
  const cv::Mat a_centred = a - cv::mean(a), b_centred = b - cv::mean(b);
  const double contrast = cv::norm(a_centred) * cv::norm(b_centred);
  const auto values = static_cast<double>(3 * a.total());
  return cv::norm(a, b, cv::NORM_L1) > least_difference * values && contrast > values &&
         a_centred.dot(b_centred) < most_correlation * contrast;
}

bool most_thumbnails_differ(const std::vector<fs::path>& images) {
  const std::size_t pairs = images.size() - 1, samples = std::min(pairs, kSampledImages);
  std::size_t different = 0;
  for (std::size_t sample = 0; sample < samples; ++sample) {
    if (sample == 2 && different == 0) return false;
    const std::size_t first = sample * pairs / samples;
    if (thumbnails_differ(thumbnail_of(images[first]), thumbnail_of(images[first + 1]))) {
      ++different;
    }
  }
  return 2 * different > samples;
}

}  // namespace

std::vector<fs::path> images_among(std::vector<fs::path> files) {
  std::erase_if(files, [](const fs::path& file) { return !media::is_image_file(file); });
  std::ranges::sort(files, media::natural_less,
                    [](const fs::path& image) { return image.filename().string(); });
  return files;
}

std::vector<fs::path> images_of(const fs::path& folder) {
  return images_among(read_folder(folder).files);
}

std::vector<std::int64_t> frame_numbers(const std::vector<fs::path>& images) {
  std::vector<std::vector<std::int64_t>> names;
  std::size_t common = images.empty() ? 0 : std::string::npos;
  for (const fs::path& image : images) {
    names.push_back(numbers_in(image));
    common = std::min(common, names.back().size());
  }
  for (std::size_t position = 0; position < common; ++position) {
    std::vector<std::int64_t> numbers;
    numbers.reserve(names.size());
    for (const auto& name : names) numbers.push_back(name[position]);
    const auto falls = std::adjacent_find(numbers.begin(), numbers.end(), std::greater_equal<>());
    if (falls == numbers.end() && numbers.front() >= 0) return numbers;
  }
  return {};
}

bool differ_in_size(const std::vector<fs::path>& images) {
  if (images.size() < 2) return false;
  const std::size_t count = std::min(images.size(), kSampledImages);
  std::optional<std::pair<int, int>> first;
  for (std::size_t i = 0; i < count; ++i) {
    const auto size = size_of(images[i * (images.size() - 1) / (count - 1)]);
    if (first && size && size != first) return true;
    if (!first) first = size;
  }
  return false;
}

bool differ_in_content(const std::vector<fs::path>& images) {
  // Thumbnails are not enough: scanned pages have similar ones, and differ only in their detail.
  return images.size() >= 2 && (most_thumbnails_differ(images) || media::are_unrelated(images));
}

}  // namespace oasis::data
