#include <fmt/format.h>
#include <gmock/gmock.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "catalogue/part_file.h"
#include "catalogue/places.h"
#include "catalogue_fixture.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/programs.h"
#include "support/waiting.h"

namespace oasis::catalogue {
namespace {

using testing::HasSubstr;

class ModelsProgramTest : public CatalogueTest {
 protected:
  /// The exit code; the output is in `output_`.
  int run(const std::string& arguments) {
    const test::Finished finished = test::run_shell(test::forked("oasis-models ") + arguments);
    output_ = finished.output;
    return finished.status;
  }

  /// Starts `oasis-models get mine` and kills it once a part of `file` has grown to `size`.
  static void get_until(const std::filesystem::path& file, std::size_t size) {
    const pid_t program = ::fork();
    if (program == 0) {
      ::execl((test::bin_dir() + "/oasis-models").c_str(), "oasis-models", "--quiet", "get", "mine",
              nullptr);
      ::_exit(1);
    }
    EXPECT_TRUE(test::eventually([&] {
      const auto parts = parts_of(file);
      return !parts.empty() && size_or_zero(parts.front()) >= static_cast<std::int64_t>(size);
    })) << file;
    EXPECT_EQ(test::exit_status_after(SIGKILL, program), -SIGKILL);
  }

  std::string output_;
};

#ifdef OASIS_WITH_MEDIA
TEST_F(ModelsProgramTest, OneCommandDownloadsWhatTrainingOrMetricsNeed) {
  const HttpServer server([](const Request& request) { return good_reply("weights", request); });
  std::string entries;
  for (const auto& [name, file] : {std::pair{"lpips-vgg", "trunk.pth"},
                                   {"lpips-alex", "alex.pth"},
                                   {"raft", "flow.pth"},
                                   {"dover", "dover.pth"}}) {
    entries += fmt::format(
        "  {}: {{summary: s, author: a, licence: l, files: [{{name: {}, size: 7, sha256: {}, from: "
        "'{}'}}]}}\n",
        name, file, sha256("weights"), server.address(file));
  }
  write_file("XDG_CONFIG_HOME/oasis/catalogue.yaml", "weights:\n" + entries);
  const auto has = [](const char* name) { return !installed(Catalogue::load().at(name)).empty(); };

  ASSERT_EQ(shell("oasis-train --config nano-stage1.yaml --set loss.lpips=vgg --set "
                  "loss.lpips_trunk=trunk.pth "
                  "--set loss.lpips_linear=alex.pth --download-weights"),
            0)
      << said();
  EXPECT_TRUE(has("lpips-vgg") && has("lpips-alex"));
  EXPECT_FALSE(has("raft"));
  ASSERT_EQ(shell("oasis-eval --metrics psnr,ewarp --flow raft --download-weights"), 0) << said();
  EXPECT_TRUE(has("raft"));
  EXPECT_FALSE(has("dover"));
}

TEST_F(ModelsProgramTest, DamagedWeightsAreRefusedUntilTheAdviceIsFollowed) {
  const HttpServer server([](const Request& request) { return good_reply("weights", request); });
  ::setenv("HF_ENDPOINT", server.address().c_str(), 1);
  const std::string trunk = "vgg16-397923af.safetensors";
  write_file("XDG_CONFIG_HOME/oasis/catalogue.yaml",
             fmt::format("weights:\n  lpips-vgg: {{summary: s, author: a, licence: l, files: "
                         "[{{name: {0}, size: 7, sha256: {1}, from: "
                         "'https://huggingface.co/org/net/resolve/{2}/{0}'}}]}}\n",
                         trunk, sha256("weights"), std::string(40, 'a')));
  ASSERT_EQ(run("get lpips-vgg"), 0) << output_;
  write_file(models_folder() / "lpips-vgg" / trunk, "damaged");

  const auto is_refused =
      testing::AllOf(HasSubstr(trunk + " is damaged"), HasSubstr("run oasis-models get lpips-vgg"));
  make_clip("a.mkv", "-f lavfi -i testsrc2=size=64x64 -frames:v 1 -c:v ffv1");
  EXPECT_NE(shell("oasis-eval a.mkv a.mkv --metrics dists"), 0);
  EXPECT_THAT(said(), is_refused);
  EXPECT_EQ(shell("oasis-train --config stage1.yaml"), 3);
  EXPECT_THAT(said(), is_refused);

  EXPECT_EQ(run("verify"), 1);
  const std::string advice = output_.substr(output_.find("oasis-models "));
  EXPECT_EQ(shell(advice.substr(0, advice.find('\n'))), 0) << said();
  EXPECT_EQ(run("verify"), 0) << output_;
}
#endif

TEST_F(ModelsProgramTest, ListsWhatThereIs) {
  EXPECT_EQ(run("list"), 0);
  EXPECT_THAT(output_, HasSubstr("oasis-tiny"));
  std::istringstream lines(output_);
  for (std::string line; std::getline(lines, line);) {
    const auto width =
        std::count_if(line.begin(), line.end(), [](char byte) { return (byte & 0xC0) != 0x80; });
    EXPECT_LE(width, 80) << line;
  }

  EXPECT_EQ(run("default realesrgan-x4plus"), 0);
  EXPECT_EQ(run("list --json"), 0);
  const Catalogue catalogue = Catalogue::load();
  EXPECT_EQ(nlohmann::json::parse(output_).size(), catalogue.entries().size());
  EXPECT_EQ(run("list"), 0);
  EXPECT_THAT(output_, HasSubstr("(your default)"));
}

TEST_F(ModelsProgramTest, AFolderCanBeTheDefault) {
  std::filesystem::create_directories(folder_ / "my run");
  std::filesystem::create_symlink(test::source_dir() + "/models/oasis-tiny",
                                  folder_ / "my run/model");
  const auto before = std::filesystem::current_path();
  std::filesystem::current_path(folder_ / "my run");
  EXPECT_EQ(run("default model"), 0) << output_;
  std::filesystem::current_path(before);
  EXPECT_EQ(default_model(), (folder_ / "my run/model").string());
  EXPECT_EQ(run("list"), 0);
  EXPECT_THAT(output_, HasSubstr(default_model() + "  (your default)"));
  EXPECT_EQ(run("default '" + (folder_ / "my run").string() + "'"), 0);
  EXPECT_EQ(default_model(), (folder_ / "my run").string()) << "it follows the run";
  EXPECT_EQ(run("default " + folder_.string()), 2);
  EXPECT_THAT(output_, HasSubstr("no model.yaml"));
}

TEST_F(ModelsProgramTest, SaysWhatIsWrong) {
  EXPECT_EQ(run("get oasis-tinny"), 2);
  EXPECT_THAT(output_, HasSubstr("did you mean 'oasis-tiny'?"));
  EXPECT_EQ(run("--offline get raft"), 1);
  EXPECT_THAT(output_, HasSubstr("--offline"));
  EXPECT_EQ(run("remove oasis-tiny"), 2);
  EXPECT_EQ(run("default raft"), 2);
}

TEST_F(ModelsProgramTest, RemoveNamesWhatRemainsInTheHuggingFaceCache) {
  const std::string body = some_bytes(3'000'000);
  const HttpServer server([&](const Request& request) { return good_reply(body, request); });
  ::setenv("HF_ENDPOINT", server.address().c_str(), 1);
  const auto entry_from = [&](const char* name, const std::string& url) {
    return fmt::format(
        "  {}: {{summary: s, author: a, licence: l, files: [{{name: a.pth, size: {}, sha256: {}, "
        "from: '{}'}}]}}\n",
        name, body.size(), sha256(body), url);
  };
  const std::string on_hub = "https://huggingface.co/org/net/resolve/" + std::string(40, 'a');
  write_file("XDG_CONFIG_HOME/oasis/catalogue.yaml",
             "weights:\n" + entry_from("shared", on_hub + "/a.pth") +
                 entry_from("own", server.address("a.pth")));
  ASSERT_EQ(run("get shared own"), 0) << output_;
  ASSERT_EQ(run("remove own"), 0);
  EXPECT_EQ(output_, "own: removed\n");

  const std::string blob =
      std::filesystem::canonical(folder_ / "HF_HOME/hub/models--org--net/blobs" / sha256(body));
  ASSERT_EQ(run("remove shared"), 0);
  EXPECT_THAT(output_, testing::EndsWith(" 3 MB  uvx hf cache rm hf://models/org/net/a.pth\n"));
  EXPECT_EQ(std::ranges::count(output_, '\n'), 4) << output_;
  EXPECT_EQ(read_file(blob), body);

  std::filesystem::rename(blob, blob + ".part");  // as after an interrupted download
  ASSERT_EQ(run("remove shared"), 0);
  EXPECT_THAT(output_, testing::EndsWith(" 3 MB  rm " + blob + ".part\n"));
  std::filesystem::remove(blob + ".part");
  ASSERT_EQ(run("remove shared"), 0);
  EXPECT_EQ(output_, "shared: removed\n");
}

TEST_F(ModelsProgramTest, GoesOnAfterBeingKilled) {
  constexpr std::size_t piece = 20'000;
  const std::string body = some_bytes(4 * piece);
  const HttpServer server([&](const Request& request) {
    Reply reply = broken_reply(body, request, piece);
    reply.stays_silent = true;
    return reply;
  });
  write_file(
      "XDG_CONFIG_HOME/oasis/catalogue.yaml",
      fmt::format("weights:\n  mine:\n    summary: s\n    author: a\n    licence: l\n    files:\n"
                  "      - {{name: a.pth, size: {}, sha256: {}, from: '{}'}}\n",
                  body.size(), sha256(body), server.address()));
  for (std::size_t kill = 1; kill < 4; ++kill) {
    get_until(models_folder() / ".mine/a.pth", kill * piece);
  }
  EXPECT_EQ(run("get mine"), 0) << output_;
  EXPECT_EQ(read_file(models_folder() / "mine/a.pth"), body);
  EXPECT_EQ(server.requests().back().from, 3 * piece);
  EXPECT_EQ(run("verify"), 0) << output_;
}

}  // namespace
}  // namespace oasis::catalogue
