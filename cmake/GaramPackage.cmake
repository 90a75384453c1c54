# The contents of the Debian package that `./dev package` builds.
include(GNUInstallDirs)

# bin/ in the build directory has garamd, garam, and a link to garam for each kafka-* command. garam
# selects the command by the name under which it is run.
set(bin ${CMAKE_BINARY_DIR}/bin)
add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/bin.made
  COMMAND ${CMAKE_COMMAND} -D BIN_DIR=${bin} -D "PROGRAMS=$<TARGET_FILE:garamd>;$<TARGET_FILE:garam>"
          -P ${CMAKE_SOURCE_DIR}/cmake/link_programs.cmake
  COMMAND ${CMAKE_COMMAND} -E touch ${CMAKE_BINARY_DIR}/bin.made
  DEPENDS garamd garam cmake/link_programs.cmake VERBATIM)
add_custom_target(packaged ALL DEPENDS ${CMAKE_BINARY_DIR}/bin.made)
install(TARGETS garamd garam DESTINATION bin)
# The names of these libraries' packages change with each release of Debian, so the package has its
# own copies. The tarball keeps further libraries in the same directory. Unlike RUNPATH, RPATH also
# applies to the libraries that those need.
install(IMPORTED_RUNTIME_ARTIFACTS fmt::fmt prometheus-cpp::core spdlog::spdlog LIBRARY DESTINATION lib/garam)
install(DIRECTORY ${GARAM_RUNTIME_DIR} DESTINATION lib)
# Without BUILD_WITH_INSTALL_RPATH, CMake reserves its space with empty entries, which name the working directory.
set_target_properties(garamd garam PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/garam" BUILD_WITH_INSTALL_RPATH ON
                                              INSTALL_RPATH_USE_LINK_PATH ON)
set_property(TARGET garamd garam APPEND PROPERTY LINK_OPTIONS LINKER:--disable-new-dtags)
# The same relative path must lead to the C++ runtime from broker/app in the build directory.
file(CREATE_LINK ../lib ${CMAKE_BINARY_DIR}/broker/lib SYMBOLIC)
install(DIRECTORY ${bin}/ DESTINATION bin FILES_MATCHING PATTERN "kafka-*")
install(FILES deploy/debian/server.properties DESTINATION /etc/garam)
install(FILES deploy/debian/garamd.service DESTINATION lib/systemd/system)
install(DIRECTORY deploy/monitoring/grafana deploy/monitoring/prometheus DESTINATION share/garam/monitoring)
install(FILES LICENSE DESTINATION share/doc/garam RENAME copyright)
# The licences of the linked libraries require their notices to be distributed.
foreach(package libabsl-dev libbz2-dev libc-ares-dev libfmt-dev libgflags-dev libgrpc-dev liblz4-dev
                libpcre2-dev libprotobuf-dev libre2-dev librocksdb-dev libsnappy-dev libspdlog-dev
                libzstd-dev prometheus-cpp-dev zlib1g-dev libcjose-dev libjansson-dev libgoogle-perftools-dev
                libstdc++6)
  install(FILES /usr/share/doc/${package}/copyright DESTINATION share/doc/garam/libraries/${package})
endforeach()

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME garam)
set(CPACK_PACKAGE_CONTACT "The maintainers of Garam <garam@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "message broker that speaks Kafka's protocol")
set(CPACK_PACKAGE_DESCRIPTION "A single-binary broker for Apache Kafka's clients and tools.
Brokers replicate every partition with Raft. Kafka-compatible command-line tools are included.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_COMPRESSION_TYPE zstd)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS ca-certificates)  # TLS trusts these if no trust store is set.
if(GARAM_SHRINKS_PROGRAMS)
  string(APPEND CPACK_DEBIAN_PACKAGE_DEPENDS ", libc6 (>= 2.36)")  # dpkg-shlibdeps does not detect this.
endif()
set(CPACK_DEBIAN_PACKAGE_CONFLICTS confluent-kafka)  # That package installs the same commands.
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
  ${CMAKE_SOURCE_DIR}/deploy/debian/conffiles ${CMAKE_SOURCE_DIR}/deploy/debian/postinst
  ${CMAKE_SOURCE_DIR}/deploy/debian/prerm)
set(CPACK_POST_BUILD_SCRIPTS ${CMAKE_SOURCE_DIR}/cmake/correct_control.cmake)
include(CPack)
