file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_library(garam_sasl
  COLD ${sources}
  DEPS garam_common)
target_link_libraries(garam_sasl PRIVATE garam_boost_json garam_tls Cjose::cjose OpenSSL::Crypto)
