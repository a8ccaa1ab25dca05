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
  std::regex word;  ///< in lower case; its group, if it has one, is a scale
  Role role;
  bool folders_only;  ///< an ordinary word, which in a file's name means something else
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
       true}};
  return rules;
}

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

/// The marks of one folder's or file's name.
MarkedName marks_of_part(const std::string& part, bool is_folder) {
  static const std::regex glued_scale("(.+)x([1-8])(?:m|d|w[0-9]?)?");  // DIV2K: 0801x4, 0801x4m
  constexpr std::size_t longest_mark = 64;
  MarkedName marks;
  for (const std::string& word : words_of(part)) {
    if (word.size() > longest_mark || word.find_first_not_of("0123456789") == std::string::npos) {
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
      marks.video_copy = marks.video_copy || lower == "video";
      marks.role = std::max(marks.role, rule->role);  // REDS: train_sharp_bicubic is LQ
      marks.plain_role = marks.plain_role || (rule->role != Role::none && !rule->folders_only);
    } else if (std::regex_match(lower, found, glued_scale)) {
      marks.scale = std::stoll(found[2]);
      append_word(marks.key, word.substr(0, found[1].str().size()), '_');
      append_word(marks.variant, lower.substr(found[1].str().size()), '_');
    } else {
      append_word(marks.key, word, '_');
    }
  }
  return marks;
}

// Whether the end of a name is an appendix: "_x4", ".gt", " (2)", or "x4" alone. Letters of other
// alphabets than ours begin none.
bool is_appendix(const std::string& end) {
  static const std::regex begin(R"(^([xX]\d+$|([xX]\d+)?[^0-9A-Za-z\x80-\xff]))");
  return std::regex_search(end, begin, std::regex_constants::match_continuous);
}

// The longest of `names` to which `longer` adds an appendix; empty: there is none.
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
  std::multimap<std::string, std::string> by_key;
  for (const std::string& name : theirs) by_key.emplace(read_marks(name, false).key, name);
  NameFits fits;
  for (const std::string& name : ours) {
    const auto [first, end] = by_key.equal_range(read_marks(name, false).key);
    for (auto fit = first; fit != end; ++fit) fits.emplace(name, fit->second);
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

}  // namespace

MarkedName read_marks(const std::string& name, bool is_folder) {
  const std::filesystem::path path = name;
  MarkedName marks;
  bool certain = false;
  for (auto part = path.begin(); part != path.end(); ++part) {
    const bool folder = is_folder || std::next(part) != path.end();
    const MarkedName own = marks_of_part(part->string(), folder);
    const std::string parent = marks.key;
    append_word(marks.key, own.key, '/');
    append_word(marks.variant, own.variant, '/');
    if (own.scale != 0) marks.scale = own.scale;
    marks.video_copy = marks.video_copy || own.video_copy;
    if (own.role == Role::none || (certain && !own.plain_role)) continue;  // hq/blur is HQ
    certain = own.plain_role;
    if (!folder && own.role == marks.role) continue;
    marks.role = own.role;
    marks.plain_role = own.plain_role && folder;
    marks.home = folder ? marks.key : parent;
  }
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
