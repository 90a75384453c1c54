# The load generator. Everything but main() is in a library, which the unit tests link.
garam_library(garam_bench_lib
  SOURCES acl_load.cc batch_encoder.cc fetch_load.cc histogram.cc produce_load.cc report.cc
          stall_watch.cc tail_reader.cc topic_wait.cc
  DEPS garam_experiment garam_boost_json absl::strings absl::str_format)
add_executable(garam-bench main.cc)
target_link_libraries(garam-bench PRIVATE garam_bench_lib)

# The least that a replicated append costs.
add_executable(floor-bench floor/loopback.cc floor/main.cc floor/replica.cc)
target_link_libraries(floor-bench PRIVATE garam_bench_lib)
garam_compile_together(floor-bench)

# The headline workloads through a stock client.
pkg_check_modules(RDKAFKA_CPP REQUIRED IMPORTED_TARGET rdkafka++)
add_executable(librdkafka-bench stock/librdkafka_load.cc)
target_link_libraries(librdkafka-bench PRIVATE garam_bench_lib PkgConfig::RDKAFKA_CPP)

# How fast one core compacts a log.
add_executable(compaction-bench compaction.cc)
target_link_libraries(compaction-bench PRIVATE garam_compaction)

# The cost of a partition's producer state.
add_executable(producers-bench producers.cc)
target_link_libraries(producers-bench PRIVATE garam_broker)
