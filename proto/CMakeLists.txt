# Protocol buffers: garam_proto has the messages of every file in GARAM_PROTOS, garam_control_proto
# the gRPC stubs of control.proto. Included as "proto/<name>.pb.h".
set(GARAM_PROTOS control metadata controller share)

set(generated ${CMAKE_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated}/proto)
get_target_property(grpc_plugin gRPC::grpc_cpp_plugin LOCATION)

set(messages)
foreach(name ${GARAM_PROTOS})
  set(out ${generated}/proto/${name}.pb)
  add_custom_command(
    OUTPUT ${out}.h ${out}.cc
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${generated}
            proto/${name}.proto
    DEPENDS ${CMAKE_SOURCE_DIR}/proto/${name}.proto
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} VERBATIM)
  list(APPEND messages ${out}.cc ${out}.h)
endforeach()
add_library(garam_proto STATIC ${messages})
target_include_directories(garam_proto SYSTEM PUBLIC ${generated})
target_link_libraries(garam_proto PUBLIC protobuf::libprotobuf)
target_compile_options(garam_proto PRIVATE -w)
garam_use_precompiled(garam_proto)
garam_link_first(garam_proto)

set(out ${generated}/proto/control.grpc.pb)
add_custom_command(
  OUTPUT ${out}.h ${out}.cc
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --grpc_out=${generated}
          --plugin=protoc-gen-grpc=${grpc_plugin} proto/control.proto
  DEPENDS ${CMAKE_SOURCE_DIR}/proto/control.proto
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} VERBATIM)
garam_library(garam_control_proto SOURCES ${out}.cc ${out}.h DEPS garam_proto gRPC::grpc++_unsecure)
target_compile_options(garam_control_proto PRIVATE -w)
add_subdirectory(kafka)
