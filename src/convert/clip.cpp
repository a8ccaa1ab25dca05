#include "convert/clip.h"

#include <torch/script.h>

#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "core/files/file_hash.h"
#include "core/files/stand_in.h"
#include "metrics/clip_text.h"
#include "oasis/core/log.h"

namespace oasis::convert {

void clip_for_iqa(const std::filesystem::path& archive, const std::filesystem::path& out) {
  // A TorchScript archive holds code, which loading compiles: only the official file is touched,
  // whose hash is a part of its address.
  constexpr const char* official =
      "sha256:afeb0e10f9e5a86da6080e35cf09123aca3b358a0c3e3b6c78a7b63bc04b6762";
  constexpr const char* of_timm =
      "sha256:da0baa37fb2211eee5729ab69ed587eb10d48f5b7076ceeed01552fc3d4cb4ee";
  if (const auto other = stand_in(archive); !other.empty()) {
    throw checkpoint::unreadable(archive, "{}", other);
  }
  const std::string hash = file_hash(archive);
  if (hash != official && hash != of_timm) {
    throw checkpoint::unreadable(archive,
                                 "not OpenAI's RN50.pt or timm's resnet50_clip.openai: its hash is "
                                 "{}, not {} or {}; download it again",
                                 hash, official, of_timm);
  }
  const at::NoGradGuard frozen;
  checkpoint::StateDict tensors;
  if (hash == of_timm) {
    tensors = checkpoint::load_safetensors(archive);
  } else {
    const auto module = torch::jit::load(archive.string(), torch::kCPU);
    for (const auto& entry : module.named_parameters()) tensors.emplace(entry.name, entry.value);
    for (const auto& entry : module.named_buffers()) tensors.emplace(entry.name, entry.value);
  }
  const auto weights = metrics::clip_iqa_weights(tensors, archive);
  checkpoint::write_safetensors(out, weights);
  log::info("{}: {} tensors for CLIP-IQA", out.string(), weights.size());
}

}  // namespace oasis::convert
