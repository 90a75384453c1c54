# The records of the internal topics as JSON.
set(GARAM_INTERNAL_JSON ${GARAM_GENERATED_DIR}/client/schemas/internal_json.h)
set(GARAM_RECORD_SCHEMAS
  group_records.txt share_group_records.txt share_state_records.txt streams_group_records.txt transaction_records.txt)
list(TRANSFORM GARAM_RECORD_SCHEMAS PREPEND ${CMAKE_SOURCE_DIR}/proto/kafka/schemas/)
add_custom_command(
  OUTPUT ${GARAM_INTERNAL_JSON}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/internal_json.py ${GARAM_INTERNAL_JSON}
          ${GARAM_RECORD_SCHEMAS}
  DEPENDS internal_json.py ${GARAM_KAFKA_GENERATOR} ${GARAM_RECORD_SCHEMAS}
  VERBATIM)

# Decodes and encodes keys and values, with schemas from a registry or from files.
garam_library(garam_schemas
  SOURCES framing.cc record_codec.cc registry.cc schema_cache.cc
  COLD ${GARAM_INTERNAL_JSON} *.cc
  DEPS garam_boost_json garam_formats garam_kafka garam_sasl garam_tls fmt::fmt)
