# Converts records between Avro, Protobuf or Kafka's primitive types and JSON text.
garam_library(garam_formats
  SOURCES *.cc
  COLD avro_types.cc protobuf_source.cc protobuf_types.cc
  DEPS garam_boost_json garam_common protobuf::libprotobuf)
if(GARAM_ASAN AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC falsely reports that JsonWriter::Copy reads beyond a short literal.
  target_compile_options(garam_formats PRIVATE -Wno-array-bounds -Wno-stringop-overread)
endif()
