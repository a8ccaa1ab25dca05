# shellcheck shell=bash
# Tells whether a program in build/bin was built from the sources as they are now. It compares contents, so it needs no
# Git, notices uncommitted changes, and is not misled by the timestamps of a copied or unpacked checkout.
#
#   build/sources/all       the hash of each source file at the start of the last build
#   build/sources/PROGRAM   a hash of the program, and of that list when the program was built

# Sets `sources` to the files that the programs are built from.
list_sources() {
  local LC_ALL=C file options; options=$(shopt -p globstar || true)
  shopt -s globstar
  sources=()
  for file in CMakeLists.txt CMakePresets.json environment.yml scripts/{requirements,debian-packages}.txt \
    {cmake,include,kernels,src,tools}/**; do
    if [[ -f $file && $file != *'~' ]]; then sources+=("$file"); fi
  done
  $options
}

hash_sources() {
  local sources; list_sources
  sha256sum "${sources[@]}"
}

# Call this before a build. Ninja compares timestamps, so it would miss a changed file with an old one, as tar, unzip
# and rsync leave. Such files are touched.
record_sources() {
  local list=build/sources/all file
  mkdir -p build/sources
  hash_sources > $list.new
  if [ -e $list ]; then
    while read -r _ file; do
      [ "$file" -nt $list ] || touch -c "$file"
    done < <(grep -vxFf $list $list.new)
  fi
  mv $list.new $list
}

# record_programs NAME...: call this after they have been built. Names that are no program are ignored.
record_programs() {
  local name
  for name in "$@"; do
    [ ! -f "build/bin/$name" ] || { sha256sum < "build/bin/$name"; sha256sum < build/sources/all; } > "build/sources/$name"
  done
}

# is_up_to_date NAME
is_up_to_date() {
  local program=build/bin/$1 record=() sources file
  [ ! -r "build/sources/$1" ] || mapfile -t record < "build/sources/$1"
  if [ "${record[0]:-}" = "$(sha256sum < "$program")" ]; then
    [ "${record[1]:-}" = "$(hash_sources | sha256sum)" ]
    return
  fi
  # scripts/setup did not build this program, so only timestamps can tell.
  list_sources
  for file in "${sources[@]}"; do
    [ ! "$file" -nt "$program" ] || return 1
  done
}
