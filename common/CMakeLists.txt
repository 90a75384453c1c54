garam_library(garam_common
  SOURCES acl.cc arguments.cc bytes.cc check.cc compression.cc control_group.cc crc32c.cc escape.cc logging.cc memory_budget.cc
          properties.cc record_cursor.cc record_stream.cc status.cc term_rows.cc text_file.cc thread_pool.cc timer_queue.cc
          transaction_marker.cc decompressor.cc restore.cc uuid.cc times.cc
  COLD config_providers.cc java_options.cc log_dirs.cc variables.cc
  DEPS absl::flat_hash_map absl::status absl::statusor absl::strings absl::hash absl::any_invocable absl::cord absl::function_ref
       fmt::fmt PkgConfig::ISAL Threads::Threads)
target_link_libraries(garam_common PRIVATE spdlog::spdlog ZLIB::ZLIB PkgConfig::SNAPPY
                      PkgConfig::LZ4 PkgConfig::LIBZSTD PkgConfig::PCRE2)

# Fakes of the interfaces in common/, for all tests and the simulator.
garam_library(garam_testing
  SOURCES testing/fake_executor.cc
  DEPS garam_common)

# The only user of prometheus-cpp's headers.
garam_library(garam_metrics
  SOURCES metrics.cc metrics_page.cc metrics_process.cc
  DEPS garam_common)
target_link_libraries(garam_metrics PRIVATE prometheus-cpp::core)

# Boost.JSON, for the command-line tools and the HTTP server.
garam_library(garam_boost_json SOURCES boost_json.cc DEPS Boost::headers)

add_subdirectory(sasl)
add_subdirectory(tls)
