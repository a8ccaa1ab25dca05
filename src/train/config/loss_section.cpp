#include <fmt/format.h>

#include "catalogue/install.h"
#include "config/read_value.h"
#include "core/files/home_path.h"
#include "train/config/sections.h"
#include "train/kinds/run_kind.h"

namespace oasis::train {
namespace {

using config::ConfigNode;
namespace fs = std::filesystem;

/// Reads the path of a weight file. If the file is `needed`, the default is `name`.
fs::path read_weights_path(const ConfigNode& node, const std::string& key, const char* name,
                           bool needed) {
  if (!node.has(key) && !needed) return {};
  return record_path(node, key, path_from(node.text(key, name)),
                     needed ? config::Effect::weights : config::Effect::unused);
}

/// Returns `path`, or else the installed file of its name. If there is neither, the path is added
/// to `missing`, and the result is empty.
fs::path published_weights(const fs::path& path, const char* use, Missing& missing) {
  if (fs::exists(path)) return path;
  fs::path fetched = catalogue::installed_file(path.filename());
  if (fetched.empty()) missing.push_back({path, use});
  return fetched;
}

/// Sets the paths of the DISTS loss's two weight files in `loss`. Its VGG-16 backbone comes from
/// `loss.lpips_trunk`, or from the installed models if that key is for AlexNet. The DISTS weights
/// are looked for beside the backbone, then among the installed models.
void find_dists_weights(LossConfig& loss, Missing& missing) {
  const auto installed = [&missing](const fs::path& name, const char* use) {
    fs::path file = catalogue::installed_file(name);
    if (file.empty()) missing.push_back({name, use});
    return file;
  };
  const char* use = "loss.dists, its backbone";
  if (loss.lpips == losses::LpipsNet::vgg) {
    loss.dists_trunk = loss.lpips_trunk;
  } else if (loss.lpips || loss.lpips_trunk.stem() == fs::path(kAlexFiles.trunk).stem()) {
    loss.dists_trunk = installed(kVggFiles.trunk, use);
  } else {
    loss.dists_trunk = published_weights(loss.lpips_trunk, use, missing);
  }
  const fs::path head = "DISTS_weights-f5e65c96.pth";
  for (const char* extension : {".pth", ".safetensors"}) {
    loss.dists_head = (loss.dists_trunk.parent_path() / head).replace_extension(extension);
    if (fs::exists(loss.dists_head)) return;
  }
  loss.dists_head = installed(head, "loss.dists");
}

}  // namespace

void find_loss_weights(LossConfig& loss, Missing& missing) {
  if (loss.lpips) {
    loss.lpips_trunk = published_weights(loss.lpips_trunk, "LPIPS (eq. 9), its backbone", missing);
    loss.lpips_linear = published_weights(loss.lpips_linear, "LPIPS (eq. 9)", missing);
  }
  if (loss.dists > 0) find_dists_weights(loss, missing);
  if (loss.warp > 0 && loss.flow == FlowKind::raft) {
    loss.raft = published_weights(loss.raft, "flow of the warp loss (eq. 10)", missing);
  }
}

void read_latent_losses(const ConfigNode& node, LossConfig& loss) {
  read_or_off(node, "latent", loss.latent);
  read_or_off(node, "equivariance", loss.equivariance);
  read(node, "latent_target", loss.projected_target, {{"encoder", false}, {"projector", true}});
}

LossConfig read_loss(const ConfigNode& node, RunKind& kind, const Supplied& supplied) {
  LossConfig loss;
  kind.read_loss(node, loss);
  read(node, "reduction", loss.sums, {{"mean", false}, {"sum", true}});
  read(node, "pixel", loss.pixel,
       {{"off", PixelLoss::off},
        {"mse", PixelLoss::mse},
        {"l1", PixelLoss::l1},
        {"charbonnier", PixelLoss::charbonnier},
        {"psnr", PixelLoss::psnr}});
  read(node, "pixel_weight", loss.pixel_weight, 0);
  read(node, "psnr_epsilon", loss.psnr_epsilon, 1e-12, 1);
  read(node, "psnr_luma", loss.psnr_luma, 0, 1);
  read_or_off(node, "gradient", loss.gradient);
  read_or_off(node, "frame_difference", loss.frame_difference);
  loss.lpips = losses::LpipsNet::vgg;
  read(node, "lpips", loss.lpips,
       {{"vgg", losses::LpipsNet::vgg}, {"alex", losses::LpipsNet::alex}, {"off", std::nullopt}});
  read(node, "lpips_weight", loss.lpips_weight, 0);
  read(node, "lpips_frames", loss.lpips_frames, 0);
  read(node, "lpips_crop", loss.lpips_crop, 0);
  if (loss.lpips_crop > 0 && loss.lpips_crop < 32) {
    node.fail("lpips_crop",
              fmt::format("lpips_crop must be at least 32, or 0 for whole frames, not {}",
                          loss.lpips_crop));
  }
  read_or_off(node, "dists", loss.dists);
  const LpipsFiles& files = loss.lpips == losses::LpipsNet::alex ? kAlexFiles : kVggFiles;
  loss.lpips_trunk =
      read_weights_path(node, "lpips_trunk", files.trunk, loss.lpips || loss.dists > 0);
  loss.lpips_linear = read_weights_path(node, "lpips_linear", files.linear, loss.lpips.has_value());
  read_or_off(node, "adversarial", loss.adversarial);
  read(node, "discriminator", loss.discriminator, 1, 1024);
  read(node, "shift", loss.shift, 0, 15);
  read_or_off(node, "warp", loss.warp);
  read(node, "flow", loss.flow,
       {{"off", FlowKind::off}, {"raft", FlowKind::raft}, {"dis", FlowKind::dis}});
  if (loss.warp > 0 && loss.flow == FlowKind::off) {
    node.fail("warp", "warp needs optical flow: set 'flow: raft' or 'flow: dis', or 'warp: off'");
  }
  const bool raft = loss.warp > 0 && loss.flow == FlowKind::raft;
  if (raft && !node.has("raft")) {
    node.fail("flow",
              "flow: raft needs its weights: raft: raft-things.pth (or torchvision's "
              "raft_large), or choose 'flow: dis'");
  }
  loss.raft = read_weights_path(node, "raft", "", raft);
  auto& warp = loss.warp_options;
  read(node, "warp_padding", warp.padding,
       {{"border", flow::WarpPadding::border}, {"zeros", flow::WarpPadding::zeros}});
  read(node, "occlusion", warp.occlusion,
       {{"none", losses::OcclusionMask::none}, {"fb", losses::OcclusionMask::forward_backward}});
  read(node, "warp_reduction", warp.reduction,
       {{"sum_pairs", losses::PairReduction::sum_pairs},
        {"mean_pairs", losses::PairReduction::mean_pairs}});
  node.reject_unknown();
  if (!supplied.losses && loss.latent == 0 && loss.pixel == PixelLoss::off && loss.gradient == 0 &&
      loss.frame_difference == 0 && !loss.lpips && loss.dists == 0) {
    const bool auxiliary = loss.warp > 0 || loss.adversarial > 0;
    node.fail("", fmt::format("{}; enable {}pixel, gradient or lpips",
                              auxiliary ? "warp and adversarial need a reconstruction loss as well"
                                        : "every term of the loss is off",
                              node.has("latent") ? "latent, " : ""));
  }
  return loss;
}

}  // namespace oasis::train
