file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *_test.cc)
garam_test(sasl_test THREADS
  SOURCES ${sources}
  DEPS garam_sasl garam_tls garam_boost_json Cjose::cjose)
