#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::eval {

/// What of the outputs and the references belongs together.
struct ClipPair {
  std::string name;
  std::filesystem::path output;     ///< empty only with a `problem`
  std::filesystem::path reference;  ///< empty: none
  std::filesystem::path input;      ///< the low-quality clip, may be empty
  std::string problem;              ///< not empty: it cannot be evaluated, and why
};

/// Each path is a video, a folder of images, a folder with these at any depth (single images beside
/// them are ignored), or a list of these, one per line. Images that do not form a sequence, because
/// they are not numbered or their sizes or contents differ, are clips of their own. Throws
/// `oasis::Error` (unreadable_input) if a path has no clip.
///
/// Pairs by name: the same one, or where only one fits one with an appendix, as clip1_x4 for clip1,
/// or with other marks of role and scale, as a_SR for a_HR;
/// the pair is then called as the reference is. One output and one reference belong together
/// whatever their names. A clip without partner and a name that occurs twice become pairs with a
/// `problem`. `reference` may be empty (no reference at all); from `input` those are taken whose
/// names fit.
std::vector<ClipPair> pair_clips(const std::filesystem::path& output,
                                 const std::filesystem::path& reference,
                                 const std::filesystem::path& input = {});

}  // namespace oasis::eval
