#include "catalogue/install.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <memory>
#include <thread>

#include "catalogue/fetch.h"
#include "catalogue/places.h"
#include "catalogue_fixture.h"
#include "deflated_zip.h"
#include "oasis/core/log.h"
#include "support/waiting.h"

namespace {
bool symlinks_fail = false;
}

/// Takes the place of the C library's in this program.
extern "C" int symlink(const char* target, const char* link) noexcept {
  if (!symlinks_fail) return ::symlinkat(target, AT_FDCWD, link);
  errno = EPERM;
  return -1;
}

namespace oasis::catalogue {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
namespace fs = std::filesystem;

class InstallTest : public CatalogueTest {
 protected:
  File published(const std::string& name, const std::string& from) const {
    return {name, static_cast<std::int64_t>(body_.size()), sha256(body_), from, nullptr, ""};
  }
  static Entry entry_of(std::vector<std::vector<File>> sources) {
    Entry entry;
    entry.name = "thing";
    entry.sources = std::move(sources);
    return entry;
  }
  FetchOptions options() const {
    FetchOptions options;
    options.patience = test_patience();
    options.converters["upper"] = [](const fs::path& source, const fs::path& folder, const Entry&) {
      fs::create_directory(folder);
      std::ofstream(folder / "model.yaml") << "made of " << test::read_file(source).size();
    };
    return options;
  }

  const std::string body_ = some_bytes(50'000);
  HttpServer server_{[this](const Request& request) { return good_reply(body_, request); }};
};

TEST_F(InstallTest, FetchesOnceAndNoticesChanges) {
  const Entry entry = entry_of({{published("a.pth", server_.address())}});
  EXPECT_EQ(installed(entry), "");
  const fs::path folder = ensure(entry, options());
  EXPECT_EQ(folder, models_folder() / "thing");
  EXPECT_EQ(read_file(folder / "a.pth"), body_);
  EXPECT_EQ(ensure(entry, options()), folder);
  EXPECT_THAT(server_.requests(), SizeIs(1));

  EXPECT_THAT(changed_files(entry), IsEmpty());
  std::ofstream(folder / "a.pth") << "changed";
  EXPECT_THAT(changed_files(entry), ElementsAre("a.pth"));
  remove(entry);
  EXPECT_EQ(installed(entry), "");
}

TEST_F(InstallTest, RecordsTheHashOfAFileThatHasNone) {
  Entry entry = entry_of({{published("a.pth", server_.address())}});
  entry.sources[0][0].sha256.clear();
  const fs::path folder = ensure(entry, options());
  EXPECT_THAT(changed_files(entry), IsEmpty());
  std::ofstream(folder / "a.pth") << "changed";
  EXPECT_THAT(changed_files(entry), ElementsAre("a.pth"));
}

TEST_F(InstallTest, OfflineTakesOnlyWhatIsAtHand) {
  const Entry entry = entry_of({{published("a.pth", server_.address())}});
  allow_downloads(false);
  EXPECT_THAT(error_of([&] { ensure(entry, options()); }), HasSubstr("oasis-models get thing"));
  write_file(downloads_folder() / "under another name", body_);
  EXPECT_EQ(read_file(ensure(entry, options()) / "a.pth"), body_);
  EXPECT_THAT(server_.requests(), IsEmpty());
}

TEST_F(InstallTest, SaysWhichFileToPutWhere) {
  const HttpServer broken([](const Request&) { return status_reply("404 Not Found"); });
  ::setenv("OASIS_DOWNLOADS_DIR", (folder_ / "my files").c_str(), 1);
  const Entry entry = entry_of({{published("a.pth", broken.address())}});
  const auto message = [&] { return error_of([&] { ensure(entry, options()); }); };
  const std::string advice = "; or put a.pth into " + (folder_ / "my files").string();
  EXPECT_THAT(message(), EndsWith(advice));
  EXPECT_TRUE(fs::is_directory(folder_ / "my files"));
  write_file("my files/a.pth", body_.substr(1));
  EXPECT_THAT(message(), HasSubstr("a.pth (the existing one is not the published file)"));
  write_file("my files/a.pth", body_);
  EXPECT_EQ(read_file(ensure(entry, options()) / "a.pth"), body_);
}

TEST_F(InstallTest, ManyProcessesDoNotWaitInTurn) {
  const Entry entry = entry_of({{published("a.pth", server_.address())}});
  FetchOptions hurried = options();
  hurried.patience.begin_seconds = 300;
  auto other = std::make_unique<PatientLock>(models_folder() / ".thing.lock", "thing");
  const int terminal = ::dup(STDERR_FILENO), file = ::creat((folder_ / "log").c_str(), 0600);
  ::dup2(file, STDERR_FILENO);
  log::set_level(log::Level::info);
  std::thread failing([&] {
    EXPECT_TRUE(test::eventually([&] { return read_file("log").ends_with("; waiting\n"); }));
    other.reset();
  });
  EXPECT_THAT(error_of([&] { ensure(entry, hurried); }),
              HasSubstr("another process has just failed"));
  failing.join();
  log::set_level(log::Level::off);
  ::dup2(terminal, STDERR_FILENO);
  for (const int descriptor : {terminal, file}) ::close(descriptor);
  EXPECT_THAT(server_.requests(), IsEmpty());
  EXPECT_EQ(error_of([&] { ensure(entry, hurried); }), "");
}

TEST_F(InstallTest, PrefersTheSourceThatIsAtHand) {
  const std::string wheel = deflated_zip("models/net.bin", body_);
  write_file(downloads_folder() / "net.whl", wheel);
  File member = published("net.bin", "");
  member.member = "models/net.bin";
  member.archive = std::make_shared<File>(File{"net.whl", static_cast<std::int64_t>(wheel.size()),
                                               sha256(wheel), "pypi:net==1", nullptr, ""});
  const Entry entry = entry_of({{published("a.pth", server_.address())}, {member}});
  EXPECT_EQ(read_file(ensure(entry, options()) / "net.bin"), body_);
  EXPECT_THAT(server_.requests(), IsEmpty());
}

TEST_F(InstallTest, PipDownloadsAWheelWhoseHashIsChecked) {
  const auto error_with_pip = [this](const std::string& script) {
    // Its arguments are: -m pip download --no-deps --only-binary=:all: --dest FOLDER PACKAGE.
    const fs::path python = write_file("python", "#!/bin/sh\n" + script);
    fs::permissions(python, fs::perms::owner_all);
    ::setenv("OASIS_LAUNCHER_PYTHON", python.c_str(), 1);
    std::string error = error_of([&] { fetch(published("net.whl", "pypi:net==1"), folder_, {}); });
    ::unsetenv("OASIS_LAUNCHER_PYTHON");
    return error;
  };
  EXPECT_THAT(error_with_pip("seq 99999; echo ERROR: no \"$8\" >&2; exit 1"),
              HasSubstr("no net==1: check the network"));
  EXPECT_THAT(error_with_pip("echo other > \"$7/net.whl\""), HasSubstr("not the published file"));
  EXPECT_FALSE(fs::exists(folder_ / "net.whl"));
  const std::string wheel = test::shell_word(write_file("published", body_));
  EXPECT_EQ(error_with_pip("cp " + wheel + " \"$7/net.whl\""), "");
  EXPECT_EQ(read_file("net.whl"), body_);
}

TEST_F(InstallTest, TriesTheNextSource) {
  const HttpServer broken([](const Request&) { return status_reply("404 Not Found"); });
  const Entry entry =
      entry_of({{published("a.pth", broken.address())}, {published("b.pth", server_.address())}});
  const fs::path folder = ensure(entry, options());
  EXPECT_EQ(read_file(folder / "b.pth"), body_);
  EXPECT_FALSE(fs::exists(folder / "a.pth.part"));
}

TEST_F(InstallTest, ConvertsAndKeepsWhatArrivedWhenThatFails) {
  Entry entry = entry_of({{published("a.pth", server_.address())}});
  entry.convert = "upper";
  FetchOptions failing = options();
  failing.converters["upper"] = [](const fs::path&, const fs::path& folder, const Entry&) {
    fs::create_directory(folder);
    std::ofstream(folder / "half") << "half";
    throw Error("no memory left");
  };
  EXPECT_EQ(error_of([&] { ensure(entry, failing); }), "no memory left");
  EXPECT_EQ(installed(entry), "");
  const fs::path folder = ensure(entry, options());
  EXPECT_EQ(read_file(folder / "model.yaml"), "made of 50000");
  EXPECT_FALSE(fs::exists(folder / "half"));
  EXPECT_FALSE(fs::exists(folder / "a.pth"));
  EXPECT_THAT(server_.requests(), SizeIs(1));
}

TEST_F(InstallTest, TwoAtOnceFetchOnce) {
  const Entry entry = entry_of({{published("a.pth", server_.address())}});
  // The lock belongs to an open file, so threads meet at it as processes do.
  std::thread other([&] { EXPECT_EQ(error_of([&] { ensure(entry, options()); }), ""); });
  EXPECT_EQ(error_of([&] { ensure(entry, options()); }), "");
  other.join();
  EXPECT_THAT(server_.requests(), SizeIs(1));
}

TEST_F(InstallTest, LooksForTheCacheOfHuggingFaceWhereItsLibraryDoes) {
  const std::string url =
      "https://huggingface.co/org/net/resolve/" + std::string(40, 'a') + "/a.pth";
  const Entry entry = entry_of({{published("a.pth", url)}});
  ::setenv("HF_ENDPOINT", server_.address().c_str(), 1);
  ::unsetenv("HF_HOME");
  const std::string blob = "/models--org--net/blobs/" + sha256(body_);
  const auto downloads = [&] {
    const std::size_t before = server_.requests().size();
    EXPECT_EQ(read_file(ensure(entry, options()) / "a.pth"), body_);
    remove(entry);
    return server_.requests().size() > before;
  };
  // Where earlier versions put it.
  const fs::path earlier = write_file("HOME/.cache/huggingface/hub" + blob, body_);
  EXPECT_FALSE(downloads());
  fs::remove(earlier);
  EXPECT_TRUE(downloads());
  EXPECT_TRUE(fs::exists(folder_ / ("XDG_CACHE_HOME/huggingface/hub" + blob)));
  for (const std::string variable : {"HUGGINGFACE_HUB_CACHE", "HF_HUB_CACHE"}) {
    ::setenv(variable.c_str(), ("~/" + variable).c_str(), 1);
    EXPECT_TRUE(downloads());
    EXPECT_EQ(read_file(folder_ / "HOME" / (variable + blob)), body_);
  }
}

TEST_F(InstallTest, SendsTheStoredTokenToTheHubOnly) {
  write_file("HF_HOME/token", "stored\n");
  ::setenv("HF_ENDPOINT", server_.address().c_str(), 1);
  const auto head_of = [&](const std::string& url) {
    const Entry entry = entry_of({{published("a.pth", url)}});
    ensure(entry, options());
    remove(entry);
    return server_.requests().back().head;
  };
  const std::string on_hub = "https://huggingface.co/org/net/resolve/main/a.pth";
  EXPECT_THAT(head_of(on_hub), HasSubstr("Bearer stored\r\n"));
  EXPECT_THAT(head_of(server_.address("a.pth")), testing::Not(HasSubstr("Bearer")));
  ::setenv("HF_TOKEN", "named", 1);
  EXPECT_THAT(head_of(on_hub), HasSubstr("Bearer named\r\n"));
}

TEST_F(InstallTest, HubOfflineForbidsTheHubOnly) {
  ::setenv("HF_ENDPOINT", server_.address().c_str(), 1);
  ::setenv("HF_HUB_OFFLINE", "True", 1);
  const Entry on_hub =
      entry_of({{published("a.pth", "https://huggingface.co/org/net/resolve/main/a.pth")}});
  EXPECT_THAT(error_of([&] { ensure(on_hub, options()); }), HasSubstr("HF_HUB_OFFLINE"));
  EXPECT_THAT(server_.requests(), IsEmpty());
  const Entry elsewhere = entry_of({{published("a.pth", server_.address("a.pth"))}});
  EXPECT_EQ(read_file(ensure(elsewhere, options()) / "a.pth"), body_);
}

TEST_F(InstallTest, SharesTheCacheOfHuggingFace) {
  const std::string commit(40, 'a');
  const std::string path = "org/net/resolve/" + commit + "/deep/a.pth";
  const Entry entry = entry_of({{published("a.pth", "https://huggingface.co/" + path)}});
  ::setenv("HF_ENDPOINT", server_.address().c_str(), 1);
  ::setenv("HF_TOKEN", "secret", 1);
  const fs::path folder = ensure(entry, options());
  EXPECT_EQ(read_file(folder / "a.pth"), body_);
  EXPECT_THAT(server_.requests().at(0).head, HasSubstr("GET /" + path));
  EXPECT_THAT(server_.requests().at(0).head, HasSubstr("Bearer secret"));

  const fs::path hub = folder_ / "HF_HOME/hub/models--org--net";
  EXPECT_EQ(fs::read_symlink(hub / "snapshots" / commit / "deep/a.pth"),
            "../../../blobs/" + sha256(body_));
  remove(entry);
  EXPECT_EQ(read_file(hub / "blobs" / sha256(body_)), body_);
  ensure(entry, options());
  EXPECT_THAT(server_.requests(), SizeIs(1));

  fs::remove_all(hub);
  EXPECT_EQ(installed(entry), "");
  ensure(entry, options());
  EXPECT_THAT(server_.requests(), SizeIs(2));
}

TEST_F(InstallTest, ADamagedFileInTheCacheOfHuggingFaceIsRefusedOrReplaced) {
  const Entry entry = entry_of({{published(
      "a.pth", "https://huggingface.co/org/net/resolve/" + std::string(40, 'a') + "/a.pth")}});
  ::setenv("HF_ENDPOINT", server_.address().c_str(), 1);
  const std::string blob = "HF_HOME/hub/models--org--net/blobs/" + sha256(body_);
  const std::string damaged = some_bytes(body_.size(), 2);
  write_file(blob, damaged);
  allow_downloads(false);
  EXPECT_THAT(error_of([&] { ensure(entry, options()); }), HasSubstr("--offline"));
  allow_downloads(true);
  EXPECT_EQ(read_file(ensure(entry, options()) / "a.pth"), body_);

  // The second time, the file is damaged after it was installed, and keeps its modification time.
  const auto modified = fs::last_write_time(folder_ / blob);
  write_file(blob, damaged);
  fs::last_write_time(folder_ / blob, modified);
  EXPECT_EQ(read_file(ensure(entry, options()) / "a.pth"), body_);
  EXPECT_THAT(server_.requests(), SizeIs(2));
}

TEST_F(InstallTest, AnEarlierAttemptsDamagedFileIsNotInstalled) {
  write_file(models_folder() / ".thing/a.pth", some_bytes(body_.size(), 2));
  const Entry entry = entry_of({{published("a.pth", server_.address())}});
  EXPECT_EQ(read_file(ensure(entry, options()) / "a.pth"), body_);
}

TEST_F(InstallTest, AnUnchangedFileIsNotReadAgain) {
  const Entry entry = entry_of({{published("a.pth", server_.address())}});
  const fs::path file = ensure(entry, options()) / "a.pth";
  const int events = ::inotify_init1(IN_NONBLOCK);
  ASSERT_GE(::inotify_add_watch(events, file.c_str(), IN_ACCESS), 0);
  const auto is_checked_unread = [&] {
    EXPECT_EQ(describe_damage(entry, file), "");
    std::array<char, 4096> read{};
    return ::read(events, read.data(), read.size()) < 0;
  };
  // A hash is trusted only once the file system's clock has ticked since the file was written.
  EXPECT_TRUE(test::eventually(is_checked_unread));
  fs::last_write_time(file, fs::last_write_time(file) - std::chrono::hours(1));
  EXPECT_FALSE(is_checked_unread());
  ::close(events);
}

TEST_F(InstallTest, AFileIsFoundUnderTheNameOfItsOtherContainer) {
  write_file(models_folder() / "lpips-vgg/SHA256SUMS");
  const fs::path of_timm = write_file(models_folder() / "lpips-vgg/vgg16-397923af.safetensors");
  EXPECT_EQ(installed_file("vgg16-397923af.pth"), of_timm);
  const fs::path of_torchvision = write_file(models_folder() / "lpips-vgg/vgg16-397923af.pth");
  EXPECT_EQ(installed_file("vgg16-397923af.pth"), of_torchvision);
}

TEST_F(InstallTest, WorksWithoutSymbolicLinksAndThenOffline) {
  const Entry entry = entry_of({{published(
      "a.pth", "https://huggingface.co/org/net/resolve/" + std::string(40, 'a') + "/a.pth")}});
  const auto install = [&] { return error_of([&] { ensure(entry, options()); }); };
  ::setenv("HF_ENDPOINT", server_.address().c_str(), 1);
  ::setenv("TRANSFORMERS_OFFLINE", "1", 1);
  EXPECT_THAT(install(), HasSubstr("TRANSFORMERS_OFFLINE"));
  symlinks_fail = true;
  for (const char* offline : {"0", "1"}) {
    ::setenv("HF_HUB_OFFLINE", offline, 1);
    EXPECT_EQ(install(), "");
    EXPECT_FALSE(fs::is_symlink(installed(entry) / "a.pth"));
    EXPECT_EQ(read_file(installed(entry) / "a.pth"), body_);
    remove(entry);
  }
  symlinks_fail = false;
}

}  // namespace
}  // namespace oasis::catalogue
