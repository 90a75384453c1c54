# Compiler options: warnings as errors, ccache if it is installed, and optional sanitizers.

include(CheckSourceCompiles)
check_source_compiles(CXX "#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= 16);\nint main() {}" GARAM_HAS_LIBSTDCXX_16)
if(NOT GARAM_HAS_LIBSTDCXX_16)
  message(FATAL_ERROR "Garam needs GCC 16 or later, or Clang with that GCC's standard library")
endif()

# The compiler is about 10% faster with huge pages and a larger cache of freed memory.
set(CMAKE_CXX_COMPILER_LAUNCHER env
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4096:glibc.malloc.top_pad=33554432)
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER
       bash ${CMAKE_CURRENT_LIST_DIR}/compile.sh ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR} ${CCACHE_PROGRAM})
endif()

# -pthread everywhere: a precompiled header is valid only for sources with the same options.
add_compile_options(-Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual)
# -Werror only for the compilers and architecture of CI: a warning elsewhere must not fail a user's build.
if("${CMAKE_SYSTEM_PROCESSOR} ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}"
   MATCHES "^x86_64 (GNU 16|Clang 22)\\.")
  add_compile_options(-Werror)
endif()
add_compile_options(-fno-omit-frame-pointer -pthread)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-fpch-preprocess)  # For ccache.
  # GCC compiles 10% faster if it skips garbage collection below this heap size (KiB).
  add_compile_options(--param=ggc-min-heapsize=786432)
  # GCC reports these falsely inside inlined library code at -O2.
  add_compile_options(-Wno-maybe-uninitialized -Wno-restrict -Wno-stringop-overflow)
else()
  add_compile_options(-Wthread-safety)
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")  # For ccache.
  # Later versions of Clang give some of Abseil's templates other names than Debian's libraries have.
  add_compile_options(-fclang-abi-compat=17)
endif()
add_compile_options(-Wno-cpp)  # Debian 12's Abseil includes <ciso646>, which has a #warning.
if(GARAM_ASAN)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
endif()
if(GARAM_TSAN)
  add_compile_options(-fsanitize=thread)
  add_link_options(-fsanitize=thread)
  add_compile_definitions(BOOST_ASIO_DISABLE_FENCED_BLOCK)
endif()
if(GARAM_FUZZ)
  # Coverage everywhere; only the fuzz targets link libFuzzer's main.
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
endif()
