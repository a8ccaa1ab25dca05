#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "support/folder_test.h"

namespace mock {

/// What a command did under the mock, summed over its processes.
struct Outcome {
  int status = -1;
  std::string output;  ///< standard output and standard error
  int processes = 0;   ///< number of processes that used a GPU
  std::map<std::string, double> totals, warm_up, peaks, kernels;
  std::vector<std::string> problems;

  /// These return the reported figure `label`, or 0 if the reports do not have it.
  double total(const std::string& label) const;
  double peak(const std::string& label) const;
  /// The part of a total that follows the first training step, or the first frame's upload.
  double after_warm_up(const std::string& label) const;

  /// Launches of all kernels whose name contains `part`.
  double launches(const std::string& part) const;

  /// The number of launches of OASIS's own kernels (kernels/).
  double custom_launches() const { return launches("5oasis7kernels"); }
};

/// Succeeds if the exit status is 0 and no report lists a problem.
testing::AssertionResult succeeded(const Outcome& outcome);

/// Runs shell commands under the mock in a temporary folder, which holds their caches and
/// `in.mp4` (9 frames of 128x128). The programs are on the PATH, and $SOURCE is the repository.
class DryRun : public oasis::test::FolderTest {
 public:
  static void SetUpTestSuite();

 protected:
  void SetUp() override;

  /// Runs `command` on `gpus` mocked GPUs of the oldest architecture that the build has kernels
  /// for. `variables` are environment assignments such as "A=1 B=2".
  Outcome run(const std::string& command, const std::string& variables = "", int gpus = 1) const;

  /// Runs `command` on the GPU model `gpu`, named as for the script tests/mock_cuda/run.
  Outcome run_on(const std::string& gpu, const std::string& command,
                 const std::string& variables = "") const;

  /// Runs `command` without the mock, and returns its exit status.
  int shell(const std::string& command) const;

  void convert(const std::string& arguments) const;

  /// Makes the folder `model`, with bf16 weights. Each size is generated once per process and then
  /// hard-linked, so a test must not write to these files.
  void link_large_model(const std::string& size, int layers = 2) const;

  /// Gives the large Wan in `model` heads of all three patterns, in no sorted order.
  void write_mixed_heads(int layers) const;

  /// Makes the folder `weights`, with the files of the script zero_weights.
  void link_zero_weights() const;

  /// Makes `noise.y4m`, in which no frame is a repeat or a scene cut.
  void make_noise(const std::string& size, int frames) const;

  /// Makes the test set `set`, whose input and reference are both `in.mp4`.
  void make_test_set() const;

  bool exists(const std::string& name) const { return std::filesystem::exists(folder_ / name); }
};

// Commands that between them use every custom kernel.
inline const std::string kUpscale =
    "oasis-infer in.mp4 out.mp4 --offline --overwrite --model oasis-tiny";
inline const std::string kRoute =
    "oasis-route --model \"$SOURCE/models/oasis-tiny\" --videos in.mp4 --out routed --frames 5 "
    "--crop 128x128";
/// A benchmark. The caller must append `--model`.
inline const std::string kBench = "oasis-bench model --width 32 --height 32 --repeat 1";
/// A training command. The caller must append `--set train.steps=N`.
inline const std::string kTrain =
    "oasis-train --config \"$SOURCE/configs/nano-stage1.yaml\" --set output=run "
    "--set start=\"$SOURCE/models/oasis-tiny\" --set data.train=in.mp4 --set data.width=64 "
    "--set data.height=64 --set data.threads=1 --set data.ahead=2 --set train.save_every=1 "
    "--set optimizer.warmup=1 --set batch.micro=1";
/// Training options that read the samples of a short video in one thread, without degrading them.
inline const std::string kPlainData =
    " --set data.threads=1 --set data.ahead=1 --set data.extra_frames=0 --set degradation=bicubic";
/// Training options for the networks of `link_zero_weights`.
inline const std::string kZeroLosses =
    " --set loss.raft=weights/raft-things.safetensors"
    " --set loss.lpips_trunk=weights/vgg16-397923af.safetensors"
    " --set loss.lpips_linear=weights/LPIPS_v0.1_vgg-a78928a0.safetensors";

}  // namespace mock
