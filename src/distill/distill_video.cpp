#include "distill/distill_video.h"

#include <fmt/format.h>

#include <fstream>
#include <iterator>

#include "core/files/clean_up.h"
#include "core/files/exchange_folders.h"
#include "core/files/name_beside.h"
#include "core/files/staged_folder.h"
#include "core/files/write_file.h"
#include "core/interrupt.h"
#include "distill/distillation_run.h"
#include "infer/run/models.h"
#include "jobs/resume/journal.h"
#include "media/stream_address.h"
#include "model/user_code.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::distill {
namespace fs = std::filesystem;
namespace {

/// The record in a student's folder of what it is distilled from, and with which plan.
struct Record {
  LearningPlan plan;
  std::string facts;  ///< The student's fingerprint; empty if the folder has no record.
};

fs::path record_in(const fs::path& folder) { return folder / "learned-from.txt"; }

Record read_record(const fs::path& folder) {
  Record record;
  std::ifstream stream(record_in(folder));
  stream >> record.plan.patches >> record.plan.steps >> std::ws;
  record.facts.assign(std::istreambuf_iterator<char>(stream), {});
  return record;
}

void write_record(const fs::path& folder, const Record& record) {
  write_file(record_in(folder),
             fmt::format("{} {}\n{}", record.plan.patches, record.plan.steps, record.facts));
}

/// Returns the fingerprint of everything that a student depends on, except its time budget.
infer::Fingerprint student_fingerprint(const jobs::DistillationJob& job,
                                       const std::string& identity) {
  const std::string teacher = fmt::format("teacher {}\n", identity);
  infer::Fingerprint facts = job.fingerprint;
  facts.request = short_hash(teacher);
  facts.version1.insert(0, teacher);
  if (!facts.released.empty()) facts.released.insert(0, teacher);
  return facts;
}

/// Creates a work folder that holds only its record. This is atomic, because a folder without a
/// record would be mistaken for one of the user's.
void start_work(const fs::path& work, const std::string& facts) {
  clean_up(work);
  StagedFolder staged(work);
  write_record(staged.path(), {{0, 0}, facts});
  staged.finish();
}

/// Whether the job resumes a video that was started with the teacher itself, without a student.
bool is_teachers_work(const jobs::DistillationJob& job, const std::string& teacher) {
  const fs::path journal = jobs::Journal::folder_of(job.output);
  return job.resume && jobs::Journal::is_in(journal) &&
         jobs::Journal::read(journal).settled["model"] == teacher;
}

/// Whether the folder `student` exists and matches the fingerprint. Throws if it does not match and
/// may not be overwritten; a folder without a record is never overwritten.
bool has_learned(const fs::path& student, const infer::Fingerprint& facts,
                 const infer::ModelRecord& teacher, bool overwrite) {
  if (!fs::exists(student)) return false;
  const std::string before = read_record(student).facts;
  const bool matches = facts.matches(before);
  const std::string redo = "delete " + student.string();
  if (matches && teacher.settings.accepts(infer::settings_of_mark(before), redo) &&
      infer::accepts_adapter(infer::adapter_of_mark(before), teacher.adapter, redo)) {
    return true;
  }
  if (overwrite && !before.empty()) return false;
  throw Error(
      ExitCode::usage,
      fmt::format("{} already exists, and was {}: {}", student.string(),
                  matches ? "distilled with other settings in model.yaml, or another adapter"
                          : "not distilled from this model on this video",
                  before.empty() ? "move or delete it" : "--overwrite replaces it"));
}

}  // namespace

std::string distill_video(const jobs::DistillationJob& job, const LikeOptions& like) {
  if (media::is_pipe(job.input)) {
    throw Error(ExitCode::usage, "--like: a pipe cannot be read twice; pass a file");
  }
  if (is_teachers_work(job, like.teacher)) return like.teacher;
  const auto teacher = infer::find_models(like.teacher, job.denoise);
  const infer::ModelRecord of_teacher{
      .text = like.teacher,
      .settings = catalogue::SettingsHash(teacher),
      .adapter = model::summarise_adapter(teacher, job.loading.device)};
  const infer::Fingerprint facts = student_fingerprint(job, infer::model_identity(teacher));
  const fs::path student = name_beside(job.output, ".student");
  if (has_learned(student, facts, of_teacher, job.writing.overwrite)) {
    log::info("reusing {}, already distilled on this video from {}", student.string(),
              like.teacher);
    return student.string();
  }
  const fs::path work = name_beside(student, ".part");
  if (!has_learned(work, facts, of_teacher, true)) {
    start_work(work, facts.mark(of_teacher));
  }
  try {
    DistillationRun distillation(job, like, work);
    Record record = read_record(work);
    if (record.plan.steps == 0) {
      record.plan = distillation.plan();
      if (record.plan.teacher_itself) {
        clean_up(work);
        return like.teacher;
      }
      write_record(work, record);
    } else {
      distillation.resume();
    }
    if (!fs::exists(work / "run")) distillation.make_targets(record.plan.patches);
    const fs::path best = distillation.learn(record.plan);
    write_record(best, record);
    replace_folder(best, student);
  } catch (const Error&) {
    if (read_record(work).plan.steps == 0) {
      clean_up(work);
    } else if (pending_signal() != 0) {
      log::info("progress is saved in {}: run the same command to resume", work.string());
    }
    throw;
  }
  clean_up(work);
  return student.string();
}

}  // namespace oasis::distill
