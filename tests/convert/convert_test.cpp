#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "../model/pth_writer.h"
#include "../model/published_checkpoints.h"
#include "checkpoint/safetensors.h"
#include "model/oasis/oasis_model.h"
#include "model/wan/empty_prompt.h"
#include "model/wan/wan_dit.h"
#include "support/file_steps.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::model {
namespace {

namespace fs = std::filesystem;
using checkpoint::StateDict;
using checkpoint::write_safetensors;

struct Outcome {
  int code = -1;
  std::string text;  ///< standard output and error

  bool says(const std::string& part) const { return text.find(part) != std::string::npos; }
};

/// Runs the program on checkpoints in a folder of the test's own, which `{}` stands for.
class Convert : public ::testing::Test {
 protected:
  void SetUp() override {
    torch::manual_seed(11);
    std::string name = (fs::temp_directory_path() / "oasis-convert-test-XXXXXX").string();
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    folder_ = name;
  }
  void TearDown() override { fs::remove_all(folder_); }

  Outcome run(std::string arguments) const {
    for (std::size_t at; (at = arguments.find("{}")) != std::string::npos;) {
      arguments.replace(at, 2, folder_.string());
    }
    const std::string log = folder_ / "log.txt";
    const int status =
        std::system((test::forked("oasis-convert ") + arguments + " >" + log + " 2>&1").c_str());
    Outcome outcome{WIFEXITED(status) ? WEXITSTATUS(status) : -1, {}};
    std::ifstream stream(log);
    outcome.text.assign(std::istreambuf_iterator<char>(stream), {});
    fs::remove(log);
    return outcome;
  }

  void write_text(const fs::path& name, const std::string& text) const {
    fs::create_directories((folder_ / name).parent_path());
    std::ofstream(folder_ / name) << text;
  }

  void make_nano() const { initialise_model_folder(folder_ / "nano", nano_description(), 5); }

  /// The folder of the official release: one safetensors file, .pth files beside it.
  void write_official() const {
    write_text("wan/config.json", R"({"_class_name": "WanModel", "num_heads": 2})");
    write_safetensors(folder_ / "wan/diffusion_pytorch_model.safetensors", dit_);
    testing::write_pth(folder_ / "wan/vae.pth", vae_);
    testing::write_pth(folder_ / "wan/t5.pth", t5_);
  }

  /// The folder of diffusers: the transformer in two shards, everything safetensors.
  void write_diffusers() const {
    write_text("d/transformer/config.json", R"({"num_attention_heads": 2})");
    nlohmann::json map;
    std::array<StateDict, 2> shards;
    std::size_t count = 0;
    for (const auto& [name, tensor] : to_diffusers_dit(dit_)) {
      const std::size_t shard = count++ % 2;
      shards[shard][name] = tensor;
      map[name] = "m-" + std::to_string(shard) + ".safetensors";
    }
    for (const char* part : {"vae", "text_encoder"}) fs::create_directories(folder_ / "d" / part);
    const fs::path transformer = folder_ / "d/transformer";
    write_safetensors(transformer / "m-0.safetensors", shards[0]);
    write_safetensors(transformer / "m-1.safetensors", shards[1]);
    write_text("d/transformer/m.safetensors.index.json",
               nlohmann::json{{"metadata", nlohmann::json::object()}, {"weight_map", map}}.dump());
    write_safetensors(folder_ / "d/vae/vae.safetensors",
                      testing::renamed(vae_, testing::diffusers_vae_name));
    write_safetensors(folder_ / "d/text_encoder/t5.safetensors",
                      testing::renamed(t5_, testing::transformers_t5_name));
  }

  /// The transformer built by hand from the checkpoint's tensors.
  at::Tensor velocity(const at::Tensor& z) const {
    WanDit dit(testing::small_dit(), at::kFloat);
    std::vector<std::pair<std::string, at::Tensor>> targets;
    for (const auto& item : dit.named_parameters()) {
      targets.emplace_back(item.key(), item.value().set_requires_grad(false));
    }
    checkpoint::load_strictly(targets, dit_, "test");
    const auto source = [&](const std::string& name) { return t5_.at(name); };
    dit.fold_conditioning(799, empty_prompt_context(source, T5Naming::official));
    return dit.forward_folded(z);
  }

  static void load_part(const std::vector<std::pair<std::string, at::Tensor>>& targets,
                        const StateDict& source) {
    const torch::NoGradGuard no_grad;
    for (const auto& [name, target] : targets) target.copy_(source.at(name));
  }

  static void expect_same_tensors(const fs::path& a, const fs::path& b) {
    const StateDict first = checkpoint::load_safetensors(a);
    const StateDict second = checkpoint::load_safetensors(b);
    ASSERT_EQ(first.size(), second.size());
    for (const auto& [name, tensor] : first) {
      ASSERT_TRUE(second.contains(name)) << name;
      EXPECT_TRUE(tensor.equal(second.at(name))) << name;
    }
  }

  fs::path folder_;
  StateDict dit_ = testing::dit_checkpoint(testing::small_dit());
  StateDict vae_ = testing::vae_checkpoint();
  StateDict taehv_ = testing::taehv_checkpoint();
  StateDict t5_ = testing::t5_checkpoint();
};

TEST_F(Convert, WanKeepsThePublishedPrecision) {
  const auto expect_stored = [&](const std::string& options, const std::string& precision,
                                 at::ScalarType dtype) {
    write_official();
    fs::remove_all(folder_ / "out");
    const Outcome outcome = run("wan --dit {}/wan --vae {}/wan/vae.pth {}/out " + options);
    ASSERT_EQ(outcome.code, 0) << outcome.text;
    EXPECT_EQ(read_model_description(folder_ / "out").precision, precision);
    const StateDict stored = checkpoint::load_safetensors(folder_ / "out/dit.safetensors");
    for (const auto& [name, tensor] : dit_) {
      ASSERT_EQ(stored.at(name).scalar_type(), dtype) << name;
      EXPECT_TRUE(stored.at(name).equal(tensor.to(dtype))) << name;
    }
  };
  expect_stored("--precision bf16", "bf16", at::kBFloat16);
  expect_stored("", "fp32", at::kFloat);
  for (auto& [name, tensor] : dit_) {
    if (name.starts_with("blocks.")) tensor = tensor.to(at::kBFloat16);
  }
  expect_stored("", "fp32", at::kFloat);
  for (auto& [name, tensor] : dit_) tensor = tensor.to(at::kBFloat16);
  expect_stored("", "bf16", at::kBFloat16);
  // Each network keeps its own precision.
  for (const auto& [name, tensor] :
       checkpoint::load_safetensors(folder_ / "out/decoder.safetensors")) {
    EXPECT_TRUE(tensor.equal(vae_.at(name))) << name;
  }
}

TEST_F(Convert, TheOfficialReleaseGivesItsModulesOutput) {
  write_official();
  const Outcome outcome =
      run("wan --dit {}/wan --vae {}/wan/vae.pth --t5 {}/wan/t5.pth --precision fp32 {}/out");
  ASSERT_EQ(outcome.code, 0) << outcome.text;
  EXPECT_TRUE(outcome.says("DiT: found 69 tensors")) << outcome.text;
  EXPECT_TRUE(outcome.says("DiT: 69 tensors mapped (official names)")) << outcome.text;
  EXPECT_TRUE(outcome.says("Wan VAE: 194 tensors mapped (official names)")) << outcome.text;
  EXPECT_TRUE(outcome.says("umT5: 72 tensors skipped")) << outcome.text;
  EXPECT_FALSE(fs::exists(folder_ / "out.part"));
  // The weights are this test's, not those of Wan's authors.
  EXPECT_EQ(read_model_description(folder_ / "out").licence, "");
  EXPECT_TRUE(outcome.says("--licence")) << outcome.text;

  const auto model = OasisModel::load(folder_ / "out", {});
  EXPECT_EQ(model->about().dit, testing::small_dit());
  const at::Tensor z = torch::randn({1, 16, 2, 4, 6});
  const at::Tensor lq = torch::zeros({1, 3, 5, 8, 12});
  EXPECT_TRUE(model->restore(z).equal(z - 0.799 * velocity(z)));
  const WanVaeDecoder decoder(testing::small_vae(), at::kFloat);
  load_part(decoder.parameters(), vae_);
  const torch::NoGradGuard no_grad;
  const at::Tensor frames = model->decode(z, lq);
  EXPECT_LE((frames - decoder.decode(z)).abs().max().item<double>(), 1e-5);
  EXPECT_EQ(checkpoint::load_safetensors(folder_ / "out/vae_encoder.safetensors").size(), 86U);
  for (const auto& [name, state] : verify_files(folder_ / "out")) {
    EXPECT_EQ(state, FileState::good) << name;
  }
}

TEST_F(Convert, DiffusersNamesAndShardsGiveTheSameFiles) {
  write_official();
  write_diffusers();
  ASSERT_EQ(run("wan --dit {}/wan --vae {}/wan/vae.pth --t5 {}/wan/t5.pth {}/a").code, 0);
  const Outcome outcome = run("wan --dit {}/d --vae {}/d/vae --t5 {}/d/text_encoder {}/b");
  ASSERT_EQ(outcome.code, 0) << outcome.text;
  EXPECT_TRUE(outcome.says("DiT: 69 tensors mapped (diffusers names)")) << outcome.text;
  EXPECT_TRUE(outcome.says("Wan VAE: 194 tensors mapped (diffusers names)")) << outcome.text;
  EXPECT_TRUE(outcome.says("tensors mapped (transformers names)")) << outcome.text;
  for (const char* file : {"dit", "decoder", "vae_encoder", "empty_prompt", "projector"}) {
    const std::string name = std::string(file) + ".safetensors";
    expect_same_tensors(folder_ / "a" / name, folder_ / "b" / name);
  }
  EXPECT_EQ(checkpoint::load_safetensors(folder_ / "a/dit.safetensors")
                .at("blocks.0.ffn.0.weight")
                .scalar_type(),
            at::kFloat);
}

TEST_F(Convert, AnEncoderOfThePublishedWidthIsComparedWithTheKnownEmbedding) {
  WanDitConfig dit = testing::small_dit();
  dit.text_dim = 4096;
  dit_ = testing::dit_checkpoint(dit);
  // Its layers add nothing to a token of ones, so the embedding is the last norm's weight.
  for (auto& [name, tensor] : t5_) {
    const bool writes = name.ends_with("attn.o.weight") || name.ends_with("fc2.weight");
    tensor = tensor.dim() == 1 ? at::zeros({4096})
             : writes          ? at::zeros({4096, 2})
                               : at::zeros({2, 4096});
  }
  t5_.at("token_embedding.weight").fill_(1);
  const at::Tensor embedding = t5_.at("norm.weight");
  embedding.slice(0, 0, 3).copy_(at::tensor({-0.00074, -0.00986, 0.00833}));
  embedding.slice(0, -3).copy_(at::tensor({0.00056, -0.02612, -0.00207}));
  const std::string command = "wan --dit {}/wan --vae {}/wan/vae.pth --t5 {}/wan/t5.pth {}/";
  write_official();
  const Outcome right = run(command + "right");
  EXPECT_TRUE(right.says("matches the six known values")) << right.text;

  embedding[0].fill_(-0.0012);  // the bf16 and fp16 copies of the published weights differ
  write_official();
  const Outcome rounded = run(command + "rounded");
  EXPECT_TRUE(rounded.says("matches the six known values")) << rounded.text;

  embedding[-1].fill_(-0.004);
  write_official();
  const Outcome wrong = run(command + "wrong");
  EXPECT_EQ(wrong.code, 0);
  EXPECT_TRUE(wrong.says("differs from that of the published umT5")) << wrong.text;
  EXPECT_TRUE(wrong.says("-0.0261, -0.0040 instead of")) << wrong.text;
}

TEST_F(Convert, RepackagedFilesMixTypesAndCarryAPrefix) {
  write_official();
  StateDict repackaged;
  for (const auto& [name, tensor] : dit_) {
    const auto type = name.starts_with("patch_embedding") ? at::kFloat : at::kHalf;
    repackaged["model.diffusion_model." + name] = tensor.to(type);
  }
  write_safetensors(folder_ / "one.safetensors", repackaged);
  const Outcome outcome =
      run("wan --dit {}/one.safetensors --heads 2 --vae {}/wan/vae.pth --precision fp32 {}/out");
  ASSERT_EQ(outcome.code, 0) << outcome.text;
  EXPECT_TRUE(outcome.says("zero prompt")) << outcome.text;
  const StateDict written = checkpoint::load_safetensors(folder_ / "out/dit.safetensors");
  const std::string name = "blocks.1.ffn.2.weight";
  EXPECT_TRUE(written.at(name).equal(dit_.at(name).to(at::kHalf).to(at::kFloat)));
  EXPECT_TRUE(written.at("patch_embedding.weight").equal(dit_.at("patch_embedding.weight")));
  EXPECT_EQ(read_model_description(folder_ / "out").prompt, "zeros");
}

TEST_F(Convert, TaehvTakesTheDecodersPlace) {
  write_official();
  testing::write_pth(folder_ / "taew.pth", taehv_);
  const Outcome outcome =
      run("wan --dit {}/wan --vae {}/wan/vae.pth --taehv {}/taew.pth --precision fp32 {}/out");
  ASSERT_EQ(outcome.code, 0) << outcome.text;
  EXPECT_TRUE(outcome.says("TAEHV: 2 tensors skipped (the encoder)")) << outcome.text;
  EXPECT_TRUE(outcome.says("Wan VAE: 108 tensors skipped")) << outcome.text;
  const auto model = OasisModel::load(folder_ / "out", {});
  const TaehvDecoder decoder(testing::small_taehv(), at::kFloat);
  load_part(decoder.parameters(), taehv_);
  const torch::NoGradGuard no_grad;
  const at::Tensor z = torch::randn({1, 16, 2, 4, 6});
  const at::Tensor lq = torch::zeros({1, 3, 5, 8, 12});
  const at::Tensor expected = decoder.decode(z) * 2 - 1;
  EXPECT_LE((model->decode(z, lq) - expected).abs().max().item<double>(), 1e-5);
}

TEST_F(Convert, ExportHasDiffusersNames) {
  make_nano();
  const Outcome outcome = run("export --to diffusers --model {}/nano --out {}/d.safetensors");
  ASSERT_EQ(outcome.code, 0) << outcome.text;
  const StateDict exported = checkpoint::load_safetensors(folder_ / "d.safetensors");
  const auto names = dit_shapes(nano_description().dit);
  EXPECT_EQ(exported.size(), names.size());
  for (const auto& [name, shape] : names) {
    EXPECT_TRUE(exported.contains(dit_name(name, DitNaming::diffusers))) << name;
  }
}

TEST_F(Convert, ExportIsTheInverse) {
  make_nano();
  ASSERT_EQ(run("export --model {}/nano --out {}/transformer").code, 0);
  const auto config = nlohmann::json::parse(std::ifstream(folder_ / "transformer/config.json"));
  EXPECT_EQ(config["_class_name"], "WanTransformer3DModel");
  EXPECT_EQ(config["attention_head_dim"], 32);
  testing::write_pth(folder_ / "taew.pth", taehv_);
  ASSERT_EQ(run("wan --dit {}/transformer --taehv {}/taew.pth --precision fp32 {}/back").code, 0);
  expect_same_tensors(folder_ / "nano/dit.safetensors", folder_ / "back/dit.safetensors");
  EXPECT_EQ(read_model_description(folder_ / "back").dit.num_heads, 2);
}

TEST_F(Convert, ExportOfASmallNetworkHasThePublishedNames) {
  const std::string source = test::source_dir() + "/tests/model/realesrgan/small_compact.param";
  ASSERT_EQ(run("realesrgan " + source + " {}/small").code, 0);
  ASSERT_EQ(run("export --model {}/small --out {}/small.safetensors").code, 0);
  EXPECT_TRUE(
      checkpoint::load_safetensors(folder_ / "small.safetensors").contains("body.1.weight"));
  ASSERT_EQ(run("realesrgan {}/small.safetensors {}/back").code, 0);
  expect_same_tensors(folder_ / "small/network.safetensors", folder_ / "back/network.safetensors");
  EXPECT_EQ(run("export --model {}/small --out {}/small.safetensors").code, 2);
  EXPECT_EQ(run("export --model {}/small --out {}/folder").code, 2);
  EXPECT_TRUE(run("export --model {}/small --out {}/small.pth").says("not as .pth or ONNX"));
}

TEST_F(Convert, NoFolderIsNamedLikeAWeightFile) {
  ASSERT_EQ(run("init {}/v1.5").code, 0);
  for (const std::string command :
       {"export --model {}/v1.5 --out {}/x.pth", "export --model {}/v1.5 --out {}/x.pt",
        "export --model {}/v1.5 --out {}/x.ckpt", "export --model {}/v1.5 --out {}/x.ONNX",
        "pack {}/v1.5 {}/x.safetensors", "average {}/v1.5 {}/v1.5 --out {}/x.pth"}) {
    const auto result = run(command);
    EXPECT_EQ(result.code, 2) << command;
    EXPECT_TRUE(result.says("cannot write a .")) << command;
  }
  EXPECT_EQ(std::distance(fs::directory_iterator(folder_), {}), 1);
  EXPECT_EQ(run("export --model {}/v1.5 --out {}/wan2.1").code, 0);
}

TEST_F(Convert, ExportRefusesWhatIsNotThere) {
  make_nano();
  EXPECT_EQ(run("export --model {}/nano --weights ema --out {}/e.safetensors").code, 3);
  EXPECT_EQ(run("export --model {}/nowhere --out {}/e.safetensors").code, 2);
}

TEST_F(Convert, ExportNeverOverwrites) {
  make_nano();
  write_text("mine/note.txt", "kept");
  EXPECT_EQ(run("export --model {}/nano --out {}/mine").code, 2);
  EXPECT_EQ(run("export --model {}/nano --out {}/nano/dit.safetensors").code, 2);
}

TEST_F(Convert, VerifyNamesWhatChanged) {
  make_nano();
  std::fstream file(folder_ / "nano/dit.safetensors", std::ios::in | std::ios::out);
  file.seekp(100000);
  file.put('\x55');
  file.close();
  fs::remove(folder_ / "nano/projector.safetensors");
  const Outcome outcome = run("verify {}/nano --json --quiet");
  EXPECT_EQ(outcome.code, 3);
  EXPECT_TRUE(outcome.says("\"dit.safetensors\": \"changed\"")) << outcome.text;
  EXPECT_TRUE(outcome.says("\"projector.safetensors\": \"missing\"")) << outcome.text;
  EXPECT_TRUE(outcome.says("\"decoder.safetensors\": \"good\"")) << outcome.text;
  EXPECT_EQ(run("verify {}/nano --update").code, 0);
}

TEST_F(Convert, UpdatingTheHashesServesEveryFamilyAndKeepsTheOtherLines) {
  fs::create_directory(folder_ / "other");
  std::ofstream(folder_ / "other/dit.safetensors") << "abc";
  const std::string before = "# mine\r\nformat: 1\r\nname: a\r\nfamily: flashvsr\r\n";
  const std::string after = "trained: true\r\n";
  std::ofstream(folder_ / "other/model.yaml")
      << before << "files:\r\n  gone.safetensors: sha256:" << std::string(64, '0') << "\r\n"
      << after;
  const Outcome outcome = run("verify {}/other --update");
  EXPECT_EQ(outcome.code, 0) << outcome.text;
  std::ifstream card(folder_ / "other/model.yaml");
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(card), {}),
            before + after + "files:\n  dit.safetensors: sha256:" +  // of "abc", from FIPS 180-2
                "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad\n");
}

TEST_F(Convert, AnInitialisedModelSaysThatItsHeadMapIsAPattern) {
  ASSERT_EQ(run("init --size nano {}/nano").code, 0);
  const ModelDescription about = read_model_description(folder_ / "nano");
  ASSERT_TRUE(about.head_map.has_value());
  for (const char* pattern : {"global", "intra", "window"}) {
    EXPECT_GT(nn::count_heads(*about.head_map, pattern), 0) << pattern;
  }
  EXPECT_NE(about.head_map->note.find("not found by routing"), std::string::npos);
  EXPECT_EQ(run("init --size nano {}/nano").code, 2);
}

TEST_F(Convert, TheShippedSizeHasNoHeadMap) {
  ASSERT_EQ(run("init --size tiny {}/tiny").code, 0);
  const ModelDescription about = read_model_description(folder_ / "tiny");
  EXPECT_EQ(about.name, "oasis-tiny");
  EXPECT_FALSE(about.head_map.has_value());
  EXPECT_EQ(run("init --size huge {}/huge").code, 2);
}

/// Adds moving averages that differ from the weights, last layers included.
void add_averages(const fs::path& model) {
  for (const char* part : {"projector", "dit", "decoder"}) {
    StateDict averaged;
    for (const auto& [name, tensor] :
         checkpoint::load_safetensors(model / (std::string(part) + ".safetensors"))) {
      averaged[name] = tensor + 0.02 * torch::randn_like(tensor);
    }
    write_safetensors(model / (std::string(part) + "_ema.safetensors"), averaged);
  }
  write_model_description(model, read_model_description(model));
}

TEST_F(Convert, PackHoldsTheAveragedWeightsAlone) {
  make_nano();
  add_averages(folder_ / "nano");
  ASSERT_EQ(run("pack {}/nano {}/wide --precision fp32").code, 0);
  const Outcome outcome =
      run("pack {}/nano {}/slim --name mine --licence MIT --provenance 'two clips'");
  ASSERT_EQ(outcome.code, 0) << outcome.text;

  const at::Tensor lq = torch::rand({1, 3, 5, 16, 16}) * 2 - 1;
  const at::Tensor expected = OasisModel::load(folder_ / "nano", {})->upscale(lq);
  EXPECT_TRUE(OasisModel::load(folder_ / "wide", {})->upscale(lq).equal(expected));
  const at::Tensor slim = OasisModel::load(folder_ / "slim", {})->upscale(lq);
  const double detail = (expected - bicubic_x4(lq)).abs().mean().item<double>();
  const double lost = (slim - expected).abs().mean().item<double>();
  EXPECT_GT(detail, 1e-2);
  EXPECT_GT(lost, 0);
  EXPECT_LT(lost, 0.05 * detail);

  const ModelDescription about = read_model_description(folder_ / "slim");
  EXPECT_EQ(about.name, "mine");
  EXPECT_EQ(about.licence, "MIT");
  EXPECT_EQ(about.provenance, "two clips");
  EXPECT_EQ(about.precision, "bf16");
  EXPECT_EQ(about.files.size(), 3U);
  EXPECT_TRUE(about.head_map.has_value());
  EXPECT_EQ(read_model_description(folder_ / "wide").name, "oasis-nano");
  EXPECT_LT(fs::file_size(folder_ / "slim/dit.safetensors"),
            fs::file_size(folder_ / "wide/dit.safetensors") * 6 / 10);
}

TEST_F(Convert, PackKeepsTheEncoderOnlyInFp32) {
  ASSERT_EQ(run("init --size nano --vae {}/start").code, 0);
  for (const std::string precision : {"fp32", "bf16"}) {
    ASSERT_EQ(run("pack {}/start {}/" + precision + " --precision " + precision).code, 0);
    EXPECT_EQ(fs::exists(folder_ / precision / "vae_encoder.safetensors"), precision == "fp32");
  }
}

TEST_F(Convert, PackRefusesWhatItCannotMake) {
  make_nano();
  EXPECT_EQ(run("pack {}/nowhere {}/out").code, 2);
  EXPECT_EQ(run("pack {}/nano {}/nano").code, 2);
  EXPECT_EQ(run("pack {}/nano {}/out --precision int8").code, 2);
  fs::remove(folder_ / "nano/dit.safetensors");
  EXPECT_EQ(run("pack {}/nano {}/out").code, 3);
  EXPECT_FALSE(fs::exists(folder_ / "out"));
}

TEST_F(Convert, AverageIsTheMeanOfWhatTheModelsAreUsedWith) {
  make_nano();
  initialise_model_folder(folder_ / "other", nano_description(), 6);
  add_averages(folder_ / "other");
  const Outcome outcome = run("average {}/nano {}/other --out {}/mean");
  ASSERT_EQ(outcome.code, 0) << outcome.text;
  for (const std::string part : {"projector", "dit", "decoder"}) {
    const StateDict one = checkpoint::load_safetensors(folder_ / "nano" / (part + ".safetensors"));
    const StateDict two =
        checkpoint::load_safetensors(folder_ / "other" / (part + "_ema.safetensors"));
    const StateDict mean = checkpoint::load_safetensors(folder_ / "mean" / (part + ".safetensors"));
    ASSERT_EQ(mean.size(), one.size());
    for (const auto& [name, tensor] : mean) {
      EXPECT_TRUE(tensor.allclose((one.at(name) + two.at(name)) / 2, 1e-6, 1e-7)) << part << name;
    }
  }
  EXPECT_NE(read_model_description(folder_ / "mean").provenance.find("mean of 2 trainings"),
            std::string::npos);
  EXPECT_TRUE(read_model_description(folder_ / "mean").head_map.has_value());
  OasisModel::load(folder_ / "mean", {})->upscale(torch::zeros({1, 3, 1, 16, 16}));
}

TEST_F(Convert, AverageRefusesDifferentModels) {
  make_nano();
  EXPECT_EQ(run("average {}/nano --out {}/mean").code, 2);
  ModelDescription about = nano_description();
  about.timestep = 500;
  initialise_model_folder(folder_ / "sooner", about, 5);
  EXPECT_TRUE(run("average {}/nano {}/sooner --out {}/mean").says("see model.yaml"));
  about = nano_description();
  about.head_map = nn::all_global(about.dit.layers, about.dit.num_heads);
  about.head_map->window = read_model_description(folder_ / "nano").window;
  initialise_model_folder(folder_ / "global", about, 5);
  EXPECT_TRUE(run("average {}/nano {}/global --out {}/mean").says("see head_map.yaml"));
  EXPECT_FALSE(fs::exists(folder_ / "mean"));
}

/// What is wrong with the published files, the arguments, the code and a part of the one line.
struct Wrong {
  const char* name;
  void (*spoil)(const fs::path& folder, StateDict& dit, StateDict& vae, StateDict& t5);
  const char* arguments;
  int code;
  const char* says;
};

constexpr const char* all_given = "--dit {}/wan --vae {}/wan/vae.pth --t5 {}/wan/t5.pth";

class ConvertRefuses : public Convert, public ::testing::WithParamInterface<Wrong> {};

TEST_P(ConvertRefuses, InOneLineAndLeavesNothing) {
  const Wrong& wrong = GetParam();
  fs::create_directories(folder_ / "wan");
  if (wrong.spoil != nullptr) wrong.spoil(folder_, dit_, vae_, t5_);
  write_official();
  const Outcome outcome = run(std::string("wan --quiet ") + wrong.arguments + " {}/out");
  EXPECT_EQ(outcome.code, wrong.code) << outcome.text;
  EXPECT_TRUE(outcome.says(wrong.says)) << outcome.text;
  EXPECT_TRUE(outcome.text.starts_with("error: ")) << outcome.text;
  EXPECT_EQ(std::count(outcome.text.begin(), outcome.text.end(), '\n'), 1) << outcome.text;
  EXPECT_FALSE(fs::exists(folder_ / "out/model.yaml"));
  EXPECT_FALSE(fs::exists(folder_ / "out.part"));
}

INSTANTIATE_TEST_SUITE_P(
    Cases, ConvertRefuses,
    ::testing::Values(
        Wrong{"NoDecoder", nullptr, "--dit {}/wan", 2, "--vae or --taehv"},
        Wrong{"MissingFile", nullptr, "--dit {}/wan --vae {}/nowhere.pth", 3, "nowhere.pth"},
        Wrong{"MissingTensor",
              [](const fs::path&, StateDict& dit, StateDict&, StateDict&) {
                dit.erase("blocks.1.cross_attn.norm_k.weight");
              },
              all_given, 3, "1 missing: blocks.1.cross_attn.norm_k.weight"},
        Wrong{"MisshapedTensor",
              [](const fs::path&, StateDict& dit, StateDict&, StateDict&) {
                dit["blocks.0.ffn.2.bias"] = torch::zeros({33});
              },
              all_given, 3, "blocks.0.ffn.2.bias: file [33], model [32]"},
        Wrong{"UnknownTensor",
              [](const fs::path&, StateDict& dit, StateDict&, StateDict&) {
                dit["blocks.0.lora.weight"] = torch::zeros({1});
              },
              all_given, 3, "1 unexpected: blocks.0.lora.weight"},
        Wrong{"ImageToVideo",
              [](const fs::path&, StateDict& dit, StateDict&, StateDict&) {
                dit["img_emb.proj.0.weight"] = torch::zeros({1});
              },
              all_given, 3, "image-to-video"},
        Wrong{"VaeAsDit", nullptr, "--dit {}/wan/vae.pth --vae {}/wan/vae.pth", 3,
              "not a Wan transformer"},
        Wrong{"DitAsVae", nullptr, "--dit {}/wan --vae {}/wan/diffusion_pytorch_model.safetensors",
              3, "not a Wan VAE"},
        Wrong{"VaeAsTaehv", nullptr, "--dit {}/wan --taehv {}/wan/vae.pth", 3, "not a TAEHV"},
        Wrong{"VaeLacksATensor",
              [](const fs::path&, StateDict&, StateDict& vae, StateDict&) {
                vae.erase("decoder.upsamples.3.time_conv.bias");
              },
              all_given, 3, "decoder.upsamples.3.time_conv.bias"},
        Wrong{"T5LacksATensor",
              [](const fs::path&, StateDict&, StateDict&, StateDict& t5) {
                t5.erase("blocks.23.ffn.fc2.weight");
              },
              all_given, 3, "blocks.23.ffn.fc2.weight"},
        Wrong{"T5OfAnotherWidth",
              [](const fs::path&, StateDict& dit, StateDict&, StateDict&) {
                dit["text_embedding.0.weight"] = torch::zeros({32, 12});
              },
              all_given, 3, "text_dim 12"},
        Wrong{"TheFolderIsThere",
              [](const fs::path& folder, StateDict&, StateDict&, StateDict&) {
                fs::create_directories(folder / "out/mine");
              },
              all_given, 2, "already exists"},
        Wrong{"TextAsPth",
              [](const fs::path& folder, StateDict&, StateDict&, StateDict&) {
                std::ofstream(folder / "text.pth") << "version https://git-lfs.github.com\n";
              },
              "--dit {}/wan --vae {}/text.pth", 3, "not a PyTorch checkpoint"}),
    [](const auto& tested) { return std::string(tested.param.name); });

TEST_F(Convert, OtherInputsAreCheckedBeforeTheDitIsWritten) {
  write_official();
  const auto hooks = test::FileHooks::interrupt_after(folder_ / "out.part/dit.safetensors.part");
  const std::string both = "wan --dit {}/wan --vae {}/wan/vae.pth {}/out";
  EXPECT_EQ(run(both + " --prompt {}/missing.safetensors").code, 3);
  EXPECT_EQ(run(both).code, 130);
}

TEST_F(Convert, GgufOnnxAndWan22AreRefusedByName) {
  write_official();
  const auto expect_refusal = [&](const std::string& files, const std::string& reason) {
    const Outcome outcome = run("wan {}/out --heads 2 " + files);
    EXPECT_EQ(outcome.code, 3) << files;
    EXPECT_TRUE(outcome.says(reason)) << outcome.text;
  };
  write_text("quantised.bin", "GGUF, and the rest of its header");
  expect_refusal("--dit {}/quantised.bin --vae {}/wan/vae.pth", "GGUF is not");
  write_text("vae.onnx", "\x08\x07\x12\x07pytorch");
  expect_refusal("--dit {}/wan --vae {}/vae.onnx", "ONNX is not");
  write_text("experts/high_noise_model/config.json", "{}");
  expect_refusal("--dit {}/experts --vae {}/wan/vae.pth", "Wan2.2");
  WanDitConfig wide = testing::small_dit();
  wide.in_channels = wide.out_channels = 48;
  write_safetensors(folder_ / "dit.safetensors", testing::dit_checkpoint(wide));
  expect_refusal("--dit {}/dit.safetensors --vae {}/wan/vae.pth", "Wan2.2");
  vae_["conv2.weight"] = at::zeros({48, 48, 1, 1, 1});
  write_safetensors(folder_ / "vae.safetensors", vae_);
  expect_refusal("--dit {}/wan --vae {}/vae.safetensors", "Wan2.2");
}

TEST_F(Convert, ADamagedPthIsRefused) {
  write_official();
  std::fstream file(folder_ / "wan/vae.pth", std::ios::in | std::ios::out);
  file.seekp(200000);
  file.write("damage", 6);
  file.close();
  const Outcome outcome = run("wan --dit {}/wan --vae {}/wan/vae.pth --quiet {}/out");
  EXPECT_EQ(outcome.code, 3);
  EXPECT_TRUE(outcome.says("checksum")) << outcome.text;
}

}  // namespace
}  // namespace oasis::model
