file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_library(garam_tls
  SOURCES openssl.cc session.cc socket_buffers.cc socket_stream.cc
  COLD ${sources}
  DEPS garam_common)
target_link_libraries(garam_tls PRIVATE OpenSSL::SSL OpenSSL::Crypto PkgConfig::PCRE2 absl::time ${CMAKE_DL_LIBS})
