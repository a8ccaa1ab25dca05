// The whole way from published checkpoints to an upscaled video, by the lines that docs/training.md
// begins with, on files in the published formats with small networks in them.
#ifdef OASIS_WITH_MEDIA

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <csignal>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "../catalogue/http_server.h"
#include "../model/pth_writer.h"
#include "../model/published_checkpoints.h"
#include "checkpoint/safetensors.h"
#include "core/files/file_hash.h"
#include "flow/raft.h"
#include "forked_programs.h"
#include "losses/lpips.h"
#include "media/image/image_io.h"
#include "model/oasis/model_description.h"
#include "oasis/nn/head_map.h"
#include "support/file_steps.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/waiting.h"
#include "train/run/training_log.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Added to the documented line of each program, so that it takes seconds.
const std::map<std::string, std::string> kSmall = {
    {"oasis-models", ""},
    {"oasis-route", "--frames 5 --crop 64x64 --device cpu"},
    {"oasis-train",
     "--device cpu --set train.steps=2 --set train.save_every=1 --set batch.global=1 "
     "--set data.frames=5 --set data.width=64 --set data.height=64 --set data.threads=2 "
     "--set precision=fp32 --set data.ahead=2 --set data.extra_frames=0 --set data.margin=1 "
     "--set projector_init_samples=2 --set loss.lpips_frames=1 "
     "--set train.validation_frames=1"},
    {"oasis-infer", "--offline --frames 0:5"},
    {"oasis-eval", "--frames 0:1 --offline --flow dis"}};

class Rehearsal : public testing::ForkingTest {
 protected:
  void SetUp() override {
    torch::manual_seed(3);
    fs::create_directories(here("cache/oasis/downloads"));
    fs::create_directories(here("config/oasis"));
    fs::create_directories(here("videos"));
    for (const char* name : {"sample.mp4", "noisy.mp4"}) {
      fs::copy(fs::path(test::source_dir()) / "samples" / name, here("videos") / name);
    }
    fs::copy(test::source_dir() + "/samples/test/hq", here("videos/val"));
  }

  fs::path here(const std::string& name) const { return folder_ / name; }

  /// Offers a file for an entry of the user's own catalogue, as if it had been fetched before.
  void offer(const std::string& entry, const std::string& name,
             const std::function<void(const fs::path&)>& write) {
    const fs::path file = here("cache/oasis/downloads") / name;
    write(file);
    entries_[entry] += "      - {name: " + name + ", size: " + std::to_string(fs::file_size(file)) +
                       ", sha256: " + file_hash(file).substr(7) + ", from: \"" +
                       server_.address(name) + "\"}\n";
  }

  void offer_published_files();
  /// Runs `scripts/reproduce fast` in the folder script/, first without RAFT.
  void expect_reproduce_to_finish(const std::string& options) const;

  void write_catalogue() const {
    std::ofstream file(here("config/oasis/catalogue.yaml"));
    file << "weights:\n";
    for (const auto& [name, files] : entries_) {
      file << "  " << name << ":\n    summary: small\n    author: nobody\n    licence: none\n"
           << "    files:\n"
           << files;
    }
  }

  static std::string in_scratch(const std::string& line) {
    return "export HOME=$PWD XDG_CACHE_HOME=$PWD/cache XDG_CONFIG_HOME=$PWD/config && " + line;
  }
  /// Documented lines start normally, and all others as forks.
  int run(const std::string& line) const { return shell(in_scratch(line)); }
  int run_forked(const std::string& line) const { return shell_forked(in_scratch(line)); }

  catalogue::HttpServer server_{
      [](const auto&) { return catalogue::status_reply("404 Not Found"); }};
  std::map<std::string, std::string> entries_;  ///< files by name
};

/// Weights that keep activations at about their size.
checkpoint::StateDict random_weights(
    const std::vector<std::pair<std::string, at::Tensor>>& parameters) {
  checkpoint::StateDict weights;
  for (const auto& [name, tensor] : parameters) {
    const bool matrix = tensor.dim() > 1;
    const double spread = matrix ? std::sqrt(2.0 * static_cast<double>(tensor.size(0)) /
                                             static_cast<double>(tensor.numel()))
                                 : 0;
    weights[name] = at::randn(tensor.sizes()) * spread +
                    (name.ends_with("weight") || name.ends_with("running_var") ? !matrix : 0);
  }
  return weights;
}

/// The commands of the first block below a heading of docs/training.md.
std::vector<std::string> documented_lines(const std::string& heading) {
  std::ifstream file(fs::path(test::source_dir()) / "docs/training.md");
  for (std::string line; std::getline(file, line) && line != heading;) {
  }
  std::vector<std::string> lines;
  bool inside = false;
  for (std::string line; std::getline(file, line);) {
    if (line == "```" && inside) break;
    if (inside) lines.push_back(line.substr(0, line.find("  #")));
    if (line == "```sh") inside = true;
  }
  return lines;
}

void Rehearsal::offer_published_files() {
  using model::testing::write_pth;
  model::WanDitConfig dit = model::testing::small_dit();
  dit.dim = 256;  // two heads of 128, as no config.json says otherwise
  dit.ffn_dim = 64;
  offer("wan2.1-t2v-1.3b", "diffusion_pytorch_model.safetensors", [&](const fs::path& file) {
    checkpoint::write_safetensors(file, model::testing::dit_checkpoint(dit));
  });
  offer("wan2.1-t2v-1.3b", "Wan2.1_VAE.pth",
        [](const fs::path& file) { write_pth(file, model::testing::vae_checkpoint()); });
  offer("wan2.1-umt5", "models_t5_umt5-xxl-enc-bf16.pth",
        [](const fs::path& file) { write_pth(file, model::testing::t5_checkpoint()); });
  checkpoint::StateDict trunk, linear;
  for (auto& [name, tensor] : random_weights(losses::Lpips(losses::LpipsNet::vgg).parameters())) {
    if (name.starts_with("lin")) {
      linear[name] = tensor.abs();  // a distance is not negative
    } else {
      trunk[name] = tensor;
    }
  }
  offer("lpips-vgg", "vgg16-397923af.pth", [&](const fs::path& file) { write_pth(file, trunk); });
  offer("lpips-vgg", "LPIPS_v0.1_vgg-a78928a0.pth",
        [&](const fs::path& file) { write_pth(file, linear); });
  offer("raft", "raft-things.pth", [](const fs::path& file) {
    write_pth(file, random_weights(flow::Raft(flow::RaftConfig::small()).parameters()));
  });
  offer("taew2_1", "taew2_1.safetensors", [](const fs::path& file) {
    checkpoint::write_safetensors(file, model::testing::taehv_checkpoint());
  });
  for (const char* metric : {"lpips-alex", "dover", "clip-iqa"}) {  // Their downloads fail.
    entries_[metric] = "      - {name: absent, from: \"" + server_.address("absent") + "\"}\n";
  }
  write_catalogue();
}

void Rehearsal::expect_reproduce_to_finish(const std::string& options) const {
  for (const auto& [folder, size] : {std::pair{"GT", "64x64"}, {"LQ", "16x16"}}) {
    make_clip(here("script/UDM10") / folder / "a.mkv",
              std::string("-f lavfi -i testsrc2 -frames:v 2 -c:v ffv1 -s ") + size);
  }
  for (const char* program : {"oasis-eval", "oasis-infer", "oasis-train"}) {
    test::write_forked_program(here("bin"), program);
  }
  const std::string command = "cd script && OASIS_BIN_DIR=$HOME/bin " + test::source_dir() +
                              "/scripts/reproduce fast ../videos --test UDM10" + options;
  const fs::path raft = here("cache/oasis/downloads/raft-things.pth");
  fs::rename(raft, here("absent"));
  EXPECT_EQ(run(command), 1) << said();
  EXPECT_FALSE(fs::exists(here("script/runs/fast-stage1")));
  fs::rename(here("absent"), raft);
  EXPECT_EQ(run(command), 0) << said();
  const std::string report = read_file("script/runs/reproduce-fast/report.md");
  for (const char* text :
       {"some metrics have no weights", "| bicubic |", "| OASIS (published) | 25.63",
        "| 1 | validation/psnr_y", "| 2 | validation/lpips", "2 global (50%)",
        "Base model, WARNING: the VAE"}) {
    EXPECT_NE(report.find(text), std::string::npos) << text << "\n" << report;
  }
}

TEST_F(Rehearsal, TheFastRecipeWorksAsDocumented) {
  offer_published_files();
  ASSERT_EQ(
      run_forked("oasis-infer videos/sample.mp4 in.mp4 --model bicubic --frames 0:5 --size 64x48"),
      0)
      << said();
  const auto lines = documented_lines("## The fast recipe");
  ASSERT_EQ(lines.size(), 5U);
  // The loader keeps its `auto`.
  const std::string small =
      " --device cpu --set train.steps=2 --set batch.global=1 --set data.frames=5 "
      "--set data.width=64 --set data.height=64 --set precision=fp32 --set data.extra_frames=0 "
      "--set data.margin=1 --set projector_init_samples=2 --set train.validation_frames=5 "
      "--set loss.lpips_frames=1";
  expect_reproduce_to_finish(small + " --set stage2.train.validation_frames=1");
  for (std::string line : lines) {
    if (line.starts_with("oasis-train")) line += small;
    if (line.find("stage2.yaml") != std::string::npos) line += " --set train.validation_frames=1";
    ASSERT_EQ(run(line), 0) << line << said();
    EXPECT_EQ(said().find("is not the catalogue's"), std::string::npos) << said();
  }
  EXPECT_GT(fs::file_size(here("out.mp4")), 1000U);
  EXPECT_EQ(file_hash(here("script/runs/fast-stage2/model/dit.safetensors")),
            file_hash(here("runs/fast-stage2/model/dit.safetensors")));
  auto first = read_curves(here("runs/fast-stage1")),
       second = read_curves(here("runs/fast-stage2"));
  for (const char* name : {"loss/latent", "gain_db", "validation/psnr_y"}) {
    EXPECT_EQ(first[name].size(), 2U) << name;
  }
  for (const char* name : {"loss/pixel", "loss/lpips", "loss/warp"}) {
    EXPECT_EQ(first[name].size(), 0U) << name;
    EXPECT_EQ(second[name].size(), 2U) << name;
  }

  fs::create_directories(here("runs/stage1/model"));  // an earlier stage of the paper's recipe
  std::ofstream(here("runs/stage1/model/model.yaml")) << "format: 1\n";
  ASSERT_EQ(run_forked("oasis-route " + kSmall.at("oasis-route")), 0) << said();
  EXPECT_NE(said().find("defaults: --model runs/fast-stage2/model"), std::string::npos) << said();
  // Stage 1 needs neither LPIPS, RAFT nor validation clips, and takes the copy as its start.
  ASSERT_EQ(run("oasis-models remove lpips-vgg raft"), 0) << said();
  EXPECT_EQ(
      run_forked("oasis-train --config fast-stage1.yaml --out again --set start=models/oasis-fast" +
                 small),
      0)
      << said();
}

TEST_F(Rehearsal, TheDocumentedWayWorksTheFirstTime) {
  offer_published_files();
  const auto lines = documented_lines("## The paper's recipe");
  ASSERT_GE(lines.size(), 5U);
  for (const char* made : {"in.mp4 --size 32x24", "original.mp4 --size 128x96"}) {
    ASSERT_EQ(run_forked("oasis-infer videos/sample.mp4 --model bicubic --frames 0:5 --quiet " +
                         std::string(made)),
              0)
        << said();
  }
  // What each of them says about the defaults that it took.
  const std::map<std::string, std::string> defaults = {
      {"oasis-models", ""},
      {"oasis-train", "found 3 videos in videos: 2 clips to train on"},
      {"oasis-route", "defaults: --model runs/stage2/model --videos videos --out routing"},
      {"oasis-infer", " runs the model that you trained"},
      {"oasis-eval", "protocol plain; default metrics: psnr_rgb"}};
  std::string trained_map;
  for (const std::string& line : lines) {
    const std::string program = line.substr(0, line.find(' '));
    ASSERT_TRUE(kSmall.contains(program)) << line;
    const std::string command = line + " " + kSmall.at(program);
    if (line.find("stage1") != std::string::npos) {  // killed after its first checkpoint
      const pid_t child =
          test::start_stepping(in_scratch("exec " + command + " >log.txt 2>&1"), folder_);
      ASSERT_TRUE(test::step_until_exists(child, here("runs/stage1/checkpoints/step-00000001")))
          << read_file("log.txt");
      ASSERT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
      ASSERT_EQ(run_forked(command + " --resume auto"), 0) << said();
      continue;
    }
    if (program == "oasis-route") trained_map = file_hash(here("runs/stage2/model/head_map.yaml"));
    ASSERT_EQ(run(command), 0) << line << "\n" << said();
    EXPECT_NE(said().find(defaults.at(program)), std::string::npos) << said();
    if (program != "oasis-infer") continue;
    const auto record = nlohmann::json::parse(test::read_file(here("runs/stage2/run.json")));
    const std::string recommended = record.at("result").at("comparison").at("recommended");
    EXPECT_NE(said().find("--model " + recommended + " runs"), std::string::npos) << said();
  }
  EXPECT_EQ(file_hash(here("runs/stage2/model/head_map.yaml")), trained_map);
  ASSERT_EQ(run("oasis-models default runs/stage2/model"), 0) << said();
  ASSERT_EQ(run_forked("oasis-infer in.mp4 trained.mp4 --offline"), 0) << said();
  EXPECT_NE(said().find("model: " + here("runs/stage2/model").string()), std::string::npos)
      << said();
  const auto about = model::read_model_description(here("runs/stage2/model"));
  ASSERT_TRUE(about.head_map.has_value());
  EXPECT_EQ(count_heads(*about.head_map, "global"), 2);  // of four heads: ceil(0.4 * 4)
  EXPECT_EQ(about.head_map->videos, 2);
  EXPECT_TRUE(fs::exists(here("runs/stage1/head_map.png")));
  fs::remove_all(here("videos/val"));  // which training has not routed on
  ASSERT_EQ(run_forked("oasis-route --model models/oasis-wan-1.3b --videos videos --out routed "
                       "--frames 5 --crop 64x64 --device cpu --precision fp32"),
            0)
      << said();
  EXPECT_EQ(file_hash(here("routed/head_map.yaml")), file_hash(here("runs/stage1/head_map.yaml")));
  const media::Frame picture =
      media::read_image(here("runs/stage2/pictures/clip00-step0000002.png")).frame;
  EXPECT_EQ(picture.width, 3 * 64);   // three clips,
  EXPECT_EQ(picture.height, 2 * 64);  // and their latents
  const std::string values = read_file("runs/stage2/log.csv");
  for (const char* term :
       {"loss/latent", "loss/pixel", "loss/lpips", "loss/warp", "validation/lpips"}) {
    EXPECT_NE(values.find(term), std::string::npos) << values;
  }
  EXPECT_EQ(values.find("nan"), std::string::npos) << values;
  EXPECT_GT(fs::file_size(here("out.mp4")), 1000U);
}

}  // namespace
}  // namespace oasis::train

#endif
