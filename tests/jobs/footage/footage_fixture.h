#pragma once

#include <gmock/gmock.h>

#include <algorithm>
#include <cstddef>
#include <string>

#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::jobs {

/// Runs oasis-infer on generated clips, and looks at the results with FFmpeg's programs.
class FootageTest : public test::FolderTest {
 protected:
  static inline const std::string kInfer = "oasis-infer --offline --threads 1 --model bicubic ";
  static inline const std::string kFfmpeg = "ffmpeg -nostdin -v error -y ";

  int infer(const std::string& arguments) const { return shell(test::forked(kInfer + arguments)); }

  /// Returns the output of a command, which must succeed.
  std::string output_of(const std::string& command) const {
    const test::Finished finished = test::run_shell(command, folder_);
    EXPECT_EQ(finished.status, 0) << command << "\n" << finished.output;
    return finished.output;
  }

  /// Returns one ffprobe entry of the first video (`kind` "v") or audio ("a") stream.
  std::string stream_entry(const std::string& file, const std::string& entry,
                           const std::string& kind = "v") const {
    const std::string text = output_of(
        test::forked("ffprobe -v quiet -count_packets -of default=nw=1:nk=1 -select_streams ") +
        kind + ":0 -show_entries stream=" + entry + " " + file);
    return text.substr(0, text.find('\n'));
  }

  int frame_count(const std::string& file) const {
    return std::stoi(stream_entry(file, "nb_read_packets"));
  }

  /// Returns one line with a hash for each frame. `options` are output options of ffmpeg.
  std::string frame_hashes(const std::string& file, const std::string& options = "") const {
    return output_of(test::forked(kFfmpeg) + "-i " + file + " -an -fps_mode passthrough " +
                     options + " -f framemd5 - | grep -v '^#' | cut -d, -f5-");
  }

  /// Writes 12 s of 10 fps video with audio, which has no new frame between 1 s and 8 s.
  void make_screen_recording(const std::string& name) const {
    make_clip(
        name,
        "-f lavfi -i testsrc2=s=64x48:r=10:d=12 -f lavfi -i sine=r=8000:d=12 "
        "-vf \"select='lt(t,1)+gte(t,8)'\" -fps_mode vfr -c:v libx264 -c:a aac -aac_coder fast");
  }

  /// How often the last command has printed `text`.
  int times_said(const std::string& text) const {
    int count = 0;
    for (std::size_t at = 0; (at = said().find(text, at)) != std::string::npos; ++at) ++count;
    return count;
  }
};

}  // namespace oasis::jobs
