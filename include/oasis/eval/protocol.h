#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "oasis/metrics/ewarp.h"
#include "oasis/metrics/score_options.h"

namespace oasis::eval {

/// What happens to a pair whose sizes or lengths differ.
enum class Align {
  refuse,  ///< an error that names the numbers
  crop,    ///< both are cut to the frames and the size they have in common
  resize,  ///< the output is resized to the reference; of the frames, the common first ones count
};

/// Which matrix a Y'CbCr file of high definition has that does not say so.
enum class UntaggedMatrix {
  by_size,  ///< BT.709, as television has it
  bt601,    ///< what OpenCV and swscale take, so that scripts around them repeat their numbers
};

/// The most pixels of width or height that a protocol file may crop on its own authority. Rounding
/// a size to a network's stride stays within this; a wrong scale factor does not.
inline constexpr std::int64_t kMaxProtocolCrop = 16;
/// The most frames that a protocol file may leave out of an output or its reference.
inline constexpr std::int64_t kMaxProtocolCut = 16;

/// Values in YAML, by their keys in a protocol file: "frames.border" is "4".
using ProtocolSettings = std::map<std::string, std::string>;

/// Everything that a table of scores depends on besides the clips: `configs/protocols/*.yaml`.
struct Protocol {
  std::string name = "plain";
  std::string about;  ///< one line: whose protocol it is

  Align align = Align::refuse;
  bool centred = false;  ///< `crop` keeps the middle instead of the top left
  UntaggedMatrix untagged_matrix = UntaggedMatrix::by_size;
  std::int64_t border = 0;  ///< pixels cut from each side for the metrics with a reference

  metrics::ScoreVariant psnr = metrics::ScoreVariant::basicsr;
  metrics::ScoreChannels psnr_y = metrics::ScoreChannels::y_bt601;
  metrics::ScoreVariant ssim = metrics::ScoreVariant::basicsr;
  metrics::ScoreChannels ssim_y = metrics::ScoreChannels::y_bt601;
  std::int64_t clipiqa_pairs = 1;  ///< of prompts: 5 (IQA-PyTorch) or 1 (the original)

  bool dover_antialias = false;    ///< of the aesthetic view's resizing
  bool dover_centre = false;       ///< patches in the middle of their cells, no random frames
  std::int64_t dover_seed = 0;     ///< of the random places
  std::int64_t dover_repeats = 1;  ///< draws whose raw scores are averaged

  metrics::EwarpMode ewarp = metrics::EwarpMode::lai;
  bool ewarp_dis = false;              ///< flow by DIS instead of RAFT
  std::int64_t ewarp_iterations = 20;  ///< of RAFT

  double pulse_threshold = 2.0;  ///< code values; largest standard deviation of a static pixel
  std::vector<double> pulse_periods = {4};  ///< frames: 4 for Wan's VAE, and the chunks' advance

  int decimals = -1;  ///< clip scores are rounded to so many before the mean of the set; -1: not

  /// Refuses a pair that seems misaligned or would lose more than `kMaxProtocolCut` frames. `crop`
  /// also refuses sizes that differ by more than `kMaxProtocolCrop`. `load_protocol` sets this if
  /// the file asks for `crop` or `resize`, unless `changes` sets "frames.align".
  bool limited_crop = false;
  /// The protocol's own values of the settings that `changes` have replaced.
  ProtocolSettings overridden;
};

/// A protocol by its name (`dove`, `plain`) or its file; "frames.border=4" in `changes` stands in
/// place of the file's value. Throws `oasis::Error` (usage) with `option` for an unknown name, and
/// with file and line for an unknown key or a wrong value.
Protocol load_protocol(const std::string& name_or_file,
                       const std::vector<std::string>& changes = {},
                       const std::string& option = "--protocol");

/// Every setting of `protocol`, with its value in use.
ProtocolSettings protocol_settings(const Protocol& protocol);

/// The inverse, with `changes` as for `load_protocol`. Missing settings are those of `plain`.
Protocol protocol_from(const ProtocolSettings& settings,
                       const std::vector<std::string>& changes = {});

/// Where the shipped `configs/<part>` lies, found from the program's place. Throws `oasis::Error`.
std::filesystem::path configs_folder(const std::string& part);

/// One choice of a protocol, described for people.
struct ProtocolLine {
  std::string what, which;
  /// It can change the scores of given frames for the metrics whose keys begin with one of these.
  std::vector<std::string> metrics = {};
  bool needs_reference = false;

  std::string text() const { return what + ": " + which; }
  bool affects(const std::string& metric) const;
};

/// The choices of `protocol`, in a fixed order. The identities of test sets and cached scores hash
/// these lines. So never reword one, and add the line of a new setting only for other values than
/// its default.
std::vector<ProtocolLine> protocol_lines(const Protocol& protocol);

/// The lines that `changes` have altered: "sizes and lengths: crop (protocol: ...)".
std::vector<std::string> deviations(const Protocol& used);

/// Rounded as the protocol says; infinities and NaN stay.
double round_score(double value, int decimals);

/// The mean, rounded; NaN if there is nothing to average.
double mean_score(const std::vector<double>& values, int decimals);

}  // namespace oasis::eval
