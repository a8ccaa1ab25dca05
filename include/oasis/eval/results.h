#pragma once

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oasis/eval/protocol.h"
#include "oasis/media/frame_range.h"

namespace oasis::eval {

/// What a column of the results is.
struct MetricInfo {
  std::string key;         ///< "psnr_y": in JSON, CSV and on the command line
  std::string label;       ///< "PSNR-Y"
  std::string unit;        ///< "dB", or empty
  std::string definition;  ///< one line: colour space, range, network, source
  bool higher_is_better = true;
  int decimals = 4;
  bool is_registered = false;  ///< A program has added it with `register_metric`.
  /// A registered metric's value on one fixed pair of frames, which tells its definitions apart.
  /// It is NaN if it is unknown.
  double fixed_value = NAN;
};

/// A metric that could not be computed, and why: "needs alex.pth in --weights".
struct MissingMetric {
  std::string key;
  std::string reason;
  bool can_be_installed = false;  ///< It lacks only weights that oasis-models has.
};

/// An encoded picture.
struct Picture {
  std::string uri;  ///< "data:image/png;base64,..."; empty: there is none
  int width = 0;
  int height = 0;
};

/// One frame of a clip as the report shows it; all pictures have the output's size.
struct FramePictures {
  std::int64_t frame = 0;
  std::string why;  ///< "lowest PSNR-Y", "middle"
  Picture output;
  Picture reference;  ///< may be empty
  Picture bicubic;    ///< of the low-quality input, may be empty
};

struct ClipPictures {
  std::vector<FramePictures> frames;  ///< the worst first
  Picture slice_output;               ///< x-t slice: one row over all frames, time downwards
  Picture slice_reference;
};

/// Tells a clip from others of its name. A hash is empty if it is not known.
struct ClipIdentity {
  std::string files;        ///< The hash of its files, which a moved clip keeps.
  std::string first_frame;  ///< The hash of its first decoded frame, which a lossless copy keeps.
};

/// How long a model took to upscale a clip, without reading and writing its frames.
struct ClipTiming {
  double seconds = 0;
  std::int64_t frames = 0;     ///< that were upscaled in that time; 0 if the clip was not timed
  std::string device = {};     ///< "NVIDIA H200"
  std::string precision = {};  ///< "bf16"
};

/// Scores of one clip.
struct ClipResult {
  std::string name;
  std::filesystem::path output;
  std::filesystem::path reference;  ///< empty: none
  std::int64_t frames = 0;
  int width = 0;
  int height = 0;
  double fps = 0;
  std::map<std::string, double> scores;                  ///< by metric key
  std::map<std::string, std::vector<double>> per_frame;  ///< curves, by metric key
  std::vector<double> luma_spectrum;                     ///< of the frames' mean luma, by frequency
  std::vector<double> luma_spectrum_reference;
  std::vector<std::string> notes;  ///< "cut to 32 frames (--align crop)"
  std::string error;               ///< not empty: the clip failed, and why
  ClipPictures pictures;
  std::filesystem::path input = {};  ///< the low-quality clip; empty if it is not known
  ClipIdentity reference_identity = {}, input_identity = {};
  bool is_cropped = false;  ///< The output and the reference were cropped to a common size.
  ClipTiming timing = {};
};

/// A row of a published table.
struct PublishedRow {
  std::string method;
  std::string set;
  std::map<std::string, double> values;         ///< by metric key
  std::map<std::string, std::string> warnings;  ///< by metric key: "protocol unknown"
  std::string source;
};

/// The size and the operations of the model that upscaled the clips, as far as they are known.
struct MethodCost {
  std::optional<std::int64_t> parameters = {};
  std::optional<double> macs = {};  ///< multiply-accumulates for 33 output frames of 1280x720
  std::string problem = {};         ///< why the model could not be counted
};

/// All that an evaluation found.
struct EvaluationResult {
  std::string method;                           ///< name of the outputs' folder, or --name
  std::string protocol;                         ///< "dove"
  Protocol settings;                            ///< only the settings, as they were applied
  std::vector<std::string> deviations;          ///< options that differ from the protocol
  std::map<std::string, std::string> versions;  ///< "oasis", "torch", weight files with hashes
  std::vector<MetricInfo> metrics;
  std::vector<MissingMetric> missing;
  std::vector<ClipResult> clips;
  std::map<std::string, double> means;  ///< over the clips without error
  std::vector<PublishedRow> published;
  std::vector<std::string> warnings =
      {};  ///< about the test set, such as pairs that look different
  /// The number of clips behind each of `means`. A metric can lack a score for some clips.
  std::map<std::string, std::int64_t> mean_clips = {};
  media::FrameRange frames = {};          ///< that were scored of each clip
  std::optional<std::int64_t> step = {};  ///< the training step of the model, if it is known
  /// Whether the model ran on a downscaled copy of the LQ clips. Older results may not say.
  std::optional<bool> is_downscaled = false;
  bool has_other_lq = false;    ///< The LQ clips are not those of the `published` rows.
  bool is_deflickered = false;  ///< An earlier release passed the outputs through the stabiliser.
  MethodCost cost = {};
};

/// One method against the first, clip by clip.
struct PairedDifference {
  std::string metric;
  std::string method;
  double mean = 0;  ///< of (this method - the first)
  double low = 0;   ///< 95% interval of the mean, by Student's t over clips; NaN for one clip
  double high = 0;
  std::int64_t wins = 0;  ///< clips where this method is better
  std::int64_t clips = 0;
};

/// Several evaluations of the same clips.
struct Comparison {
  std::vector<EvaluationResult> methods;  ///< their means cover the clips that all have scored
  std::vector<PairedDifference> differences;
  std::vector<std::string> notes;  ///< clips and metrics that not all methods have
  bool empty = false;              ///< no clip has a score of one metric by two methods
};

}  // namespace oasis::eval
