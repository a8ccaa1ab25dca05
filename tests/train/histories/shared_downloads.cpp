// Tests installs on file systems without working locks or links, or that refuse renames.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cerrno>
#include <fstream>
#include <regex>

#include "../../catalogue/catalogue_fixture.h"
#include "catalogue/places.h"
#include "core/files/staged_folder.h"
#include "file_faults.h"

namespace oasis::catalogue {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;
using train::FileCall;

class SharedDownloads : public CatalogueTest {
 protected:
  void SetUp() override {
    CatalogueTest::SetUp();
    ::setenv("HF_ENDPOINT", server_.address().c_str(), 1);
    options_.patience = test_patience();
    options_.converters["copy"] = [](const fs::path& file, const fs::path& to, const Entry&) {
      StagedFolder staged(to);
      fs::copy_file(file, staged.path() / "a.pth");
      staged.finish();
    };
  }

  Entry entry_of(bool on_hub, const std::string& converter = "") const {
    const std::string hub = "https://huggingface.co/a/b/resolve/" + std::string(40, 'a') + "/a.pth";
    Entry entry;
    entry.name = "thing";
    entry.convert = converter;
    entry.sources = {{File{"a.pth", std::ssize(body_), sha256(body_),
                           on_hub ? hub : server_.address(), nullptr, ""}}};
    return entry;
  }

  /// Returns the error. It lets no exception out, since it also runs within file operations.
  std::string get(const Entry& entry) const {
    try {
      return read_file(ensure(entry, options_) / "a.pth") == body_ ? "" : "wrong content";
    } catch (const std::exception& error) {
      return error.what();
    }
  }

  void expect_no_leftovers() const {
    EXPECT_FALSE(fs::exists(models_folder() / ".thing"));
    for (const fs::path& path : fs::recursive_directory_iterator(folder_)) {
      EXPECT_NE(path.extension(), ".part") << path;
    }
  }

  /// Runs a second install before each file operation of a first one, in turn. The second either
  /// finishes, or takes over the part and then loses its connection.
  void interleave(const Entry& entry, bool has_links, bool second_finishes) {
    if (HasFailure()) return;
    int moment = 0;
    for (int calls = 0; moment <= calls && !HasFailure(); ++moment) {
      SCOPED_TRACE(fmt::format("{} at operation {}", entry.sources[0][0].from, moment));
      disk_.refusal = {};
      for (const char* cache : {"XDG_CACHE_HOME", "HF_HOME"}) fs::remove_all(folder_ / cache);
      disk_.lock_error = moment % 2 == 0 ? 0 : ENOSYS;
      calls = 0;
      disk_.refusal = [&](FileCall call, std::string_view) {
        if (calls++ == moment) {
          is_down_ = !second_finishes;
          const std::string error = get(entry);
          EXPECT_TRUE(error.empty() || (is_down_ && error.find("404") != std::string::npos))
              << error;
          is_down_ = false;
        }
        return call == FileCall::link && !has_links ? EPERM : 0;
      };
      EXPECT_EQ(get(entry), "");
      disk_.refusal = {};
      expect_no_leftovers();
    }
    EXPECT_GT(moment, 10) << "the file operations are not being watched";
  }

  const std::string body_ = some_bytes(20'000);
  std::atomic<bool> is_down_ = false;
  HttpServer server_{[this](const Request& request) {
    return is_down_ ? status_reply("404 Not Found") : good_reply(body_, request);
  }};
  FetchOptions options_;
  train::ImitatedFileSystem disk_;
};

TEST_F(SharedDownloads, TwoAtOnceSucceedWithoutLocks) {
  for (const bool second_finishes : {true, false}) {
    interleave(entry_of(/*on_hub=*/true), /*has_links=*/true, second_finishes);
    interleave(entry_of(/*on_hub=*/true), /*has_links=*/false, second_finishes);
    interleave(entry_of(/*on_hub=*/false), /*has_links=*/true, second_finishes);
    interleave(entry_of(/*on_hub=*/false, "copy"), /*has_links=*/true, second_finishes);
  }
}

TEST_F(SharedDownloads, FinishedWorkIsKeptUntilTheEntryIsInstalled) {
  const Entry entry = entry_of(/*on_hub=*/false, "copy");
  for (const bool of_folders : {false, true}) {
    disk_.refusal = [=](FileCall call, std::string_view path) {
      return call == FileCall::rename && fs::is_directory(path) == of_folders ? EACCES : 0;
    };
    const std::string error = get(entry);
    std::smatch kept;
    ASSERT_TRUE(std::regex_search(error, kept, std::regex("is kept in (.*): to use"))) << error;
    EXPECT_EQ(read_file(kept.str(1) + (of_folders ? "/a.pth" : "")), body_);
  }
  disk_.refusal = {};
  EXPECT_EQ(get(entry), "");
  EXPECT_EQ(server_.requests().size(), 1U);
  expect_no_leftovers();
}

TEST_F(SharedDownloads, OnlyTheKilledAttemptOfThisMachineIsDeleted) {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  const auto killed_attempt = [&](const std::string& machine) {
    const std::string stem = models_folder() / (".thing/.attempt-" + machine);
    write_file(stem + ".oasis-lock", "1\n");
    return write_file(stem + ".part/half");
  };
  const fs::path here = killed_attempt(boot), elsewhere = killed_attempt("other");
  is_down_ = true;
  EXPECT_THAT(get(entry_of(/*on_hub=*/false)), HasSubstr("404"));
  EXPECT_FALSE(fs::exists(here));
  EXPECT_TRUE(fs::exists(elsewhere));
}

TEST_F(SharedDownloads, AFailedCleanUpDoesNotFailAnInstall) {
  disk_.refusal = [](FileCall call, auto) { return call == FileCall::remove ? EBUSY : 0; };
  EXPECT_EQ(get(entry_of(/*on_hub=*/false, "copy")), "");
}

TEST_F(SharedDownloads, WithoutLinksTheDiskCheckCountsBothCopies) {
  const Entry entry = entry_of(/*on_hub=*/true);
  disk_.refusal = [](FileCall call, auto) { return call == FileCall::link ? EPERM : 0; };
  disk_.free_bytes = 2 * body_.size() - 1;
  EXPECT_THAT(get(entry), HasSubstr("40 kB are needed"));
  EXPECT_TRUE(server_.requests().empty());
  disk_.refusal = {};
  EXPECT_EQ(get(entry), "");
  remove(entry);
  disk_.refusal = [](FileCall call, auto) { return call == FileCall::link ? EPERM : 0; };
  EXPECT_EQ(get(entry), "") << "the Hub's copy is already there";
}

}  // namespace
}  // namespace oasis::catalogue
