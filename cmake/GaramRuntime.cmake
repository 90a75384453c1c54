# Debian's C++ runtime is older than the compiler's. All programs therefore load a copy of the compiler's from
# lib/garam in the build directory, and the package has the same copy.
set(GARAM_RUNTIME_DIR ${CMAKE_BINARY_DIR}/lib/garam)
set(CMAKE_BUILD_RPATH ${GARAM_RUNTIME_DIR})
file(MAKE_DIRECTORY ${GARAM_RUNTIME_DIR})
foreach(name libgcc_s.so.1 libstdc++.so.6)
  block()
    find_file(original ${name} PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES}
              NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH NO_CACHE REQUIRED)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${original})
    execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${GARAM_RUNTIME_DIR}.new ${original}
                    COMMAND_ERROR_IS_FATAL ANY)
    # A compiler's own search path would lead out of the directory into which the tarball is extracted.
    file(RPATH_REMOVE FILE ${GARAM_RUNTIME_DIR}.new)
    file(RENAME ${GARAM_RUNTIME_DIR}.new ${GARAM_RUNTIME_DIR}/${name})  # A running broker keeps the old file.
  endblock()
endforeach()
