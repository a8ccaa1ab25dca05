#include "core/url.h"

#include <gtest/gtest.h>

#include <string>

#include "oasis/core/log.h"

namespace oasis {
namespace {

TEST(Url, IsRecognisedByItsScheme) {
  EXPECT_TRUE(is_url("https://[::1]/a.mp4?b"));
  for (const char* path : {"a?.mp4", "a:b/*.mp4", "clips/http://a", ""}) EXPECT_FALSE(is_url(path));
}

TEST(Url, LosesAnyPassword) {
  for (const std::string password : {"secret", "1234", "p@s:s", "a b", "a'b\"c", "a/b", "#b"}) {
    EXPECT_EQ(without_passwords("read http://me@org:" + password + "@host:80/a@2x.png: failed"),
              "read http://me@org:PASSWORD@host:80/a@2x.png: failed");
  }
  EXPECT_EQ(without_passwords(R"(["rtsp://a:b@c","d@e","/f/ftp:/g:h@i"])"),
            R"(["rtsp://a:PASSWORD@c","d@e","/f/ftp:/g:PASSWORD@i"])");
}

TEST(Url, WithoutAPasswordIsUnchanged) {
  for (const char* text : {"http://host:80/a@2x.png", "ftp://me@host:21/a", "http://[::1]:80/a@b",
                           "http://host/a:b@c", "http://host:80\nme@org", "http://", "a:/"}) {
    EXPECT_EQ(without_passwords(text), text);
  }
}

TEST(Url, IsLoggedWithoutItsPassword) {
  testing::internal::CaptureStderr();
  log::error("cannot read https://me:secret@host/a");
  EXPECT_EQ(testing::internal::GetCapturedStderr(),
            "error: cannot read https://me:PASSWORD@host/a\n");
}

}  // namespace
}  // namespace oasis
