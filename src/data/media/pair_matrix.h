#pragma once

#include <filesystem>

/// Chooses one colour matrix for the HQ and the LQ clip of a pair. Guessing from the frame size
/// would give an HD clip BT.709 and its own downscale BT.601.
namespace oasis::data {

struct MatrixTag {
  int matrix = 0;  ///< as `media::ColorInfo::matrix`; 0 if the clip is not a readable Y'CbCr video
  bool guessed = false;
};

/// Reads the colour matrix of a video. `untagged_matrix` is as in `media::ReaderOptions`.
MatrixTag read_matrix_tag(const std::filesystem::path& clip, int untagged_matrix = 0);

/// Returns the `untagged_matrix` with which to read both clips: the matrix of the tagged clip, or
/// HQ's guessed one if neither is tagged. Returns 0 if no override is needed.
int matrix_of_pair(const MatrixTag& hq, const MatrixTag& lq);

}  // namespace oasis::data
