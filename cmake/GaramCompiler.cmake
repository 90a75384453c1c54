# Compiler options: warnings as errors, ccache if it is installed, and optional sanitizers.
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  # By default, ccache does not cache sources that use precompiled or newly generated headers.
  set(CMAKE_CXX_COMPILER_LAUNCHER env
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE_PROGRAM})
endif()

# -pthread everywhere: a precompiled header is valid only for sources with the same options.
add_compile_options(-Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual)
# -Werror only for the compilers and architecture of CI: a warning elsewhere must not fail a user's build.
if("${CMAKE_SYSTEM_PROCESSOR} ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}"
   MATCHES "^x86_64 (GNU 12|Clang 16)\\.")
  add_compile_options(-Werror)
endif()
add_compile_options(-fno-omit-frame-pointer -pthread)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-fpch-preprocess)  # For ccache.
  # GCC compiles 10% faster if it skips garbage collection below this heap size (KiB).
  add_compile_options(--param=ggc-min-heapsize=786432)
  # GCC 12 reports these falsely inside inlined library code at -O2.
  add_compile_options(-Wno-maybe-uninitialized -Wno-restrict -Wno-stringop-overflow)
else()
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")  # For ccache.
endif()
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
