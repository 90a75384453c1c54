cmake_minimum_required(VERSION 3.25)
project(garam VERSION 0.3.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

option(GARAM_OPTIMIZE_COLD "Optimize the COLD sources too (docs/design/build.md)" ON)
option(GARAM_ASAN "Address and undefined-behaviour sanitizers" OFF)
option(GARAM_TSAN "Thread sanitizer" OFF)
option(GARAM_FUZZ "libFuzzer targets (clang only)" OFF)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(GaramCompiler)
include(GaramDependencies)
include(GaramStatic)
include(GaramTargets)

add_subdirectory(common)
add_subdirectory(proto)
add_subdirectory(storage)
add_subdirectory(raft)
add_subdirectory(coordinator)
add_subdirectory(broker)
add_subdirectory(cli)
add_subdirectory(bench)

enable_testing()
add_subdirectory(tests)

include(GaramPackage)
