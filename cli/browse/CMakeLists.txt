# Reads, searches and writes single records.
file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_library(garam_browse SOURCES ${sources} DEPS garam_admin garam_boost_json garam_client)
target_link_libraries(garam_browse PRIVATE PkgConfig::RE2)
