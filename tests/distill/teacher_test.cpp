#include "distill/teacher.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <torch/types.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "checkpoint/safetensors.h"
#include "core/assumed_cpu_bf16.h"
#include "model/bicubic_x4.h"
#include "model/oasis/oasis_model.h"
#include "model/realesrgan/convert.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::distill {
namespace {

namespace fs = std::filesystem;

class Teaching : public test::FolderTest {
  // A teacher runs in the default precision, which this member pins to fp32.
  const test::AssumedCpuBf16 fp32_{"0"};
};

TEST_F(Teaching, APictureIsThatOfTheModel) {
  const at::Tensor lq = torch::rand({3, 2, 12, 16}) * 2 - 1;
  const train::Teacher bicubic = open_teacher("bicubic", c10::kCPU);
  EXPECT_TRUE(bicubic.frames_alone);
  const at::Tensor expected = model::bicubic_x4(lq.unsqueeze(0))[0].clamp(-1, 1);
  EXPECT_LE((bicubic.enlarge(lq) - expected).abs().max().item<double>(), 1e-5);
}

TEST_F(Teaching, AModelThatSeesSeveralFramesGetsThemTogether) {
  model::initialise_model_folder(folder_ / "nano", model::nano_description(), 3);
  const train::Teacher nano = open_teacher((folder_ / "nano").string(), c10::kCPU);
  EXPECT_FALSE(nano.frames_alone);
  const at::Tensor lq = torch::rand({3, 5, 16, 16}) * 2 - 1;
  const auto model = model::load_clip_model(folder_ / "nano", {});
  const at::Tensor expected = model->upscale(lq.unsqueeze(0))[0].clamp(-1, 1);
  EXPECT_LE((nano.enlarge(lq) - expected).abs().max().item<double>(), 1e-4);
}

TEST_F(Teaching, ACheckpointTeachesAsTheModelOfItsStep) {
  const at::Tensor lq = torch::rand({3, 5, 16, 16}) * 2 - 1;
  const auto upscaled = [&](const std::string& name) {
    return open_teacher(test::compat_dir() + "/8480a6e9/" + name, c10::kCPU).enlarge(lq);
  };
  const at::Tensor checkpoint = upscaled("run/checkpoints/step-00000002");
  EXPECT_TRUE(checkpoint.equal(upscaled("run/model")));
  EXPECT_FALSE(checkpoint.equal(upscaled("start")));
}

// Distils end to end: packs samples with the teacher's targets, trains a student, and loads it for
// inference.
TEST_F(Teaching, AStudentLearnsFromSamplesOfItsTeacher) {
  const fs::path teacher = folder_ / "teacher";
  realesrgan::convert_realesrgan(
      fs::path(test::source_dir()) / "tests/model/realesrgan/small_compact.param", teacher);
  const std::string settings =
      " --config student.yaml --set data.width=64 --set data.height=64 --set network.channels=8"
      " --set train.steps=3 --set output=" +
      (folder_ / "run").string() + " --set teacher=" + teacher.string();
  const std::string videos = " --set data.train=" + test::source_dir() + "/samples/train";
  const std::string samples = " --set data.train=" + (folder_ / "packed").string();
  ASSERT_EQ(shell("oasis-data pack " + (folder_ / "packed").string() + " --samples 4" + settings +
                  videos),
            0)
      << said();
  const auto packed = checkpoint::load_safetensors(folder_ / "packed/samples-000000.safetensors");
  const at::Tensor lq = packed.at("lq.00000001").to(at::kFloat).unsqueeze(0) / 127.5 - 1;
  const auto network = model::load_clip_model(teacher, {c10::kCPU, c10::kFloat});
  const at::Tensor expected = (network->upscale(lq)[0].to(at::kFloat) + 1) * 127.5;
  const at::Tensor error = packed.at("hq.00000001").to(at::kFloat) - expected.clamp(0, 255);
  EXPECT_LE(error.abs().max().item<double>(), 0.6);  // allows for rounding to 8 bits

  EXPECT_NE(shell(test::forked("oasis-train") + settings + videos), 0);
  EXPECT_NE(said().find("oasis-data pack"), std::string::npos) << said();
  ASSERT_EQ(shell(test::forked("oasis-train") + settings + samples), 0) << said();
  const model::ModelFolder student(folder_ / "run/model");
  EXPECT_TRUE(student.card.provenance.ends_with("taught by " + teacher.filename().string()))
      << student.card.provenance;
  EXPECT_EQ(model::load_clip_model(student.path, {})->upscale(lq).size(3), 64);
}

}  // namespace
}  // namespace oasis::distill
