# The nemesis' clients stand on what `garam experiment` stands on.
add_executable(nemesis_clients clients.cc journal.cc main.cc share_checker.cc share_members.cc)
target_include_directories(nemesis_clients PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_options(nemesis_clients PRIVATE -O1)
target_link_libraries(nemesis_clients PRIVATE garam_experiment garam_kafka_commands)

# Preloaded into brokers: one without a sanitizer, which wants to come first itself.
if(NOT GARAM_ASAN AND NOT GARAM_TSAN AND NOT GARAM_FUZZ)
  add_library(stepped_clock MODULE stepped_clock.cc)
  target_compile_options(stepped_clock PRIVATE -O2 -fvisibility-inlines-hidden)
endif()
