#include "model/decoders/rescaler.h"

#include <gmock/gmock.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <memory>

#include "model/bicubic_x4.h"
#include "model/oasis/initialise_model.h"
#include "model/parameters.h"
#include "support/error_of.h"

namespace oasis::model {
namespace {

class Rescaler : public ::testing::Test {
 protected:
  /// Initialises randomly, except that layers with the prefix `zero` are zero. "head." gives a new
  /// model's initialisation; "" makes all layers random.
  void initialise(const std::string& zero) {
    initialised(encoder_->parameters(), 1, zero);
    initialised(decoder_->parameters(), 2, zero);
  }

  static at::Tensor random_video(std::int64_t frames) {
    torch::manual_seed(frames);
    return torch::rand({2, 3, frames, 32, 48}) * 2 - 1;
  }

  const ModelDescription about_ = mini_description();
  const std::unique_ptr<Encoder> encoder_ = about_.decoder->make_encoder(about_.vae, at::kFloat);
  const std::unique_ptr<Decoder> decoder_ = about_.decoder->make(at::kFloat);
};

TEST_F(Rescaler, StartsAsBicubicResamplingWithWansCompression) {
  initialise("head.");
  for (const std::int64_t frames : {1, 9}) {
    const at::Tensor video = random_video(frames);
    const at::Tensor latent = encoder_->encode(video);
    ASSERT_EQ(latent.sizes(), at::IntArrayRef({2, 48, frames / 4 + 1, 4, 6}));
    EXPECT_TRUE(at::allclose(latent, about_.decoder->untrained_latent(video), 0, 1e-4));
    EXPECT_TRUE(at::allclose(decoder_->decode(latent, {}, {}),
                             bicubic_x4(bicubic_downscale(video, 4)), 0, 1e-5));
  }
}

TEST_F(Rescaler, AFlatGreyClipHasOnlyTheFirstChannel) {
  const at::Tensor latent = about_.decoder->untrained_latent(at::full({1, 3, 5, 16, 16}, 0.5));
  const double expected = 0.5 * std::sqrt(48.0) / rescaler_latent_std().front();
  EXPECT_LT((latent.select(1, 0) - expected).abs().max().item<double>(), 1e-4);
  EXPECT_LT(latent.slice(1, 1).abs().max().item<double>(), 1e-4);
}

TEST_F(Rescaler, IsCausal) {
  initialise("");
  const at::Tensor video = random_video(9);
  const at::Tensor latent = encoder_->encode(video);
  EXPECT_TRUE(at::allclose(encoder_->encode(video.slice(2, 0, 5)), latent.slice(2, 0, 2), 0, 1e-4));
  EXPECT_TRUE(at::allclose(decoder_->decode(latent.slice(2, 0, 2), {}, {}),
                           decoder_->decode(latent, {}, {}).slice(2, 0, 5), 0, 1e-4));
}

TEST_F(Rescaler, StreamingChangesNothing) {
  initialise("");
  const at::Tensor video = random_video(13);
  const at::Tensor latent = encoder_->encode(video);
  EXPECT_TRUE(at::allclose(encoder_->encode_streamed(video), latent, 0, 1e-4));
  EXPECT_TRUE(at::allclose(decoder_->decode_streamed(latent, {}), decoder_->decode(latent, {}, {}),
                           0, 1e-4));
}

TEST_F(Rescaler, RefusesAnotherLatentWidth) {
  WanVaeConfig wan;
  EXPECT_THAT(
      test::error_of([&] { decoder_from_text("{kind: rescaler, width: 8, layers: 1}", wan); }),
      ::testing::HasSubstr("'latent.channels' 48, not 16"));
}

TEST_F(Rescaler, TheEncoderMayHaveItsOwnWidth) {
  WanVaeConfig vae = about_.vae;
  const std::string text = "{kind: rescaler, width: 12, layers: 2, encoder_width: 8}";
  const auto config = decoder_from_text(text, vae);
  EXPECT_EQ(config->text(), text);
  EXPECT_EQ(config->make(at::kFloat)->parameters().front().second.size(0), 12);
  EXPECT_EQ(config->make_encoder(vae, at::kFloat)->parameters().front().second.size(0), 8);
  EXPECT_EQ(about_.decoder->text(), "{kind: rescaler, width: 32, layers: 3}");
}

TEST_F(Rescaler, PackedWeightsGiveTheSameFrames) {
  WanVaeConfig vae = about_.vae;
  const auto config = decoder_from_text("{kind: rescaler, width: 20, layers: 3}", vae);
  const at::Tensor latent = about_.decoder->untrained_latent(random_video(5).narrow(4, 0, 40));
  for (const auto& [precision, tolerance] : {std::pair{at::kFloat, 1e-4}, {at::kBFloat16, 2e-2}}) {
    const auto decoder = config->make(precision);
    for (const auto& item : decoder->parameters()) item.second.uniform_(-0.15, 0.15);
    const at::Tensor expected = decoder->decode(latent, {}, {});
    decoder->pack_weights();
    EXPECT_LT((decoder->decode_streamed(latent, {}) - expected).abs().max().item<double>(),
              tolerance);
  }
}

}  // namespace
}  // namespace oasis::model
