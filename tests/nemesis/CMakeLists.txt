# The nemesis' clients stand on what `garam experiment` stands on.
garam_program(nemesis_clients
  SOURCES clients.cc journal.cc main.cc share_checker.cc share_members.cc
  DEPS garam_experiment garam_kafka_commands)

# Preloaded into brokers: one without a sanitizer, which wants to come first itself.
if(NOT GARAM_ASAN AND NOT GARAM_TSAN AND NOT GARAM_FUZZ)
  foreach(library delayed_sync stepped_clock)
    add_library(${library} MODULE ${library}.cc)
    target_include_directories(${library} PRIVATE ${CMAKE_SOURCE_DIR})
    target_compile_options(${library} PRIVATE -O2 -fvisibility-inlines-hidden)
  endforeach()
else()
  garam_allow_unbuilt(delayed_sync.cc stepped_clock.cc)
endif()
