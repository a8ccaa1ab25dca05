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
    EXPECT_EQ(without_secrets("read http://me@org:" + password + "@host:80/a@2x.png: failed"),
              "read http://me@org:PASSWORD@host:80/a@2x.png: failed");
  }
  EXPECT_EQ(without_secrets(R"(["rtsp://a:b@c","d@e","/f/ftp:/g:h@i"])"),
            R"(["rtsp://a:PASSWORD@c","d@e","/f/ftp:/g:PASSWORD@i"])");
}

TEST(Url, LosesItsQuery) {
  EXPECT_EQ(without_secrets("read https://me:a?b@host/a.mp4?id=1&sig=x.y%3D/z#t: failed? Retry."),
            "read https://me:PASSWORD@host/a.mp4?QUERY: failed? Retry.");
  EXPECT_EQ(without_secrets(R"(["http://a?b","open \"/c/http:/d?e\"","run 'http://f?g' h?"])"),
            R"(["http://a?QUERY","open \"/c/http:/d?QUERY\"","run 'http://f?QUERY' h?"])");
}

TEST(Url, StaysComparableByItsQueryButNotByItsPassword) {
  const std::string stored = comparable_without_secrets("http://me:a@host/video?id=first");
  EXPECT_EQ(stored.find("first"), std::string::npos);
  EXPECT_EQ(stored, comparable_without_secrets("http://me:b@host/video?id=first"));
  EXPECT_NE(stored, comparable_without_secrets("http://me:a@host/video?id=second"));
  EXPECT_EQ(stored, comparable_without_secrets(stored));
  EXPECT_EQ(comparable_without_secrets("http://host/a.mp4"), "http://host/a.mp4");
}

TEST(Url, WithoutASecretIsUnchanged) {
  for (const char* text :
       {"http://host:80/a@2x.png", "ftp://me@host:21/a", "http://[::1]:80/a@b", "http://host/a:b@c",
        "http://host:80\nme@org", "http://", "a:/", "is it http://host/a?", "/clips/a?.mp4"}) {
    EXPECT_EQ(without_secrets(text), text);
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
