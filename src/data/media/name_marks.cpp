#include "data/media/name_marks.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <regex>
#include <utility>
#include <vector>

#include "config/words.h"

namespace oasis::data {
namespace {

using Names = std::set<std::string>;
using NameFits = std::set<std::pair<std::string, std::string>>;

struct MarkRule {
  std::regex word;  ///< matches a lower-case word; a capture group, if any, is the scale
  Role role;
  /// The word is a mark only in folder names; in a file name it is an ordinary word.
  bool folders_only;
};

const std::vector<MarkRule>& mark_rules() {
  static const std::vector<MarkRule> rules = {
      {std::regex("(?:lq|(?:matlab)?lr(?:bic|bi|bd)?)(?:x?([1-8]))?"), Role::lq, false},
      {std::regex("b[id]x([1-8])"), Role::lq, false},
      {std::regex("hq|hr|gt(?:mod[0-9]+)?"), Role::hq, false},
      {std::regex("bicubic|blur|input|low"), Role::lq, true},
      {std::regex("sharp|target|high"), Role::hq, true},
      {std::regex("sr|x([1-8])"), Role::none, false},
      {std::regex("([1-8])x"), Role::none, false},
      {std::regex("seed[0-9]+|video|resolution|unknown|mild|difficult|wild|comp"), Role::none,
       true},
      // MVSR4x has wide and tele; UDM10 and SPMCS have truth, and blur4 or input4.
      {std::regex("wide|(?:blur|input)([1-8])"), Role::lq, true},
      {std::regex("tele|truth"), Role::hq, true},
      {std::regex("ycbcr"), Role::none, true}};
  return rules;
}

const std::regex& glued_scale() {
  static const std::regex word("(.+)x([1-8])(?:m|d|w[0-9]?)?");  // DIV2K: 0801x4, 0801x4m
  return word;
}

constexpr std::size_t kLongestMark = 64;

std::vector<std::string> words_of(const std::string& text) {
  constexpr const char* separators = "_-. ";
  std::vector<std::string> words;
  for (auto begin = text.find_first_not_of(separators); begin != std::string::npos;) {
    const auto end = text.find_first_of(separators, begin);
    words.push_back(text.substr(begin, end - begin));
    begin = text.find_first_not_of(separators, end);
  }
  return words;
}

void append_word(std::string& text, const std::string& word, char separator) {
  if (!text.empty() && !word.empty()) text += separator;
  text += word;
}

/// Parses the marks of one path component, a folder or file name. `ordinary` has the words, in
/// lower case, that only seem to end in a scale.
MarkedName marks_of_part(const std::string& part, bool is_folder, const Names& ordinary) {
  MarkedName marks;
  for (const std::string& word : words_of(part)) {
    if (word.size() > kLongestMark || word.find_first_not_of("0123456789") == std::string::npos) {
      append_word(marks.key, word, '_');
      continue;
    }
    const std::string lower = config::small_letters(word);
    std::smatch found;
    const auto rule = std::ranges::find_if(mark_rules(), [&](const MarkRule& each) {
      return (is_folder || !each.folders_only) && std::regex_match(lower, found, each.word);
    });
    if (rule != mark_rules().end()) {
      append_word(marks.variant, lower, '_');
      if (found.size() > 1 && found[1].matched) marks.scale = std::stoll(found[1]);
      marks.other_format = marks.other_format || lower == "video" || lower == "ycbcr";
      marks.role = std::max(marks.role, rule->role);  // REDS: train_sharp_bicubic is LQ
      marks.plain_role = marks.plain_role || (rule->role != Role::none && !rule->folders_only);
    } else if (!ordinary.contains(lower) && std::regex_match(lower, found, glued_scale())) {
      marks.scale = std::stoll(found[2]);
      append_word(marks.key, word.substr(0, found[1].str().size()), '_');
      append_word(marks.variant, lower.substr(found[1].str().size()), '_');
    } else {
      append_word(marks.key, word, '_');
    }
  }
  return marks;
}

// Whether `end`, the end of a name, is a suffix such as "_x4", ".gt", " (2)" or a bare "x4". A
// non-ASCII character never starts a suffix.
bool is_appendix(const std::string& end) {
  static const std::regex begin(R"(^([xX]\d+$|([xX]\d+)?[^0-9A-Za-z\x80-\xff]))");
  return std::regex_search(end, begin, std::regex_constants::match_continuous);
}

// Returns the longest of `names` that equals `longer` without a suffix; empty if there is none.
std::string base_of(const std::string& longer, const Names& names) {
  for (std::size_t length = longer.size(); length-- > 1;) {
    std::string base = longer.substr(0, length);
    if (names.contains(base) && is_appendix(longer.substr(length))) return base;
  }
  return {};
}

NameFits fits_by_appendix(const Names& ours, const Names& theirs) {
  NameFits fits;
  for (const std::string& name : ours) fits.emplace(name, base_of(name, theirs));
  for (const std::string& name : theirs) fits.emplace(base_of(name, ours), name);
  std::erase_if(fits, [](const auto& fit) { return fit.first.empty() || fit.second.empty(); });
  return fits;
}

NameFits fits_by_marks(const Names& ours, const Names& theirs) {
  std::multimap<std::string, std::pair<std::string, std::int64_t>> by_key;
  for (const std::string& name : theirs) {
    const MarkedName marks = read_marks(name, false);
    by_key.emplace(marks.key, std::pair(name, marks.scale));
  }
  NameFits fits;
  for (const std::string& name : ours) {
    const MarkedName marks = read_marks(name, false);
    const auto [first, end] = by_key.equal_range(marks.key);
    for (auto fit = first; fit != end; ++fit) {
      const auto& [other, scale] = fit->second;
      // Two different scales do not match: box1 is not a version of box2.
      if (scale == marks.scale || scale == 0 || marks.scale == 0) fits.emplace(name, other);
    }
  }
  return fits;
}

NameFits fits_by_name(const Names& ours, const Names& theirs) {
  NameFits fits;
  for (const std::string& name : ours) {
    if (theirs.contains(name)) fits.emplace(name, name);
  }
  return fits;
}

MarkedName marks_of_path(const std::string& name, bool is_folder, const Names& ordinary) {
  const std::filesystem::path path = name;
  MarkedName marks;
  bool certain = false;
  for (auto part = path.begin(); part != path.end(); ++part) {
    const bool folder = is_folder || std::next(part) != path.end();
    const MarkedName own = marks_of_part(part->string(), folder, ordinary);
    const std::string parent = marks.key;
    append_word(marks.key, own.key, '/');
    append_word(marks.variant, own.variant, '/');
    if (own.scale != 0) marks.scale = own.scale;
    marks.other_format = marks.other_format || own.other_format;
    marks.format_of_role = marks.format_of_role || (own.other_format && own.role != Role::none);
    if (own.role == Role::none || (certain && !own.plain_role)) continue;  // hq/blur is HQ
    certain = own.plain_role;
    if (!folder && own.role == marks.role) continue;
    marks.role = own.role;
    marks.plain_role = own.plain_role && folder;
    marks.home = folder ? marks.key : parent;
    marks.role_folder = folder ? part->string() : "";
  }
  return marks;
}

/// Finds the words that only seem to end in a scale, such as "box1". Only LQ names have a scale at
/// the end of a word, so such a word in an HQ name is ordinary.
Names find_ordinary_words(const std::vector<ClipName>& names,
                          const std::vector<MarkedName>& marks) {
  Names ordinary;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (marks[i].role == Role::lq || marks[i].scale == 0) continue;
    for (const auto& part : std::filesystem::path(config::small_letters(names[i].name))) {
      for (const std::string& word : words_of(part)) {
        if (word.size() > kLongestMark || !std::regex_match(word, glued_scale())) continue;
        ordinary.insert(word);
      }
    }
  }
  return ordinary;
}

/// Lists alternative parses of a path, in which only the consecutive folders that state the role
/// (HQ or LQ) hold marks and the rest is taken literally. Scale folders such as X4 remain marks.
class LiteralReadings {
 public:
  explicit LiteralReadings(const Names& ordinary) : ordinary_(ordinary) {}

  /// Returns the parses of `name`, except those with the same marks as `whole`, which is the parse
  /// of the entire name.
  std::vector<MarkedName> of(const ClipName& name, const MarkedName& whole) {
    std::vector<MarkedName> readings;
    if (whole.variant.empty()) return readings;
    const std::filesystem::path path = name.name;
    const std::vector<std::string> parts(path.begin(), path.end());
    const auto join = [&parts](std::size_t begin, std::size_t end) {
      std::string text;
      for (std::size_t i = begin; i < end; ++i) append_word(text, parts[i], '/');
      return text;
    };
    const bool needs_no_run = name.role != Role::none || whole.role == Role::none;
    for (std::size_t end = 0; end < parts.size() + (name.is_folder ? 1 : 0); ++end) {
      for (std::size_t begin = 0; begin < (needs_no_run ? 1 : end); ++begin) {
        const MarkedName& run = folders(join(begin, end));
        const bool states_role =
            needs_no_run || (run.role != Role::none && (run.plain_role || !whole.plain_role));
        if (!states_role || run.variant == whole.variant || folders(join(0, begin)).scale != 0 ||
            folders(join(end, parts.size() - 1)).scale != 0) {
          continue;
        }
        MarkedName& reading = readings.emplace_back(folders(join(0, end)));
        reading.role = name.role == Role::none ? run.role : name.role;
        reading.key = join(0, begin);
        append_word(reading.key, run.key, '/');
        append_word(reading.key, join(end, parts.size()), '/');
      }
    }
    return readings;
  }

 private:
  const MarkedName& folders(const std::string& path) {
    const auto [marks, is_new] = folders_.try_emplace(path);
    if (is_new) marks->second = marks_of_path(path, true, ordinary_);
    return marks->second;
  }

  const Names& ordinary_;
  std::map<std::string, MarkedName> folders_;
};

void pair_identical_names(const std::vector<ClipName>& names, const Names& ordinary,
                          std::vector<MarkedName>& marks) {
  LiteralReadings literal(ordinary);
  std::multimap<std::string, std::pair<std::size_t, MarkedName>> hq_by_key;
  std::vector<std::pair<std::size_t, MarkedName>> lq;
  for (std::size_t i = 0; i < names.size(); ++i) {
    for (const MarkedName& reading : literal.of(names[i], marks[i])) {
      if (reading.role == Role::lq) {
        lq.emplace_back(i, reading);
      } else {
        hq_by_key.emplace(reading.key, std::pair(i, reading));
      }
    }
  }
  std::ranges::stable_sort(lq, {}, [](const auto& each) { return each.second.variant.size(); });
  std::vector<bool> settled(names.size());
  for (const auto& [i, reading] : lq) {
    const auto [first, end] = hq_by_key.equal_range(reading.key);
    if (settled[i] || first == end) continue;
    marks[i] = reading;
    settled[i] = true;
    for (auto hq = first; hq != end; ++hq) {
      const auto& [j, other] = hq->second;
      if (!settled[j]) marks[j] = other;
      settled[j] = true;
    }
  }
}

}  // namespace

MarkedName read_marks(const std::string& name, bool is_folder) {
  return marks_of_path(name, is_folder, {});
}

std::vector<MarkedName> read_all_marks(const std::vector<ClipName>& names) {
  Names ordinary;
  std::vector<MarkedName> marks(names.size());
  const auto read_each = [&] {
    for (std::size_t i = 0; i < names.size(); ++i) {
      marks[i] = marks_of_path(names[i].name, names[i].is_folder, ordinary);
      if (names[i].role != Role::none) marks[i].role = names[i].role;
    }
  };
  read_each();
  if (std::ranges::count(marks, Role::lq, &MarkedName::role) == 0) return marks;
  ordinary = find_ordinary_words(names, marks);
  if (!ordinary.empty()) read_each();
  pair_identical_names(names, ordinary, marks);
  return marks;
}

std::map<std::string, std::string> match_names(Names ours, Names theirs) {
  std::map<std::string, std::string> partners;
  for (const auto find_fits : {fits_by_name, fits_by_appendix, fits_by_marks}) {
    if (ours.empty() || theirs.empty()) break;
    const NameFits fits = find_fits(ours, theirs);
    std::map<std::string, int> our_uses, their_uses;
    for (const auto& [our, their] : fits) {
      ++our_uses[our];
      ++their_uses[their];
    }
    for (const auto& [our, their] : fits) {
      if (our_uses[our] == 1 && their_uses[their] == 1) partners[our] = their;
      ours.erase(our);
      theirs.erase(their);
    }
  }
  return partners;
}

}  // namespace oasis::data
