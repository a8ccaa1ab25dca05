#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "model/credit.h"

namespace oasis::catalogue {

/// A published file.
struct File {
  std::string name;       ///< that it gets here
  std::int64_t size = 0;  ///< bytes; 0: not known
  std::string sha256;     ///< hex; empty: not known, and recorded when the file is fetched
  /// "https://..." or "pypi:NAME==VERSION", a wheel. Empty for a member of an archive.
  std::string from;
  std::shared_ptr<const File> archive;  ///< the zip file that holds it, or none
  std::string member;                   ///< its path in there
};

/// What the program knows by name: a model, or weights that training and evaluation read.
struct Entry {
  std::string name;
  std::string summary;  ///< what it is good for
  std::string needs;    ///< memory, time, a GPU
  std::string author;
  std::string licence;
  bool upscales = false;  ///< a model for `--model`
  std::int64_t scale = 4;  ///< of such a model
  /// The entry with the same network, trained to keep noise: `--denoise` blends the two.
  std::string weak_denoise;
  /// What makes a model folder of the first file and those beside it, by its name in `Converters`;
  /// empty: the files are used as they are.
  std::string convert;
  /// Each is all that is needed, from another place. None: it need not be fetched and lies in
  /// `folder`.
  std::vector<std::vector<File>> sources;
  std::filesystem::path folder;
  std::vector<std::string> copies;  ///< SHA-256 of files that hold the same weights in another form

  /// For `model.yaml` of what is made of it.
  model::Credit credit() const;
};

/// The bytes to be fetched for these files, an archive counted once; 0 if a size is not known.
std::int64_t download_size(const std::vector<File>& files);

/// `models/catalogue.yaml`, and the user's own in `settings_folder()`, whose entries come first and
/// replace those of the same name.
class Catalogue {
 public:
  /// `oasis::Error` (usage) with file and line for what is not as it should be.
  static Catalogue load();
  static Catalogue read(const std::filesystem::path& file);

  const std::vector<Entry>& entries() const& { return entries_; }
  const std::vector<Entry>& entries() && = delete;  // they would not outlive it
  /// nullptr if there is no such entry.
  const Entry* find(const std::string& name) const;
  /// The same, ignoring case and punctuation.
  const Entry* find_loosely(const std::string& name) const;
  /// The entry of that name, in small or capital letters; `oasis::Error` (usage) that names the
  /// nearest one if there is none.
  const Entry& at(const std::string& name) const;
  /// The entry that a file belongs to, known by its SHA-256; nullptr for files of nobody here.
  const Entry* owner_of(const std::string& sha256) const;

 private:
  std::vector<Entry> entries_;
};

/// The model that the user has chosen for programs that are given none: a name or the whole path of
/// a folder; empty: the program chooses.
std::string default_model();

/// Keeps the choice in `settings_folder()`; an empty one is forgotten.
void set_default_model(const std::string& name);

}  // namespace oasis::catalogue
