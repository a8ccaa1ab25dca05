#pragma once

#include <filesystem>

/// One colour matrix for both halves of a pair. A guess from the frame size would give an HD clip
/// BT.709 and its own downscale BT.601.
namespace oasis::data {

struct MatrixTag {
  int matrix = 0;  ///< as `media::ColorInfo::matrix`; 0: no readable Y'CbCr video
  bool guessed = false;
};

/// `untagged_matrix`: as in `media::ReaderOptions`.
MatrixTag read_matrix_tag(const std::filesystem::path& clip, int untagged_matrix = 0);

/// The `untagged_matrix` for both: a stated one, else that of HQ. 0 if that would change nothing.
int matrix_of_pair(const MatrixTag& hq, const MatrixTag& lq);

}  // namespace oasis::data
