garam_library(garam_common
  SOURCES *.cc background/ records/ text/ types/
  COLD text/config_providers.cc text/java_options.cc text/log_dirs.cc text/variables.cc
  DEPS absl::flat_hash_map absl::status absl::statusor absl::strings absl::hash absl::any_invocable absl::cord
       absl::function_ref fmt::fmt PkgConfig::ISAL Threads::Threads)
target_link_libraries(garam_common PRIVATE spdlog::spdlog ZLIB::ZLIB PkgConfig::SNAPPY
                      PkgConfig::LZ4 PkgConfig::LIBZSTD PkgConfig::PCRE2)

# Fakes of the interfaces in common/, for all tests and the simulator.
garam_library(garam_testing SOURCES testing/ DEPS garam_common)

# The only user of prometheus-cpp's headers.
garam_library(garam_metrics SOURCES metrics/ DEPS garam_common)
target_link_libraries(garam_metrics PRIVATE prometheus-cpp::core)

# Boost.JSON, for the command-line tools and the HTTP server.
garam_library(garam_boost_json SOURCES json/ DEPS Boost::headers)
