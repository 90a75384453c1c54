# Asio is compiled once, here. All its users need the same definitions.
garam_library(garam_asio
  SOURCES *.cc
  DEPS garam_common garam_tls absl::flat_hash_map absl::statusor Boost::headers Threads::Threads)
target_compile_definitions(garam_asio PUBLIC BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
