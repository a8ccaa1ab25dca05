#include "data/media/pair_matrix.h"

#include <system_error>

#include "data/media/open_videos.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

constexpr int kBt709 = 1, kBt470 = 5, kBt601 = 6, kBt2020 = 9;

}  // namespace

MatrixTag read_matrix_tag(const std::filesystem::path& clip, int untagged_matrix) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(clip, error) || media::is_image_file(clip)) return {};
  const auto read_with = [&clip](int matrix) {
    media::ReaderOptions options = clip_reading();
    options.untagged_matrix = matrix;
    return media::VideoReader::open(clip, options)->info();
  };
  try {
    const media::VideoInfo info = read_with(untagged_matrix);
    const int matrix = info.color.matrix;
    if (info.layout == media::PixelLayout::gray || matrix < kBt709 || matrix > kBt2020) return {};
    // `guessed` is also set if only the range was guessed, so test whether the matrix follows
    // `untagged_matrix`.
    return {matrix, info.color.guessed &&
                        read_with(matrix == kBt709 ? kBt601 : kBt709).color.matrix != matrix};
  } catch (const Error& failure) {
    if (failure.code() != ExitCode::unreadable_input) throw;
    return {};  // the error is reported when the clip is used
  }
}

int matrix_of_pair(const MatrixTag& hq, const MatrixTag& lq) {
  const auto coefficients = [](int matrix) { return matrix == kBt470 ? kBt601 : matrix; };
  if (hq.matrix == 0 || lq.matrix == 0 || coefficients(hq.matrix) == coefficients(lq.matrix)) {
    return 0;
  }
  if (lq.guessed) return hq.matrix;
  return hq.guessed ? lq.matrix : 0;
}

}  // namespace oasis::data
