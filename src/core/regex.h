#pragma once

#include <regex>

// Include this file instead of <regex>. The parser of regular expressions takes seconds to compile
// in every unit that constructs a `std::regex`, so it is compiled once, in regex.cpp.
#ifdef __GLIBCXX__
extern template class std::__detail::_Compiler<std::regex_traits<char>>;
#endif
