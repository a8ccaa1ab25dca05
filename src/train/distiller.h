#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <memory>
#include <utility>

#include "model/oasis/model_description.h"
#include "train/models/trainable_model.h"
#include "train/train_config.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {

/// Teaches a light decoder on the Wan VAE's own latents: z = encoder(HQ), both frozen, and the
/// student's frames are compared with HQ and with what the Wan decoder makes of z. Projector and
/// transformer take no part.
class Distiller {
 public:
  /// Loads the teacher's encoder and, if the share needs it, its decoder. `student`: the model that
  /// learns. `oasis::Error` (usage) if the two have other latents, or the teacher no Wan decoder.
  Distiller(const DistilConfig& config, const model::ModelDescription& student, c10::Device device,
            c10::ScalarType precision);

  /// The teacher's latent of `[B, 3, 4n+1, H, W]`, and its frames or an undefined tensor.
  std::pair<at::Tensor, at::Tensor> teach(const at::Tensor& hq) const;

  /// The student's frames, with HQ as a target of weight 1 - share, and the teacher's frames as one
  /// of weight share, whose values are logged as "teacher_...". Only the decoder gets gradients.
  StepPrediction predict(const TrainableModel& student, const MicroBatch& batch) const;

 private:
  double share_;
  std::unique_ptr<model::Encoder> encoder_;
  std::unique_ptr<model::Decoder> decoder_;
};

}  // namespace oasis::train
