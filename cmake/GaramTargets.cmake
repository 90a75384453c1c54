# The functions that define libraries, programs and tests. docs/design/build.md gives the reasons.

# garam_precompiled(name [HEADERS…] [DEPS…]): precompiles the common headers and HEADERS for all targets that are
# defined later in this directory or below. They must use the same compiler options. Do not list Garam's
# own headers: every change to them would recompile everything.
function(garam_precompiled name)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPS" ${ARGN})
  file(CONFIGURE OUTPUT ${name}.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <cstdint> <deque> <filesystem> <fstream>
    <functional> <future> <limits> <list> <map> <memory> <mutex> <optional> <random> <set> <span> <string>
    <string_view> <thread> <utility> <variant> <vector>
    <absl/container/btree_map.h> <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
    <absl/functional/any_invocable.h> <absl/status/statusor.h> <absl/strings/str_cat.h> <absl/strings/str_join.h>
    <absl/strings/str_split.h> <boost/json/value.hpp> <fmt/format.h> <fmt/ranges.h>
    <google/protobuf/extension_set.h> <google/protobuf/message.h> ${ARG_HEADERS})
  target_link_libraries(${name} PRIVATE absl::statusor Boost::headers fmt::fmt protobuf::libprotobuf ${ARG_DEPS})
  set(GARAM_PRECOMPILED ${name} PARENT_SCOPE)
endfunction()

garam_precompiled(garam_cold_headers)
target_compile_options(garam_cold_headers PRIVATE -O0)
garam_precompiled(garam_headers)

function(garam_use_precompiled name)
  target_precompile_headers(${name} REUSE_FROM ${GARAM_PRECOMPILED})
  # The compiler rejects a precompiled header if a macro that it was built with is not defined.
  target_compile_definitions(${name} PRIVATE $<TARGET_PROPERTY:${GARAM_PRECOMPILED},COMPILE_DEFINITIONS>)
endfunction()

# garam_compile_together(name FILES…): adds the files to a target, and compiles its sources as one unit. Names in
# unnamed namespaces must therefore be unique within the target. CMake's UNITY_BUILD would write absolute paths,
# with which another clone cannot use the compiler cache.
function(garam_compile_together name)
  set(includes "")
  foreach(file ${ARGN})
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    target_sources(${name} PRIVATE ${file})  # The build generates some of them first.
    if(file MATCHES "\\.cc$")
      set_source_files_properties(${file} PROPERTIES HEADER_FILE_ONLY ON)
      string(REPLACE "${CMAKE_BINARY_DIR}/generated/" "" file "${file}")
      if(IS_ABSOLUTE "${file}")
        cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
      endif()
      string(APPEND includes "#include \"${file}\"\n")
    endif()
  endforeach()
  file(CONFIGURE OUTPUT ${name}.unity.cc CONTENT "${includes}")
  target_sources(${name} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${name}.unity.cc)
  target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
  garam_use_precompiled(${name})
endfunction()

# Puts the library's optimized objects before all archives in each garam_program that uses it. The linker keeps
# the first copy of an inline function, and that must not be the copy of a cold source.
function(garam_link_first name)
  target_link_libraries(${name} INTERFACE "$<$<BOOL:$<TARGET_PROPERTY:GARAM_PROGRAM>>:$<TARGET_OBJECTS:${name}>>")
endfunction()

# garam_cold_unit(library FILES…): compiles the files as a second unit of the library.
function(garam_cold_unit library)
  set(name ${library}_cold)
  add_library(${name} OBJECT)
  target_include_directories(${name} PRIVATE $<TARGET_PROPERTY:${library},INCLUDE_DIRECTORIES>)
  target_compile_definitions(${name} PRIVATE $<TARGET_PROPERTY:${library},COMPILE_DEFINITIONS>)
  if(NOT GARAM_OPTIMIZE_COLD)
    target_compile_options(${name} PRIVATE -O0)
    set(GARAM_PRECOMPILED garam_cold_headers)
  endif()
  garam_compile_together(${name} ${ARGN})
  target_sources(${library} PRIVATE $<TARGET_OBJECTS:${name}>)
endfunction()

# garam_sources(variable ENTRIES… [EXCEPT ENTRIES…]): the files that the entries stand for. An entry is a file, a
# pattern with `*`, or a directory with a final slash, which includes its subdirectories. Patterns and
# directories omit main.cc.
function(garam_sources variable)
  cmake_parse_arguments(ARG "" "" "EXCEPT" ${ARGN})
  set(all "")
  foreach(entry ${ARG_UNPARSED_ARGUMENTS})
    if(entry MATCHES "/$")
      file(GLOB_RECURSE files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${entry}*.cc)
    elseif(entry MATCHES "\\*")
      file(GLOB files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${entry})
    else()
      list(APPEND all ${entry})
      continue()
    endif()
    list(FILTER files EXCLUDE REGEX "(^|/)main\\.cc$")
    if(NOT files)
      message(FATAL_ERROR "${entry} matches no source")
    endif()
    list(APPEND all ${files})
  endforeach()
  if(ARG_EXCEPT)
    garam_sources(omitted ${ARG_EXCEPT})
    list(REMOVE_ITEM all ${omitted})
  endif()
  list(REMOVE_DUPLICATES all)
  set(${variable} ${all} PARENT_SCOPE)
endfunction()

# Fails if another library has a source in the directory of one of the files. Generated files are exempt.
function(garam_claim_directories library)
  foreach(file ${ARGN})
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    cmake_path(GET file PARENT_PATH directory)
    cmake_path(IS_PREFIX CMAKE_BINARY_DIR ${file} is_generated)
    get_property(owner GLOBAL PROPERTY GARAM_OWNER_${directory})
    if(owner AND NOT owner STREQUAL library AND NOT is_generated)
      message(FATAL_ERROR "${library} cannot have ${file}: its directory belongs to ${owner}")
    endif()
    set_property(GLOBAL PROPERTY GARAM_OWNER_${directory} ${library})
  endforeach()
endfunction()

# garam_library(name [SOURCES…] [COLD…] [EXCEPT…] [DEPS…]): one module as a static library. The lists have the
# entries of garam_sources. COLD selects the sources that do not run for each record or batch; the preset `release`
# does not optimize them. A file that SOURCES lists by its name is optimized even if COLD matches it.
function(garam_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;COLD;EXCEPT;DEPS" ${ARGN})
  garam_sources(ARG_COLD ${ARG_COLD} EXCEPT ${ARG_EXCEPT})
  list(REMOVE_ITEM ARG_COLD ${ARG_SOURCES})
  garam_sources(ARG_SOURCES ${ARG_SOURCES} EXCEPT ${ARG_COLD} ${ARG_EXCEPT})
  if(NOT GARAM_IN_TESTS)
    garam_claim_directories(${name} ${ARG_SOURCES} ${ARG_COLD})
  endif()
  add_library(${name} STATIC)
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  set_property(TARGET ${name} PROPERTY GARAM_SOURCES ${ARG_SOURCES} ${ARG_COLD})
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
    garam_compile_together(${name} ${ARG_SOURCES} ${ARG_COLD})
    return()
  endif()
  garam_compile_together(${name} ${ARG_SOURCES})
  garam_link_first(${name})
  if(ARG_COLD)
    garam_cold_unit(${name} ${ARG_COLD})
    target_link_libraries(${name}_cold PRIVATE ${ARG_DEPS})
  endif()
endfunction()

# garam_program(name [SOURCES…] DEPS…)
function(garam_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  garam_sources(ARG_SOURCES ${ARG_SOURCES})
  add_executable(${name})
  set_property(TARGET ${name} PROPERTY GARAM_PROGRAM ON)
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  garam_compile_together(${name} ${ARG_SOURCES})
endfunction()

# garam_mutated(name DEPS…): a copy of the library `name`, called `name`_mutated, with the
# switches of common/mutation.h compiled in. Only the simulator uses it.
function(garam_mutated name)
  cmake_parse_arguments(ARG "" "" "DEPS" ${ARGN})
  get_target_property(sources ${name} GARAM_SOURCES)
  get_target_property(directory ${name} SOURCE_DIR)
  list(TRANSFORM sources PREPEND ${directory}/)
  add_library(${name}_mutated STATIC EXCLUDE_FROM_ALL)
  target_compile_definitions(${name}_mutated PUBLIC GARAM_MUTATIONS)
  target_link_libraries(${name}_mutated PUBLIC ${ARG_DEPS})
  garam_compile_together(${name}_mutated ${sources})
endfunction()

# The timeout of a test program. It is meant to catch hangs, not slow tests.
set(GARAM_TEST_TIMEOUT_S 1200)
if(GARAM_ASAN OR GARAM_TSAN)
  set(GARAM_TEST_TIMEOUT_S 2400)
endif()

# Builds the broker's unit tests and nothing else; `ctest -L unit` runs them.
add_custom_target(unit_tests)
# The tests of the commands and tools: `ctest -L tools`.
add_custom_target(tools_tests)
# The multi-threaded tests, which run under TSan: `ctest -L threads`.
add_custom_target(threads_tests)

# garam_test(name [THREADS] [TOOLS] [SLOW] SOURCES… [EXCEPT…] DEPS…): one gtest program, registered with ctest
# under its own name, and built by unit_tests instead of the default target. THREADS: the program starts threads.
# TOOLS: tools_tests builds it instead of unit_tests. SLOW: ctest starts it before the others.
function(garam_test name)
  cmake_parse_arguments(ARG "THREADS;TOOLS;SLOW" "" "SOURCES;EXCEPT;DEPS" ${ARGN})
  garam_sources(ARG_SOURCES ${ARG_SOURCES} EXCEPT ${ARG_EXCEPT})
  garam_program(${name} SOURCES ${ARG_SOURCES} DEPS ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  set_property(TARGET ${name} PROPERTY EXCLUDE_FROM_ALL ON)
  # Tests name their data relative to this directory, so that their objects are equal in every clone.
  add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set(labels unit)
  if(ARG_TOOLS)
    set(labels tools)
  endif()
  if(ARG_THREADS)
    list(APPEND labels threads)
  endif()
  # tools/checks/select_tests.py reads the names of the tests from these files.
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
