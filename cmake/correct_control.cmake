# CPack runs this on the package that it has made. It corrects two fields of the control file.
# CPack counts each link to a program as another copy in Installed-Size. It also adds a dependency on
# libfmt because of libspdlog, although the package has copies of both.
foreach(package ${CPACK_PACKAGE_FILES})
  set(tree ${package}.tree)
  execute_process(COMMAND dpkg-deb --raw-extract ${package} ${tree} COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND du --summarize --apparent-size --block-size=1K --exclude=DEBIAN ${tree}
                  OUTPUT_VARIABLE used COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "^[0-9]+" used "${used}")
  file(READ ${tree}/DEBIAN/control control)
  string(REGEX REPLACE "Installed-Size: [0-9]+" "Installed-Size: ${used}" control "${control}")
  string(REGEX REPLACE ", libfmt[0-9]+ \\([^)]*\\)" "" control "${control}")
  file(WRITE ${tree}/DEBIAN/control "${control}")
  execute_process(COMMAND dpkg-deb -Zzstd --root-owner-group --build ${tree} ${package}
                  COMMAND_ERROR_IS_FATAL ANY)
  file(REMOVE_RECURSE ${tree})
endforeach()
