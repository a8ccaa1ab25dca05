#include "config/config_node.h"
#include "model/decoders/decoder.h"

namespace oasis::model {

/// What reads the settings of each decoder, defined in model/decoders/.
using ReadDecoder = std::shared_ptr<const DecoderConfig>(const config::ConfigNode&, WanVaeConfig&);
ReadDecoder read_wan_vae, read_taehv, read_light_conditional, read_frame_cnn, read_rescaler;

std::shared_ptr<const DecoderConfig> read_decoder(const config::ConfigNode& node,
                                                  WanVaeConfig& vae) {
  auto* const read =
      node.choice<ReadDecoder*>("kind", {{"wan_vae", read_wan_vae},
                                         {"taehv", read_taehv},
                                         {"light_conditional", read_light_conditional},
                                         {"frame_cnn", read_frame_cnn},
                                         {"rescaler", read_rescaler}});
  auto config = read(node, vae);
  node.reject_unknown();
  return config;
}

std::shared_ptr<const DecoderConfig> decoder_from_text(const std::string& text, WanVaeConfig& vae) {
  return read_decoder(config::ConfigNode::parse(text, "decoder"), vae);
}

}  // namespace oasis::model
