#!/usr/bin/env bash
# usage: install_toolchain.sh DIRECTORY
# Installs the tools that ./dev needs for a build from conda-forge, on a system that has only Debian's older ones.
# It needs micromamba, and changes nothing outside DIRECTORY and micromamba's cache. Put DIRECTORY/bin on the PATH.
set -euo pipefail

mkdir -p "${1:?usage: install_toolchain.sh DIRECTORY}/bin"
directory="$(realpath "$1")"
platform="linux-$(uname -m | sed s/x86_64/64/)"

# Each tool has its own prefix. Otherwise the linker would find the tools' libraries before Debian's.
install_package() {
  micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$directory/$1" "$2"
}
install_package gcc "gxx_impl_$platform=16"
install_package cmake cmake=4.4
install_package python python=3.15

ln -sf "$directory"/gcc/bin/*-g++ "$directory/bin/g++"
ln -sf "$directory"/cmake/bin/{cmake,cpack,ctest} "$directory/python/bin/python3" "$directory/bin"
