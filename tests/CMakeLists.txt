# Of undefined behaviour the tested code is accused, not its tests: they compile in half the time.
if(GARAM_ASAN)
  add_compile_options(-fno-sanitize=undefined)
endif()
set(GARAM_IN_TESTS ON)
add_subdirectory(sim)
add_subdirectory(nemesis)
# Hostile bytes are for sanitizers to judge.
if(GARAM_ASAN OR GARAM_FUZZ)
  add_subdirectory(fuzz)
else()
  garam_sources(fuzz_sources fuzz/)
  garam_allow_unbuilt(${fuzz_sources})
endif()
if(GARAM_TSAN)
  target_sources(garamd PRIVATE tsan_start.cc)
else()
  garam_allow_unbuilt(tsan_start.cc)
endif()
# The rest runs for a second or two: optimizing it takes longer than that. Not so under TSan.
if(NOT GARAM_TSAN AND NOT GARAM_FUZZ)
  add_compile_options(-O0)
endif()
garam_precompiled(garam_test_headers HEADERS <gmock/gmock.h> <gtest/gtest.h> DEPS GTest::gmock)
add_compile_definitions(GTEST_HAS_PTHREAD=1)  # As that header has it, for libraries without GoogleTest.
add_subdirectory(unit EXCLUDE_FROM_ALL)
add_subdirectory(golden EXCLUDE_FROM_ALL)

# The checks of the tree itself; ./dev check runs them first, by hand.
add_test(NAME layering COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/checks/check_layering.py)
add_test(NAME function_length COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/checks/check_functions.py)
add_test(NAME checks_selftest COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/checks/selftest.py)
