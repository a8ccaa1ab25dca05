#pragma once

#include <gmock/gmock.h>

#include <algorithm>

#include "train_program.h"

namespace oasis::train {

/// A fixture for loading runs and checkpoints as models, and for testing what `--resume` accepts.
class SavedRuns : public TrainProgram {
 protected:
  /// Returns the command's output. Its programs run as forks.
  std::string expect(int status, const std::string& command) const {
    EXPECT_EQ(shell_forked(command), status) << command << "\n" << said();
    return said();
  }

  std::string train(const std::string& options, int status = 0,
                    const std::string& config = "config.yaml") const {
    return expect(status, as_ranks("oasis-train --threads 1 --resume --set batch.global=2 --set "
                                   "train.save_every=2 --set train.steps=2 --set "
                                   "optimizer.warmup=0 --config " +
                                   config + " " + options));
  }

  /// Packs a model, and returns the copy's description, hashes and head map.
  std::string packed(const std::string& model) const {
    std::filesystem::remove_all(folder_ / "packed");
    return expect(
        0, "oasis-convert pack --quiet --precision fp32 " + model + " packed && cat packed/*.yaml");
  }

  void expect_model_of_step_2(const std::string& options,
                              const std::string& config = "config.yaml") const {
    SCOPED_TRACE(options);
    std::filesystem::remove_all(folder_ / "run");
    train("--out run " + options, 0, config);
    const std::string ended = packed("run/model");
    std::filesystem::remove_all(folder_ / "run/model");
    EXPECT_EQ(packed(kStep2), ended);
  }

  /// Upscales a small clip with `model`, and returns the output as Y4M.
  std::string upscaled(const std::string& model, const std::string& variables = "") const {
    expect(0, variables + infer("frames.y4m --overwrite --model " + model));
    return read_file("frames.y4m");
  }

  /// Returns the command that upscales the small clip, which is created if necessary.
  std::string infer(const std::string& arguments) const {
    if (!std::filesystem::exists(folder_ / "in.mkv")) {
      make_clip("in.mkv", "-f lavfi -i testsrc2=size=16x16 -frames:v 5 -c:v ffv1");
    }
    return "oasis-infer --threads 1 --device cpu --precision fp32 in.mkv " + arguments;
  }

  /// Changes the last value of a tensor in place, as a program that rewrites the file does.
  void damage(const std::string& file, const std::string& tensor) const {
    const auto entries = checkpoint::read_safetensors(folder_ / file).entries();
    const auto entry = std::ranges::find(entries, tensor, &checkpoint::SafetensorsEntry::name);
    ASSERT_NE(entry, entries.end()) << tensor;
    std::fstream bytes(folder_ / file, std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekp(-static_cast<std::streamoff>(entries.back().end - entry->end + 4), std::ios::end);
    bytes << "1234";
  }

  static inline const std::string kStep4 = "run/checkpoints/step-00000004";
  static inline const std::string kShard = "/optimizer-0-of-1.safetensors";
  static inline const std::string kStep2 = "run/checkpoints/step-00000002";
};

}  // namespace oasis::train
