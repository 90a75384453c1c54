# The toolchain file of the presets that use Clang. docs/design/build.md gives the reasons.
set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_EXE_LINKER_FLAGS_INIT -fuse-ld=lld-22)

# By default, Clang would use the standard library of Debian's GCC, which is older than the g++ on the PATH.
if(NOT GARAM_GCC_DIRECTORY)
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH GARAM_GCC_DIRECTORY)
  file(REAL_PATH ${GARAM_GCC_DIRECTORY} GARAM_GCC_DIRECTORY)
endif()
set(CMAKE_C_FLAGS_INIT --gcc-install-dir=${GARAM_GCC_DIRECTORY})
set(CMAKE_CXX_FLAGS_INIT ${CMAKE_C_FLAGS_INIT})
