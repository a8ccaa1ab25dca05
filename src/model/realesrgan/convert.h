#pragma once

#include <filesystem>

#include "model/credit.h"
#include "model/model_folder.h"

namespace oasis::realesrgan {

/// Implements `Family::card_of_file`. For an unsupported file, throws `oasis::Error` (usage) with a
/// one-line message that ends by listing the supported networks.
model::ModelCard card_of_weight_file(const std::filesystem::path& file);

/// Converts an ESRGAN, Compact or SPAN network, such as those of github.com/xinntao/Real-ESRGAN,
/// into a model folder. `source` is any file that `checkpoint::load_weights` reads, or an ncnn
/// `.param` with its `.bin` beside it. The architecture is detected from the weights, which keep
/// their dtype: official ones are float32, and ncnn's mostly float16. The folder is created
/// atomically. Throws `oasis::Error` if it already exists, or if `source` is unsupported.
void convert_realesrgan(const std::filesystem::path& source, const std::filesystem::path& folder,
                        const model::Credit& credit = {});

}  // namespace oasis::realesrgan
