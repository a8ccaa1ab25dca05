# Writes the definition of jobs::source_commit(). The file keeps its timestamp unless the commit has changed.
#   cmake -DSOURCE=REPOSITORY -DOUTPUT=FILE -P cmake/SourceCommit.cmake
cmake_minimum_required(VERSION 3.25)

set(commit unknown)
if(EXISTS "${SOURCE}/.git") # otherwise Git could find the repository of an enclosing project
  execute_process(COMMAND git --git-dir=${SOURCE}/.git rev-parse --short=12 HEAD
                  RESULT_VARIABLE status OUTPUT_VARIABLE head OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(status EQUAL 0)
    set(commit ${head})
  endif()
endif()
file(CONFIGURE OUTPUT "${OUTPUT}" @ONLY CONTENT [[
#include "jobs/source_commit.h"

const char* oasis::jobs::source_commit() { return "@commit@"; }
]])
