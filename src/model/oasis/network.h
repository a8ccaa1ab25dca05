#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "model/decoders/decoder.h"
#include "model/oasis/model_description.h"
#include "model/oasis/projector.h"
#include "model/parameters.h"
#include "model/wan/wan_dit.h"
#include "oasis/model/clip_model.h"
#include "oasis/model/network.h"

namespace oasis::model {

/// Which weights of a part are loaded, if its folder has two kinds.
enum class WeightsChoice : std::uint8_t {
  averaged,  ///< the moving average: what the model is used with
  raw,       ///< what training goes on from
};

/// Does what the public `Network::load` does, and also takes a checkpoint.
Network load_for_use(const ModelFolder& model, const LoadOptions& options);

/// The base's encoder that training and routing may use, from its model folder.
/// `oasis::Error` (usage) if the folder has none.
std::unique_ptr<Encoder> load_encoder(const ModelFolder& model, const ModelDescription& about,
                                      const LoadOptions& options);

/// Upscales `[B, 3, F, h, w]` by 4 with the model's `lq_filter`, which gives the encoder's input.
at::Tensor upscale_for_encoder(const at::Tensor& lq, const ModelDescription& about);

/// The decoder alone.
std::unique_ptr<Decoder> load_decoder(const ModelFolder& model, const ModelDescription& about,
                                      const LoadOptions& options, WeightsChoice choice);

}  // namespace oasis::model
