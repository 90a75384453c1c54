# Golden bytes, and the generated access to every message that they and the fuzzers need.

set(ops_dir ${GARAM_GENERATED_DIR}/tests/golden)
set(sources)
foreach(schema ${GARAM_KAFKA_SCHEMAS})
  cmake_path(GET schema STEM stem)
  list(APPEND sources ${ops_dir}/${stem}_ops.cc)
endforeach()
list(APPEND sources ${ops_dir}/all_messages.cc)
add_custom_command(
  OUTPUT ${sources}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/generate_ops.py ${ops_dir} ${GARAM_KAFKA_SCHEMAS}
  DEPENDS generate_ops.py ${GARAM_KAFKA_GENERATOR} ${GARAM_KAFKA_SCHEMAS}
  COMMENT "Generating access to every message"
  VERBATIM)

garam_library(garam_kafka_ops
  SOURCES filler.cc ${sources}
  DEPS garam_kafka)

garam_test(golden_test SLOW
  SOURCES golden_test.cc golden_file.cc group_records_test.cc consumer_records_test.cc streams_records_test.cc
          share_records_test.cc
  DEPS garam_groups garam_kafka_ops)
target_compile_definitions(golden_test PRIVATE GARAM_GOLDEN_DIR="tests/golden/data")
