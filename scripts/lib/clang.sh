# shellcheck shell=bash
# Finds the compiler for the scripts that use sanitizers.

# clang_with RUNTIME: $CXX, or else the newest installed clang++ that has this runtime library (fuzzer, tsan).
clang_with() {
  local compiler
  for compiler in ${CXX:-$(compgen -c clang++ | sort -urV)}; do
    if compgen -G "$("$compiler" -print-resource-dir 2> /dev/null)/lib/*/libclang_rt.$1*.a" > /dev/null; then
      command -v "$compiler"
      return
    fi
  done
  die "found no clang++ with the $1 runtime: apt-get install clang libclang-rt-dev, and unset CXX or set it to clang++."
}
