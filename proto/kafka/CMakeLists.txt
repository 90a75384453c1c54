# The Kafka codec: each schema becomes one header and one source in the build directory, included as
# "proto/kafka/<schema>.h". To add an API, add its schema file.

set(GARAM_GENERATED_DIR ${CMAKE_BINARY_DIR}/generated)
set(GARAM_KAFKA_GENERATED_DIR ${GARAM_GENERATED_DIR}/proto/kafka)
file(GLOB GARAM_KAFKA_GENERATOR CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.py)
file(GLOB GARAM_KAFKA_SCHEMAS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schemas/*.txt)
set(codes ${CMAKE_CURRENT_SOURCE_DIR}/error_codes.txt)

set(sources)
foreach(schema ${GARAM_KAFKA_SCHEMAS})
  cmake_path(GET schema STEM stem)
  list(APPEND sources ${stem}.h ${stem}.cc)
endforeach()
list(APPEND sources api_key.h api_key.cc error_code.h error_code.cc)
list(TRANSFORM sources PREPEND ${GARAM_KAFKA_GENERATED_DIR}/)
add_custom_command(
  OUTPUT ${sources}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/generate.py ${GARAM_KAFKA_GENERATED_DIR}
          ${codes} ${GARAM_KAFKA_SCHEMAS}
  DEPENDS ${GARAM_KAFKA_GENERATOR} ${codes} ${GARAM_KAFKA_SCHEMAS}
  COMMENT "Generating the Kafka codec"
  VERBATIM)

# The messages that producers and consumers cause all the time.
set(frequent_messages
  add_offsets_to_txn add_partitions_to_txn api_key end_txn error_code fetch group_records list_offsets metadata
  offset_commit produce request_header response_header restore_records share_acknowledge share_fetch
  share_state_records transaction_records txn_offset_commit)
list(TRANSFORM frequent_messages REPLACE ".+" "${GARAM_KAFKA_GENERATED_DIR}/\\0.cc")
garam_library(garam_kafka
  SOURCES frame.cc reader.cc unsupported_version.cc writer.cc ${frequent_messages}
  COLD ${sources} consumer_protocol.cc
  DEPS garam_common absl::inlined_vector absl::status absl::statusor absl::strings)
target_include_directories(garam_kafka PUBLIC ${GARAM_GENERATED_DIR})
set(GARAM_KAFKA_SCHEMAS ${GARAM_KAFKA_SCHEMAS} CACHE INTERNAL "Kafka message schemas")
set(GARAM_KAFKA_GENERATOR ${GARAM_KAFKA_GENERATOR} CACHE INTERNAL "Kafka codec generator")
set(GARAM_GENERATED_DIR ${GARAM_GENERATED_DIR} CACHE INTERNAL "Generated sources")
