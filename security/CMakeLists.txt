garam_library(garam_acl SOURCES *.cc DEPS garam_common)

garam_library(garam_tls
  SOURCES tls/openssl.cc tls/session.cc tls/socket_buffers.cc tls/socket_stream.cc
  COLD tls/
  DEPS garam_common)
target_link_libraries(garam_tls PRIVATE OpenSSL::SSL OpenSSL::Crypto PkgConfig::PCRE2 absl::time ${CMAKE_DL_LIBS})

garam_library(garam_http_client COLD http/ DEPS garam_common garam_tls)
target_link_libraries(garam_http_client PRIVATE OpenSSL::Crypto)

garam_library(garam_sasl COLD sasl/ DEPS garam_common)
target_link_libraries(garam_sasl PRIVATE garam_boost_json garam_http_client garam_tls Cjose::cjose OpenSSL::Crypto)
