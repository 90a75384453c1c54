# The load generator. Everything but main() is in a library, which the unit tests link.
garam_library(garam_bench_lib
  SOURCES acl_load.cc batch_encoder.cc fetch_load.cc histogram.cc produce_load.cc report.cc
          tail_reader.cc
  DEPS garam_experiment garam_boost_json absl::strings absl::str_format)
add_executable(garam-bench main.cc)
target_link_libraries(garam-bench PRIVATE garam_bench_lib)

# How fast one core compacts a log.
add_executable(compaction-bench compaction.cc)
target_link_libraries(compaction-bench PRIVATE garam_compaction)

# The cost of a partition's producer state.
add_executable(producers-bench producers.cc)
target_link_libraries(producers-bench PRIVATE garam_broker)
