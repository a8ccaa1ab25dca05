#pragma once

#include <filesystem>

#include "model/credit.h"
#include "model/model_folder.h"

namespace oasis::realesrgan {

/// `Family::card_of_file`. Any other file: `oasis::Error` (usage), whose one line ends in what is
/// supported.
model::ModelCard card_of_weight_file(const std::filesystem::path& file);

/// Makes a model folder of an ESRGAN, Compact or SPAN network, such as those of
/// github.com/xinntao/Real-ESRGAN: `source` holds its weights in any form that
/// `checkpoint::load_weights` reads, or is ncnn's `.param` with its `.bin` beside it. Which network
/// it is follows from the weights, which are kept as they are: the official ones are float32, those
/// of ncnn mostly float16. The folder gets its name when it is complete; `oasis::Error` if it is
/// there already, and for a source that is neither.
void convert_realesrgan(const std::filesystem::path& source, const std::filesystem::path& folder,
                        const model::Credit& credit = {});

}  // namespace oasis::realesrgan
