// Tests what is saved and kept when the file system refuses a deletion or a rename.
#include <gmock/gmock.h>

#include <cerrno>
#include <map>
#include <set>

#include "core/files/exchange_folders.h"
#include "core/files/staged_folder.h"
#include "core/files/write_file.h"
#include "core/progress.h"
#include "file_faults.h"
#include "oasis/core/log.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "tiny_run.h"
#include "train/kinds/run_kind.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/run_results.h"
#ifdef OASIS_WITH_MEDIA
#include "media/part_path.h"
#include "media/result_mark.h"
#endif

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class RefusedOperations : public test::FolderTest {
 protected:
  RefusedOperations() {
    log::set_level(log::Level::warn);
    Progress::silence(true);
  }

  /// Refuses these calls for all paths that contain `text`.
  void refuse(const std::set<FileCall>& calls, const std::string& text) {
    disk_.refusal = [=](FileCall call, std::string_view path) {
      return calls.contains(call) && path.find(text) != std::string_view::npos ? EBUSY : 0;
    };
  }
  /// Refuses the next `times` renames of folders.
  void refuse_folder_renames(int times = 1'000'000) {
    disk_.refusal = [=](FileCall call, std::string_view path) mutable {
      if (call == FileCall::exchange) return EINVAL;
      return call == FileCall::rename && fs::is_directory(path) && times-- > 0 ? EACCES : 0;
    };
  }

  /// Returns the warnings.
  std::string save(std::initializer_list<std::int64_t> steps, bool succeeds = true) {
    ::testing::internal::CaptureStderr();
    for (const std::int64_t step : steps) {
      TrainingState state;
      state.step = step;
      state.shards = {{{"master", at::ones({4})}, {"updates", at::tensor(step, at::kLong)}}};
      EXPECT_EQ(checkpoints_.save(state, {.keep_last = 1, .fallback_from = 99}, alone_), succeeds);
    }
    return ::testing::internal::GetCapturedStderr();
  }

  /// Returns the error.
  std::string convert(const std::string& output) const {
    return test::error_of([&] {
      StagedFolder staged(folder_ / output);
      write_file(staged.path() / "weights", "finished");
      staged.finish();
    });
  }

  std::set<std::string> names_in(const std::string& folder) const {
    std::set<std::string> names;
    for (const fs::path& path : fs::directory_iterator(folder_ / folder)) {
      names.insert(path.filename());
    }
    return names;
  }

  ImitatedFileSystem disk_;
  CheckpointFolder checkpoints_{folder_};
  Comm alone_;
};

/// A disk or quota with room for a number of checkpoints.
class SmallDisk : public RefusedOperations {
 protected:
  static constexpr std::int64_t kCheckpointBytes = 400'000;

  void limit_to(double checkpoints, int error = ENOSPC) {
    disk_.refusal = [this, checkpoints, error](FileCall call, std::string_view /*path*/) {
      auto free = static_cast<std::int64_t>(checkpoints * kCheckpointBytes);
      for (const auto& item : fs::recursive_directory_iterator(folder_)) {
        if (item.is_regular_file()) free -= static_cast<std::int64_t>(item.file_size());
      }
      // A quota does not show in the free space.
      if (error == ENOSPC) disk_.free_bytes = std::max<std::int64_t>(free, 0);
      return call == FileCall::sync && free < 0 ? error : 0;
    };
  }

  /// Saves a checkpoint of `size` times the usual size, and keeps the warnings in `said_`.
  bool saves(std::int64_t step, std::int64_t size = 1, bool is_last = false) {
    TrainingState state;
    state.step = step;
    state.shards = {{{"master", at::ones({size * kCheckpointBytes / 4})}}};
    ::testing::internal::CaptureStderr();
    const bool saved =
        checkpoints_.save(state, {.keep_last = 9, .may_delete_good = is_last}, alone_);
    said_ = ::testing::internal::GetCapturedStderr();
    return saved;
  }

  std::string said_;
};

TEST_F(SmallDisk, TheOldestCheckpointMakesRoom) {
  for (const int error : {ENOSPC, EDQUOT}) {
    fs::remove_all(folder_ / "checkpoints");
    disk_.free_bytes.reset();
    limit_to(3.5, error);
    for (std::int64_t step = 1; step <= 5; ++step) EXPECT_TRUE(saves(step)) << said_;
    EXPECT_THAT(said_, HasSubstr("deleted " + (folder_ / "checkpoints/step-00000002\n").string()));
    EXPECT_THAT(checkpoints_.steps(), ElementsAre(3, 4, 5));
  }
}

TEST_F(SmallDisk, NothingIsDeletedInVain) {
  limit_to(3.5);
  for (std::int64_t step = 1; step <= 3; ++step) saves(step);
  EXPECT_FALSE(saves(4, /*size=*/3)) << "only the newest checkpoint would free enough";
  limit_to(3.5, EIO);
  EXPECT_FALSE(saves(4)) << "the error is not a lack of space";
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(1, 2, 3));
}

TEST_F(SmallDisk, AfterDeletingInVainNothingIsDeletedUntilASaveSucceeds) {
  for (std::int64_t step = 1; step <= 6; ++step) saves(step);
  limit_to(0, EDQUOT);
  EXPECT_FALSE(saves(7));
  EXPECT_THAT(said_, HasSubstr("deleting checkpoints made no room"));
  EXPECT_FALSE(saves(8));
  checkpoints_ = CheckpointFolder(folder_);  // as after a restart
  EXPECT_FALSE(saves(9, /*size=*/1, /*is_last=*/true));
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(3, 4, 5, 6));
  limit_to(5.5, EDQUOT);
  EXPECT_TRUE(saves(10));
  EXPECT_TRUE(saves(11));
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(4, 5, 6, 10, 11));
}

TEST_F(SmallDisk, OneRoundOfDeletingInVainIsEnoughIfNoSecondIsPossible) {
  for (std::int64_t step = 1; step <= 4; ++step) saves(step);
  limit_to(0, EDQUOT);
  EXPECT_FALSE(saves(5, /*size=*/2));
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(3, 4));
  EXPECT_FALSE(saves(6));
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(3, 4));
}

TEST_F(SmallDisk, ASaveThatNeededBothRoundsDoesNotStopLaterDeleting) {
  for (std::int64_t step = 1; step <= 4; ++step) saves(step);
  limit_to(3.5, EDQUOT);
  EXPECT_TRUE(saves(5));
  EXPECT_TRUE(saves(6));
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(4, 5, 6));
}

TEST_F(SmallDisk, TheCheckpointToResumeFromStays) {
  limit_to(2.5);
  saves(1);
  saves(2);
  checkpoints_.prove(1);
  EXPECT_FALSE(saves(3)) << "a divergence would return to step 1";
  EXPECT_TRUE(saves(3, /*size=*/1, /*is_last=*/true));
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(2, 3));
  fs::remove(folder_ / "checkpoints/step-00000003/state.json");
  EXPECT_FALSE(saves(4, /*size=*/1, /*is_last=*/true));
  EXPECT_EQ(checkpoints_.load(2).step, 2);
}

TEST_F(SmallDisk, TheFinalModelDisplacesAnOlderCheckpoint) {
  TrainConfig config;
  config.output = folder_;
  config.precision = "fp32";
  config.kind = custom_run();
  config.global_batch = config.data.threads = config.data.ahead = config.save_every = 1;
  config.steps = 2;
  config.loss.latent = config.loss.warp = 0;
  const std::size_t label = 7;
  disk_.refusal = [this](FileCall call, std::string_view path) {
    const bool is_model = call == FileCall::create && path.ends_with("model.yaml.part");
    return is_model && checkpoints_.steps().size() > 1 ? EDQUOT : 0;
  };
  Trainer(config, std::make_shared<BreakingSamples>(-1), c10::kCPU, std::make_shared<Comm>(), {},
          {.model = [&](auto...) { return std::make_unique<LabelledModel>(label); }})
      .run();
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(2));
  EXPECT_EQ(read_file("model/label.safetensors"), "7");
}

/// A run that saves and validates every ten steps, and whose best model is always the latest.
class RunOnSmallDisk : public RefusedOperations {
 protected:
  /// Its output is off by 100 while `has_collapsed` is set.
  struct Model : LabelledModel {
    Model(const std::size_t& label, const bool& flag) : LabelledModel(label), has_collapsed(flag) {}
    Output forward(const at::Tensor& /*lq*/, const at::Tensor& /*condition*/) override {
      return {{}, trained_.front().second.expand({1, 3, 1, 8, 8}) + (has_collapsed ? 100 : 0)};
    }
    const bool& has_collapsed;
  };

  /// The gain over bicubic is judged only for samples with detail.
  struct DetailedSamples : data::SampleSource {
    data::TrainingSample sample(std::uint64_t uid) const override {
      return {uid, at::arange(192.0).sin().view({3, 1, 8, 8}), at::zeros({3, 1, 2, 2}), "", ""};
    }
    std::size_t epoch_size() const override { return 1; }
  };

  /// Starts or resumes the run, and returns its error.
  std::string train(std::int64_t steps) {
    TrainConfig config;
    config.output = folder_;
    config.precision = "fp32";
    config.kind = custom_run();
    config.global_batch = config.data.threads = config.data.ahead = 1;
    config.save_every = config.validate_every = 10;
    config.stop_after_skipped = 5;
    config.keep_last = 9;
    config.steps = steps;
    config.loss.latent = config.loss.warp = 0;
    const std::size_t label = 7;
    const auto validation = [](TrainableModel&, std::int64_t step) {
      return ValidationResult{static_cast<double>(step), {}};
    };
    Trainer trainer(config, std::make_shared<DetailedSamples>(), c10::kCPU,
                    std::make_shared<Comm>(), validation, {.model = [&](auto...) {
                      return std::make_unique<Model>(label, has_collapsed_);
                    }});
    return test::error_of([&] {
      trainer.resume();
      trainer.run();
    });
  }

  /// Refuses the files whose paths contain `text` while the run has more than `checkpoints`.
  void refuse_above(std::size_t checkpoints, const std::string& text) {
    disk_.refusal = [this, checkpoints, text](FileCall call, std::string_view path) {
      const bool is_refused = call == FileCall::create && path.find(text) != std::string_view::npos;
      return is_refused && checkpoints_.steps().size() > checkpoints ? EDQUOT : 0;
    };
  }

  bool has_collapsed_ = false;
};

TEST_F(RunOnSmallDisk, AHealthyRunGivesItsGoodCheckpointForItsFinalModel) {
  refuse_above(1, "model.part/model.yaml");
  EXPECT_EQ(train(20), "");
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(20));
}

TEST_F(RunOnSmallDisk, ADivergingRunKeepsItsGoodCheckpointAlsoWhenItIsResumed) {
  ASSERT_EQ(train(20), "");
  has_collapsed_ = true;
  refuse_above(1, "model.yaml");
  for (const std::int64_t steps : {40, 40, 46}) {
    EXPECT_THAT(train(steps), HasSubstr("the finished model could not be written"));
    EXPECT_THAT(checkpoints_.steps(), ElementsAre(20, steps));
  }
}

TEST_F(RunOnSmallDisk, AfterDeletingInVainOnlyTheFinalModelMakesRoom) {
  ASSERT_EQ(train(60), "");
  disk_.refusal = [this](FileCall call, std::string_view path) {
    const auto has = [path](const char* text) { return path.find(text) != std::string_view::npos; };
    const bool fits = has("model.part/") && checkpoints_.steps().size() < 4;
    return call == FileCall::create && (has("state.json") || has("model.yaml")) && !fits ? EDQUOT
                                                                                         : 0;
  };
  EXPECT_EQ(train(90), "");
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(40, 50, 60));
}

#ifdef OASIS_WITH_MEDIA
TEST_F(SmallDisk, OnlyTheRunsOwnClipsAreDeleted) {
  const std::string of_run = "2,options,request,model,input,", of_user = of_run + "settings";
  const std::map<std::string, std::string> own = {
      {"set/a.mkv", of_run}, {"unscored/a.mkv", of_run}, {"bicubic/new/a.mkv", of_run}};
  const std::map<std::string, std::string> others = {{"a.mkv", of_run},
                                                     {"copy_of_set/a.mkv", of_run},
                                                     {"set/b.mkv", of_user},
                                                     {"rival/a.mkv", of_user},
                                                     {"slides/a.mkv", of_user}};
  const fs::path all = folder_ / "evaluation";
  for (const auto* clips : {&own, &others}) {
    for (const auto& [name, mark] : *clips)
      media::mark_result(write_file(all / name, "clip"), mark);
  }
  for (const char* scores : {"set.json", "rival.json", "bicubic/unscored.json"}) {
    write_file(all / scores, "{}");
  }
  limit_to(0);
  EXPECT_FALSE(saves(1));
  for (const auto& clip : own) EXPECT_FALSE(exists(all / clip.first)) << clip.first;
  for (const auto& clip : others) EXPECT_TRUE(exists(all / clip.first)) << clip.first;
}

TEST_F(SmallDisk, UpscaledClipsGoFirstAndOtherFilesStay) {
  saves(1);
  saves(2);
  media::mark_result(write_file("evaluation/set/GT/a.mkv", std::string(kCheckpointBytes, 'a')),
                     "x");
  write_file("evaluation/set/mine.mkv", "mine");
  write_file("evaluation/set.json", "{}");
  limit_to(3.5);
  EXPECT_TRUE(saves(3));
  EXPECT_THAT(said_, HasSubstr("deleted the upscaled test clips"));
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(1, 2, 3));
  EXPECT_EQ(read_file("evaluation/set/mine.mkv") + read_file("evaluation/set.json"), "mine{}");
}
#endif

TEST_F(RefusedOperations, AReaderOnNfsStopsNeitherSavingNorPruning) {
  save({1});
  write_file("checkpoints/step-00000001/.nfs0001");
  refuse({FileCall::remove}, ".nfs0001");
  const std::string warnings = save({2, 3, 4});
  EXPECT_THAT(warnings, HasSubstr("step-00000001.old cannot be deleted"));
  EXPECT_EQ(std::ranges::count(warnings, '\n'), 1) << warnings;
  EXPECT_THAT(names_in("checkpoints"), ElementsAre(".oasis-trash", "step-00000004"));
  disk_.refusal = {};
  EXPECT_EQ(save({5}), "");
  EXPECT_THAT(names_in("checkpoints"), ElementsAre("step-00000005"));
}

TEST_F(RefusedOperations, WhatCanBeNeitherMovedNorDeletedIsSkipped) {
  save({1});
  write_file("checkpoints/step-00000003.part/state.json");
  disk_.refusal = [](FileCall call, std::string_view path) {
    const bool is_open = path.ends_with("1") || path.ends_with("3.part");
    return is_open && (call == FileCall::rename || call == FileCall::remove) ? EACCES : 0;
  };
  const std::string warnings = save({2, 3, 4});
  EXPECT_EQ(std::ranges::count(warnings, '\n'), 2) << warnings;
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(1, 4));
  EXPECT_EQ(disk_.slept_seconds, 0);
  disk_.refusal = {};
  save({5});
  EXPECT_THAT(names_in("checkpoints"), ElementsAre("step-00000005"));
}

TEST_F(RefusedOperations, ADamagedCheckpointThatStaysDisplacesNoGoodOne) {
  save({1});
  write_file("checkpoints/step-00000009/state.json", "{");
  refuse({FileCall::rename}, "step-00000009");
  EXPECT_EQ(checkpoints_.load_newest().value_or(TrainingState()).step, 1);
  save({2});
  EXPECT_THAT(checkpoints_.steps(), ElementsAre(2, 9));
}

TEST_F(RefusedOperations, AFinishedCheckpointStaysUntilItIsSurplus) {
  refuse_folder_renames();
  EXPECT_THAT(save({1, 2, 3}, /*succeeds=*/false),
              HasSubstr("kept in " + (folder_ / "checkpoints/step-00000003.part").string()));
  EXPECT_THAT(names_in("checkpoints"), ElementsAre("step-00000002.part", "step-00000003.part"));
  disk_.refusal = {};
  ::testing::internal::CaptureStderr();
  EXPECT_FALSE(checkpoints_.load_newest());
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("rename it to step-00000003"));
  save({1, 2, 3});
  EXPECT_THAT(names_in("checkpoints"), ElementsAre("step-00000003", "step-00000003.part"));
  EXPECT_EQ(read_checkpoint(folder_ / "checkpoints/step-00000003.part").step, 3);
  save({4});
  EXPECT_THAT(names_in("checkpoints"), ElementsAre("step-00000004"));
}

TEST_F(RefusedOperations, ThePartOfAKilledSaveIsNotKept) {
  save({8});
  const fs::path all = folder_ / "checkpoints";
  fs::rename(all / "step-00000008", all / "step-00000008.part");
  write_file(all / "step-00000008.oasis-lock", "1\n");
  // A second Ctrl-C removes the lock file, but leaves the incomplete part.
  fs::create_directory(all / "step-00000009.part");
  fs::copy(all / "step-00000008.part/state.json", all / "step-00000009.part");
  save({1});
  EXPECT_THAT(names_in("checkpoints"), ElementsAre("step-00000001"));
}

TEST_F(RefusedOperations, AConversionIsRetriedAndThenKept) {
  refuse_folder_renames(10);
  EXPECT_EQ(convert("first"), "");
  refuse_folder_renames();
  disk_.slept_seconds = 0;
  EXPECT_THAT(convert("second"), HasSubstr("kept in " + (folder_ / "second.part").string()));
  EXPECT_NEAR(disk_.slept_seconds, 5, 0.01);
  disk_.refusal = {};
  EXPECT_EQ(convert("second"), "");
  EXPECT_THAT(names_in(""), ElementsAre("first", "second", "second.part"));
  EXPECT_EQ(read_file("second.part/weights"), "finished");
}

TEST_F(RefusedOperations, AFileIsKeptUntilItIsWrittenAgain) {
  const fs::path file = folder_ / "a.safetensors";
  refuse({FileCall::rename}, "a.safetensors");
  EXPECT_THAT(test::error_of([&] { oasis::write_file(file, "first"); }), HasSubstr("kept in"));
  EXPECT_EQ(read_file("a.safetensors.part"), "first");
  disk_.refusal = {};
  oasis::write_file(file, "second");
  EXPECT_THAT(names_in(""), ElementsAre("a.safetensors"));
}

TEST_F(RefusedOperations, AFileReachesTheDiskBeforeItGetsItsName) {
  const fs::path file = write_file("a", "old");
  std::string synced;
  disk_.refusal = [&](FileCall call, std::string_view path) {
    if (call != FileCall::sync) return 0;
    synced = read_file(path);
    return EIO;
  };
  EXPECT_THAT(test::error_of([&] { oasis::write_file(file, "new"); }),
              HasSubstr("cannot be written"));
  EXPECT_EQ(synced, "new");
  EXPECT_EQ(read_file(file), "old");
}

TEST_F(RefusedOperations, AnExchangeThatFailsAtAnyRenameLosesNothing) {
  for (const std::string refused : {"best", "best.part", "best.part.old"}) {
    const fs::path run = folder_ / refused;
    write_file(run / "best/weights", "old");
    write_file(run / "best.part/weights", "new");
    disk_.refusal = [&](FileCall call, std::string_view path) {
      if (call == FileCall::exchange) return EINVAL;
      return call == FileCall::rename && path == (run / refused).string() ? EACCES : 0;
    };
    const bool fails =
        !test::error_of([&] { replace_folder(run / "best.part", run / "best"); }).empty();
    EXPECT_EQ(fails, refused != "best.part.old");
    EXPECT_EQ(read_file(run / "best/weights"), fails ? "old" : "new");
    EXPECT_EQ(read_file(run / "best.part/weights"), fails ? "new" : "");
    EXPECT_EQ(names_in(refused).size(), fails ? 2U : 1U);
  }
}

TEST_F(RefusedOperations, TheFinalModelIsKept) {
  TrainConfig config;
  config.output = folder_;
  config.kind = custom_run();
  config.precision = "fp32";
  config.steps = config.global_batch = config.data.threads = config.data.ahead = 1;
  config.loss.latent = config.loss.warp = 0;
  const std::size_t label = 7;
  const auto train = [&] {
    Trainer trainer(config, std::make_shared<BreakingSamples>(-1), c10::kCPU,
                    std::make_shared<Comm>(), {},
                    {.model = [&](auto...) { return std::make_unique<LabelledModel>(label); }});
    return test::error_of([&] {
      trainer.resume();
      trainer.run();
    });
  };
  disk_.mount_point = folder_ / "model";
  EXPECT_THAT(train(), HasSubstr("mount point"));
  EXPECT_TRUE(checkpoints_.steps().empty());
  disk_.mount_point.clear();
  disk_.refusal = [](FileCall call, std::string_view path) {
    return call == FileCall::rename && path.ends_with("model.part") ? EACCES : 0;
  };
  EXPECT_NE(train(), "");
  disk_.refusal = {};
  EXPECT_EQ(train(), "");
  EXPECT_EQ(read_file("model.part/label.safetensors"), "7");
  EXPECT_EQ(read_file("model/label.safetensors"), "7");
}

TEST_F(RefusedOperations, ALinkToAnEmptyFolderWorksAndOtherOutputsAreRefusedFirst) {
  fs::create_directories(folder_ / "disk/empty");
  fs::create_symlink("disk/empty", folder_ / "link");
  fs::create_symlink("disk/none", folder_ / "broken");
  const auto refusal_of = [](const fs::path& output) {
    return test::error_of([&] { const StagedFolder staged(output); });
  };
  EXPECT_THAT(refusal_of(folder_ / "broken"), HasSubstr("does not exist"));
  EXPECT_THAT(refusal_of("./"), HasSubstr("current folder"));
  disk_.mount_point = fs::canonical(folder_ / "link");
  EXPECT_THAT(refusal_of(folder_ / "link"), HasSubstr("mount point"));
  disk_.mount_point.clear();
  EXPECT_EQ(convert("link/"), "");
  EXPECT_EQ(read_file("disk/empty/weights"), "finished");
  EXPECT_THAT(refusal_of(folder_ / "link"), HasSubstr("already exists"));
}

#ifdef OASIS_WITH_MEDIA
TEST_F(RefusedOperations, UpscaledFramesAreRetriedAndImpossibleOutputsRefused) {
  using media::OutputKind;
  media::WriterOptions options;
  options.overwrite = true;
  media::PartPath frames(folder_ / "frames", options, OutputKind::image_folder);
  write_file(frames.part() / "1.png");
  refuse_folder_renames(3);
  EXPECT_EQ(test::error_of([&] { frames.commit(); }), "");

  const auto refusal_of = [&](const char* name, OutputKind kind) {
    return test::error_of([&] { media::check_output(folder_ / name, options, kind); });
  };
  fs::create_symlink("none", folder_ / "broken");
  EXPECT_THAT(refusal_of("broken", OutputKind::image_folder), HasSubstr("does not exist"));
  disk_.mount_point = write_file("out.mkv");
  EXPECT_THAT(refusal_of("out.mkv", OutputKind::file), HasSubstr("mount point"));
}
#endif

}  // namespace
}  // namespace oasis::train
