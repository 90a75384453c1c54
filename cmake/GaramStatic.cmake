# GARAM_STATIC links a library statically if Debian has an archive of it. The package then has few
# dependencies, and the programs start faster. Sanitizer builds need shared libraries, because the
# suppressions name them. librdkafka stays shared, because it depends on OpenSSL and SASL.
# OpenSSL stays shared, so that security updates reach it.
option(GARAM_STATIC "Link Debian's static libraries where available" OFF)
if(NOT GARAM_STATIC)
  return()
endif()

# A broker keeps most of its program in memory, and these options make it 6% smaller. The last one needs glibc 2.36.
set(CMAKE_REQUIRED_LINK_OPTIONS -Wl,--gc-sections,--icf=safe,-z,pack-relative-relocs)
check_source_compiles(CXX "#include <features.h>\nstatic_assert(__GLIBC_PREREQ(2, 36));\nint main() {}" GARAM_SHRINKS_PROGRAMS)
if(GARAM_SHRINKS_PROGRAMS)
  string(APPEND CMAKE_EXE_LINKER_FLAGS " ${CMAKE_REQUIRED_LINK_OPTIONS}")
endif()
unset(CMAKE_REQUIRED_LINK_OPTIONS)

# Debian's static RocksDB target lists its dependencies, but the shared target does not.
get_target_property(needed RocksDB::rocksdb INTERFACE_LINK_LIBRARIES)
set_property(TARGET RocksDB::rocksdb-shared PROPERTY INTERFACE_LINK_LIBRARIES ${needed})
set_property(TARGET re2::re2 PROPERTY INTERFACE_LINK_LIBRARIES PkgConfig::RE2)

get_property(targets DIRECTORY PROPERTY IMPORTED_TARGETS)
list(FILTER targets EXCLUDE REGEX "RDKAFKA|OpenSSL")
foreach(target ${targets})
  get_target_property(builds ${target} IMPORTED_CONFIGURATIONS)
  list(TRANSFORM builds PREPEND IMPORTED_LOCATION_)
  foreach(property IMPORTED_LOCATION ${builds} INTERFACE_LINK_LIBRARIES)
    get_target_property(files ${target} ${property})
    if(NOT files)
      continue()
    endif()
    set(chosen)
    foreach(file ${files})
      string(REGEX REPLACE "\\.so[.0-9]*$" ".a" archive "${file}")
      if(IS_ABSOLUTE "${file}" AND EXISTS "${archive}")
        set(file "${archive}")
      endif()
      list(APPEND chosen "${file}")
    endforeach()
    set_property(TARGET ${target} PROPERTY ${property} "${chosen}")
  endforeach()
endforeach()
