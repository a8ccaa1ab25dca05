// Uses everything that release 8480a6e9 added to the public headers. This file must keep compiling
// and linking. Designated initialisers list the fields in their released order.
#include <oasis/data/video_source.h>
#include <oasis/media/video_reader.h>
#include <oasis/model/clip_model.h>
#include <oasis/model/network.h>
#include <oasis/model/wan_dit.h>
#include <oasis/train/trainable_model.h>

#include <type_traits>

namespace release_8480a6e9 {

using namespace oasis;

static_assert(std::is_same_v<decltype(data::VideoSource::Options::check_content), bool>);
static_assert(std::is_same_v<decltype(media::VideoInfo::nominal_frame_rate), media::Rational>);
static_assert(std::is_same_v<decltype(media::ReaderOptions::display_aspect), media::Rational>);

std::int64_t use_rules(const model::ClipModel& model) { return model.rules().most_frames; }

at::Tensor use_networks(model::Network& network, model::WanDit& dit, const at::Tensor& x) {
  network.fold_conditioning();
  return dit.forward_per_sample(x, x, x);
}

class OwnModel : public train::TrainableModel {
 public:
  Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                              const at::Tensor& condition, bool with_latent) override;
  at::Tensor decode_latent(const at::Tensor& latent, const at::Tensor& lq) const override;
  void apply_memory_savings(const MemorySavings& savings) override;
};

train::TrainableModel::Prediction use_model(train::TrainableModel& model, const at::Tensor& x) {
  model.apply_memory_savings({.checkpoint_dit = true, .checkpoint_decoder = true, .offload = true});
  return {.output = model.predict_for_loss(x, x, x, true).output,
          .target_latent = model.decode_latent(x, x)};
}

}  // namespace release_8480a6e9
