cmake_minimum_required(VERSION 4.4)
project(garam VERSION 0.3.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Garam has no modules, and the scan would preprocess each source again.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

option(GARAM_OPTIMIZE_COLD "Optimize the COLD sources too (docs/design/build.md)" ON)
option(GARAM_ASAN "Address and undefined-behaviour sanitizers" OFF)
option(GARAM_TSAN "Thread sanitizer" OFF)
option(GARAM_FUZZ "libFuzzer targets (clang only)" OFF)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(GaramCompiler)
include(GaramDependencies)
include(GaramRuntime)
include(GaramStatic)
include(GaramTargets)
include(GaramUnbuiltSources)

add_subdirectory(common)
add_subdirectory(security)
add_subdirectory(proto)
add_subdirectory(storage)
add_subdirectory(raft)
add_subdirectory(coordinator)
add_subdirectory(client)
add_subdirectory(console)
add_subdirectory(broker)
add_subdirectory(cli)
add_subdirectory(bench)

enable_testing()
add_subdirectory(tests)
garam_reject_unbuilt_sources()

include(GaramPackage)
