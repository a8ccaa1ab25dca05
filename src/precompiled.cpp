// The target oasis_precompiled (CMakeLists.txt) exists for its precompiled header, but needs a
// source.
