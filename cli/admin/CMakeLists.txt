# Describes a cluster, and plans changes to it.
file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_library(garam_admin SOURCES key_partition.cc COLD ${sources} DEPS garam_client)
target_link_libraries(garam_admin PRIVATE ZLIB::ZLIB)
