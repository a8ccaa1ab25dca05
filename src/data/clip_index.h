#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "data/layout.h"
#include "media/decode/random_access.h"

namespace oasis::data {

/// One video, folder of frames or photo of a training set.
struct Clip {
  std::filesystem::path path;
  int width = 0;  ///< upright
  int height = 0;
  std::int64_t frames = 0;
  bool still = false;              ///< a photo
  std::vector<std::int64_t> cuts;  ///< first frames of scenes after the first, ascending
  /// Where a long video can be read from, besides its start; none where a trial gave other frames.
  std::vector<media::KeyFrame> key_frames = {};
  bool cuts_known = true;    ///< false for a short folder of frames: see `find_cuts`
  bool deinterlace = false;  ///< it is flagged as interlaced, and its frames are counted afterwards
  std::shared_ptr<const Clip> lq = {};  ///< the same frames, smaller by the scale or of equal size
  /// The positions of its frames in the file or folder, if it takes only some; each skip is a cut.
  std::vector<std::int64_t> places = {};
  int untagged_matrix = 0;  ///< as in `media::ReaderOptions`: that of its pair
  std::string relative = {};  ///< its `FoundClip::relative`, which `data.exclude` matches
};

/// The configuration keys whose clips are left out of training.
inline constexpr const char* kValidationKey = "data.validation";
inline constexpr const char* kTestSetsKey = "evaluation.datasets";

/// A clip that is not trained on, and the validation or test clip that it is.
struct HeldOutClip {
  std::filesystem::path path;
  std::filesystem::path twin;        ///< empty if only an earlier test set of the run had the clip
  std::string key = kValidationKey;  ///< the configuration key that names `twin`
};

/// Returns the name under which a run remembers a clip of the dataset `source`. The name stays the
/// same if the dataset is moved.
std::string name_in_dataset(const std::filesystem::path& clip, const std::filesystem::path& source);

/// A file that the index leaves out, and why.
struct ClipProblem {
  enum class Kind { unreadable, damaged, too_short, too_small, hdr, unpaired, mismatched };
  std::filesystem::path path;
  Kind kind = Kind::unreadable;
  std::string detail;
};

/// "unreadable", "damaged", "too short", "too small", "HDR", "unpaired" or "mismatched".
std::string to_string(ClipProblem::Kind kind);

/// What thumbnails suggest about two clips or folders. It is evidence for a warning, not proof.
struct Finding {
  enum class Kind : std::uint8_t {
    different_pair,
    out_of_step,
    wrong_guess,
    copies,
    duplicates,
    like_validation,
    like_test
  };
  Kind kind;
  std::filesystem::path first, second;  ///< HQ and LQ, or a training and a held-out clip
};

/// One warning for each kind of finding, with a count, advice, and a few examples or `all`. `key`
/// names the dataset in a configuration, and `exclude` is its `data.exclude`.
std::vector<std::string> summarise(const std::vector<Finding>& findings, bool all = false,
                                   const std::string& key = "data.train",
                                   const std::vector<std::string>& exclude = {});

/// What reading a dataset yields besides its clips.
struct DatasetNotes {
  std::vector<ClipProblem> problems;
  std::int64_t hidden = 0;  ///< files and folders skipped because their names begin with a dot
  std::string summary;      ///< "240 pairs among 480 folders of frames"
  std::vector<std::string> warnings;
  std::vector<Finding> findings;
  std::vector<HeldOutClip> held_out;
  bool sampled = false;  ///< the content of only some clips was checked
};

/// What may be indexed.
struct IndexOptions {
  int least_width = 640;          ///< pixels of HQ; smaller files are left out
  int least_height = 320;         ///< pixels of HQ
  std::int64_t least_frames = 2;  ///< shorter videos are left out; photos count as still clips
  bool stills = true;             ///< index photos too
  bool pass_hdr = false;          ///< take PQ and HLG clips with their values as stored
  int threads = 2;                ///< files looked at at the same time
  bool each_once = false;         ///< a file that a list names twice is one clip, not two
  DatasetOptions dataset = {};
  bool pairs = true;  ///< false: only the HQ clip of a pair
  std::filesystem::path validation = {};  ///< a dataset whose clips are left out
  DatasetOptions validation_options = {};
  std::vector<std::filesystem::path> test_clips = {};  ///< are left out too
  std::set<std::string> earlier_test_clips = {};       ///< likewise, by their `name_in_dataset`
  bool shared = false;  ///< whether readings also go through the user's cache
};

/// A sample's extent; 0: no limit.
struct SampleLimits {
  std::int64_t frames = 0, width = 0, height = 0;
};

/// All clips of a training set.
struct ClipIndex : DatasetNotes {
  std::vector<Clip> clips;  ///< in order of path, whatever the number of threads
  std::int64_t skipped_photos = 0;  ///< without `IndexOptions::stills`
  /// What at least half of the clips that are too short or too small would allow.
  SampleLimits fitting = {};
};

/// Indexes a dataset (`find_dataset`). Every frame is decoded once, for its count and the scene
/// cuts, except in short folders of frames, and progress is shown. `cache` is a JSON file that
/// keeps what was found, after an interruption too; sound files with the same stamp are
/// not looked at again. Damaged files and mismatched pairs are listed as problems, never fatal.
/// Signatures are kept beside `cache`. If it is empty, neither is kept. Throws as
/// `read_checked_dataset`.
ClipIndex index_clips(const std::filesystem::path& source, const IndexOptions& options,
                      const std::filesystem::path& cache);

/// Throws `oasis::Error` (usage) that names the pairs that do not match, if any.
void require_matching_pairs(const ClipIndex& index);

/// The scenes of a clip as (first frame, count).
std::vector<std::pair<std::int64_t, std::int64_t>> scenes_of(const Clip& clip);

}  // namespace oasis::data
