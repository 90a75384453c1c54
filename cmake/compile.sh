#!/usr/bin/env bash
# usage: compile.sh SOURCE_DIR BUILD_DIR CCACHE COMPILER ARGUMENTS…
# Runs the compiler through ccache without any path of this clone, so that all clones share the cache.
set -euo pipefail

source_dir="$1" build_dir="$2"
shift 2
to_source="$(realpath --relative-to=. "$source_dir")"
to_build="$(realpath --relative-to=. "$build_dir")"

command=()
for argument in "$@"; do
  path="${argument#-I}"
  option="${argument%"$path"}"
  case "$path/" in
    "$build_dir"/*) path="$to_build${path#"$build_dir"}" ;;
    "$source_dir"/*) path="$to_source${path#"$source_dir"}" ;;
  esac
  command+=("$option${path#./}")
done

# After a miss, ccache reads the compiler's dependency file instead of running the preprocessor.
export CCACHE_DEPEND=1
# By default, ccache does not cache sources that use precompiled headers. Do not add include_file_mtime:
# ccache would store an old object for a file that was saved during the compilation.
export CCACHE_SLOPPINESS=pch_defines,time_macros
# The compiler writes PWD into precompiled headers and debug information.
exec env PWD=/proc/self/cwd "${command[@]}"
