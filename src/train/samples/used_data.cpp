#include "train/samples/used_data.h"

#include <c10/util/ScopeExit.h>

#include <cstdlib>
#include <nlohmann/json.hpp>
#include <set>

#include "core/files/clean_up.h"
#include "core/files/utf8_name.h"
#include "data/media/clip_search.h"
#include "data/packed_samples.h"
#include "oasis/core/error.h"
#include "train/evaluation/validation_clips.h"
#include "train/samples/training_index.h"

namespace oasis::train {

nlohmann::json describe_used_data(TrainConfig config) {
  namespace fs = std::filesystem;
  std::string scratch = fs::temp_directory_path() / "oasis-index-XXXXXX";
  if (mkdtemp(scratch.data()) == nullptr) throw Error("cannot create " + scratch);
  const auto cleanup = c10::make_scope_exit([&] { clean_up(scratch); });
  std::error_code absent;
  fs::copy(config.output / "index.json", scratch, absent);
  config.output = scratch;

  const DataConfig& data = config.data;
  const fs::path root = (fs::current_path() / data.train).lexically_normal();
  std::set<std::string> files;
  const auto add = [&](const fs::path& path) {
    if (path.empty()) return;
    for (const fs::path& file :
         is_directory(path) ? images_of(data::clip_at(path, "")) : std::vector<fs::path>{path}) {
      files.insert(utf8_name(fs::absolute(file).lexically_normal().lexically_relative(root)));
    }
  };
  // Becomes the model's scale for paired data, whose LQ clips need only be 1/scale of the crop
  // size.
  std::int64_t scale = 1;
  const auto add_clips = [&](const data::ClipIndex& index) {
    for (const data::Clip& clip : index.clips) {
      add(clip.path);
      if (!clip.lq) continue;
      add(clip.lq->path);
      scale = config.scale;
    }
  };
  for (const fs::path& shard : data::packed_shards(data.train)) add(shard);
  if (files.empty() && !data.train.empty()) add_clips(index_training_set(config));
  const nlohmann::json minimum = {
      {"width", data.width / scale}, {"height", data.height / scale}, {"frames", data.frames}};
  if (!data.validation.empty()) add_clips(index_validation_clips(config));
  for (const fs::path& list :
       {data.train, data.validation, data.train_options.list, data.validation_options.list}) {
    if (is_regular_file(list)) add(list);
  }
  return {{"files", files}, {"minimum", minimum}};
}

}  // namespace oasis::train
