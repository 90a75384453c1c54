# garam_precompiled(name HEADERS… DEPS…): precompiles the headers for all libraries and tests that are
# defined later in this directory or below. They must use the same compiler options. Do not list Garam's
# own headers: every change to them would recompile everything.
function(garam_precompiled name)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPS" ${ARGN})
  file(CONFIGURE OUTPUT ${name}.cc CONTENT "")
  add_library(${name} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
  target_precompile_headers(${name} PRIVATE ${ARG_HEADERS})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  set(GARAM_PRECOMPILED ${name} PARENT_SCOPE)
endfunction()

set(GARAM_COMMON_HEADERS
  HEADERS <algorithm> <array> <atomic> <chrono> <cstdint> <deque> <functional> <limits> <map> <memory> <mutex>
          <optional> <set> <span> <string> <string_view> <utility> <variant> <vector>
          <absl/container/flat_hash_map.h> <absl/functional/any_invocable.h>
          <absl/status/statusor.h> <absl/strings/str_cat.h> <fmt/format.h>
  DEPS absl::any_invocable absl::flat_hash_map absl::statusor absl::strings fmt::fmt)
# GCC 14 refuses a header that was precompiled at another optimization level.
garam_precompiled(garam_o1_headers ${GARAM_COMMON_HEADERS})
target_compile_options(garam_o1_headers PRIVATE $<$<CONFIG:Release>:-O1>)
garam_precompiled(garam_headers ${GARAM_COMMON_HEADERS})

# Larger batches compile faster from scratch, and slower after a change to one source.
set(GARAM_BATCH_SIZE 24 CACHE STRING "How many sources of a target are compiled together")

# Compiles a target as a unity build, which takes a third as long. Names in unnamed namespaces must
# therefore be unique within the target.
function(garam_compile_together name)
  set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${GARAM_BATCH_SIZE})
  target_precompile_headers(${name} REUSE_FROM ${GARAM_PRECOMPILED})
  # The compiler rejects a precompiled header if a macro that it was built with is not defined.
  target_compile_definitions(${name} PRIVATE $<TARGET_PROPERTY:${GARAM_PRECOMPILED},COMPILE_DEFINITIONS>)
endfunction()

# garam_library(name SOURCES… DEPS…): one module as a static library.
function(garam_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  garam_compile_together(${name})
endfunction()

# garam_mutated(name DEPS…): a copy of the library `name`, called `name`_mutated, with the
# switches of common/mutation.h compiled in. Only the simulator uses it.
function(garam_mutated name)
  cmake_parse_arguments(ARG "" "" "DEPS" ${ARGN})
  get_target_property(sources ${name} SOURCES)
  get_target_property(directory ${name} SOURCE_DIR)
  list(TRANSFORM sources PREPEND ${directory}/)
  add_library(${name}_mutated STATIC EXCLUDE_FROM_ALL ${sources})
  target_include_directories(${name}_mutated PUBLIC ${CMAKE_SOURCE_DIR})
  target_compile_definitions(${name}_mutated PUBLIC GARAM_MUTATIONS)
  target_link_libraries(${name}_mutated PUBLIC ${ARG_DEPS})
  set(GARAM_PRECOMPILED garam_o1_headers)
  garam_compile_together(${name}_mutated)
  # These run for a few seconds only, so compile time matters more than speed.
  set_target_properties(${name}_mutated PROPERTIES UNITY_BUILD_BATCH_SIZE 100)
  target_compile_options(${name}_mutated PRIVATE $<$<CONFIG:Release>:-O1>)
endfunction()

# The timeout of a test program. It is meant to catch hangs, not slow tests.
set(GARAM_TEST_TIMEOUT_S 1200)

# Builds the broker's unit tests and nothing else; `ctest -L unit` runs them.
add_custom_target(unit_tests)
# The tests of the commands and tools: `ctest -L tools`.
add_custom_target(tools_tests)
# The multi-threaded tests, which run under TSan: `ctest -L threads`.
add_custom_target(threads_tests)

# garam_test(name [THREADS] [TOOLS] [SLOW] SOURCES… DEPS…): one gtest program, registered with ctest under its
# own name, and built by unit_tests instead of the default target. THREADS: the program starts threads.
# TOOLS: tools_tests builds it instead of unit_tests. SLOW: ctest starts it before the others.
function(garam_test name)
  cmake_parse_arguments(ARG "THREADS;TOOLS;SLOW" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} EXCLUDE_FROM_ALL ${ARG_SOURCES})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  garam_compile_together(${name})
  add_test(NAME ${name} COMMAND ${name})
  set(labels unit)
  if(ARG_TOOLS)
    set(labels tools)
  endif()
  if(ARG_THREADS)
    list(APPEND labels threads)
  endif()
  # cmake/checks/select_tests.py reads the names of the tests from these files.
  list(TRANSFORM ARG_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  set_tests_properties(${name} PROPERTIES
    TIMEOUT ${GARAM_TEST_TIMEOUT_S} LABELS "${labels}" REQUIRED_FILES "${ARG_SOURCES}")
  if(ARG_SLOW)
    set_tests_properties(${name} PROPERTIES COST 100)
  endif()
  foreach(label ${labels})
    add_dependencies(${label}_tests ${name})
  endforeach()
endfunction()
