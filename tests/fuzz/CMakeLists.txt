# Fuzz targets. With GARAM_FUZZ they are libFuzzer programs; otherwise a small main replays their
# corpus, and ctest runs that.

add_custom_target(fuzzers)

# What the targets check with, and the operator new that AllocationLimit counts.
garam_library(garam_fuzz_support SOURCES allocation_limit.cc DEPS)
garam_library(garam_fuzz_replay SOURCES replay_main.cc)

# garam_fuzzer(name SOURCES… DEPS…): `name` is a target and, replaying, a test. Its corpus is what
# garam_corpus made for it, and what found a bug once: the folder found/name.
function(garam_fuzzer name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  set(corpus ${CMAKE_CURRENT_BINARY_DIR}/corpus/${name})
  set(folders ${corpus})
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/found/${name})
    list(APPEND folders ${CMAKE_CURRENT_SOURCE_DIR}/found/${name})
  endif()
  garam_program(${name} SOURCES ${ARG_SOURCES} ${corpus}.stamp DEPS ${ARG_DEPS} garam_fuzz_support)
  if(GARAM_FUZZ)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    add_test(NAME ${name} COMMAND ${name} -runs=0 ${folders})
  else()
    target_link_libraries(${name} PRIVATE garam_fuzz_replay)
    add_test(NAME ${name} COMMAND ${name} ${folders})
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${GARAM_TEST_TIMEOUT_S} LABELS unit)
  add_dependencies(unit_tests ${name})
  add_dependencies(fuzzers ${name})
endfunction()

# garam_corpus(FOR fuzzers… COMMAND words… DEPENDS files…): the command, with a folder for each of
# the fuzzers behind it, fills them.
function(garam_corpus)
  cmake_parse_arguments(ARG "" "" "FOR;COMMAND;DEPENDS" ${ARGN})
  list(TRANSFORM ARG_FOR PREPEND ${CMAKE_CURRENT_BINARY_DIR}/corpus/ OUTPUT_VARIABLE folders)
  list(TRANSFORM folders APPEND .stamp OUTPUT_VARIABLE stamps)
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/corpus)
  add_custom_command(
    OUTPUT ${stamps}
    COMMAND ${ARG_COMMAND} ${folders}
    COMMAND ${CMAKE_COMMAND} -E touch ${stamps}
    DEPENDS ${ARG_DEPENDS}
    VERBATIM)
endfunction()

# The codec's corpus is made of the golden requests.
file(GLOB golden CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/golden/data/*.txt)
garam_corpus(
  FOR codec_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_codec_corpus.py
          ${CMAKE_SOURCE_DIR}/tests/golden/data
  DEPENDS make_codec_corpus.py ${golden})
garam_fuzzer(codec_fuzzer SOURCES codec_fuzzer.cc DEPS garam_kafka_ops)

garam_corpus(
  FOR stream_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_stream_corpus.py
  DEPENDS make_stream_corpus.py)
garam_fuzzer(stream_fuzzer SOURCES stream_fuzzer.cc DEPS garam_wire)

garam_corpus(
  FOR batch_validation_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_batch_corpus.py
  DEPENDS make_batch_corpus.py)
garam_fuzzer(batch_validation_fuzzer SOURCES batch_validation_fuzzer.cc DEPS garam_broker)

garam_corpus(
  FOR peer_handshake_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_peer_handshake_corpus.py
  DEPENDS make_peer_handshake_corpus.py)
garam_fuzzer(peer_handshake_fuzzer SOURCES peer_handshake_fuzzer.cc DEPS garam_peer_auth)

# The files of a backup.
garam_program(make_backup_corpus SOURCES make_backup_corpus.cc DEPS garam_backup)
garam_corpus(FOR backup_fuzzer COMMAND make_backup_corpus DEPENDS make_backup_corpus)
garam_fuzzer(backup_fuzzer SOURCES backup_fuzzer.cc DEPS garam_backup)

# Key stores and principal mapping rules.
set(stores ${CMAKE_SOURCE_DIR}/tests/unit/security/tls/stores)
file(GLOB store_files CONFIGURE_DEPENDS ${stores}/*)
garam_program(make_tls_corpus SOURCES make_tls_corpus.cc DEPS garam_tls)
garam_corpus(
  FOR key_store_fuzzer principal_mapping_fuzzer
  COMMAND make_tls_corpus ${stores}
  DEPENDS make_tls_corpus ${store_files})
garam_fuzzer(key_store_fuzzer SOURCES key_store_fuzzer.cc DEPS garam_tls)
garam_fuzzer(principal_mapping_fuzzer SOURCES principal_mapping_fuzzer.cc DEPS garam_tls)

# Logs on a disk.
garam_library(garam_fuzz_log
  SOURCES log_harness.cc log_script.cc
  DEPS garam_storage garam_storage_fakes garam_testing)
garam_program(make_log_corpus SOURCES make_log_corpus.cc DEPS garam_fuzz_log)
garam_corpus(
  FOR segment_fuzzer log_damage_fuzzer
  COMMAND make_log_corpus
  DEPENDS make_log_corpus)
garam_fuzzer(segment_fuzzer SOURCES segment_fuzzer.cc DEPS garam_fuzz_log)
garam_fuzzer(log_damage_fuzzer SOURCES log_damage_fuzzer.cc DEPS garam_fuzz_log)

# What the coordinator decodes, and what a broker starts from. One source of the broker's: the rest
# of its library is not needed here.
garam_program(make_coordinator_corpus SOURCES make_coordinator_corpus.cc DEPS garam_metadata garam_raft garam_storage_fakes)
garam_corpus(
  FOR metadata_fuzzer controller_fuzzer state_fuzzer
  COMMAND make_coordinator_corpus
  DEPENDS make_coordinator_corpus)
garam_fuzzer(metadata_fuzzer SOURCES metadata_fuzzer.cc DEPS garam_metadata)
garam_fuzzer(controller_fuzzer SOURCES controller_fuzzer.cc DEPS garam_metadata)
garam_fuzzer(state_fuzzer
  SOURCES state_fuzzer.cc ${CMAKE_SOURCE_DIR}/broker/cluster/metadata/metadata_snapshot.cc
  DEPS garam_metadata garam_raft garam_storage_fakes)

# The doors: of each the source that takes bytes apart, without the server around it.
garam_library(garam_fuzz_control
  SOURCES ${CMAKE_SOURCE_DIR}/broker/peers/grpc/control_convert.cc
  DEPS garam_wire garam_proto)
garam_program(make_control_corpus SOURCES make_control_corpus.cc DEPS garam_fuzz_control)
garam_corpus(FOR control_fuzzer COMMAND make_control_corpus DEPENDS make_control_corpus)
garam_fuzzer(control_fuzzer SOURCES control_fuzzer.cc DEPS garam_fuzz_control)

garam_corpus(
  FOR share_call_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_share_call_corpus.py
  DEPENDS make_share_call_corpus.py)
garam_fuzzer(share_call_fuzzer
  SOURCES share_call_fuzzer.cc ${CMAKE_SOURCE_DIR}/broker/share/cluster/share_call_codec.cc
  DEPS garam_common garam_proto)

garam_corpus(
  FOR frame_assembler_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_frames_corpus.py
          ${CMAKE_SOURCE_DIR}/tests/golden/data
  DEPENDS make_frames_corpus.py make_codec_corpus.py ${golden})
garam_fuzzer(frame_assembler_fuzzer
  SOURCES frame_assembler_fuzzer.cc ${CMAKE_SOURCE_DIR}/broker/gateway/frame_assembler.cc
          ${CMAKE_SOURCE_DIR}/broker/gateway/incoming_memory.cc
  DEPS garam_kafka garam_common)

# SASL: the configuration, the messages, and tokens with their key sets.
garam_corpus(
  FOR jaas_fuzzer sasl_fuzzer token_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_sasl_corpus.py
  DEPENDS make_sasl_corpus.py)
garam_fuzzer(jaas_fuzzer SOURCES jaas_fuzzer.cc DEPS garam_sasl)
garam_fuzzer(sasl_fuzzer SOURCES sasl_fuzzer.cc DEPS garam_sasl)
garam_fuzzer(token_fuzzer SOURCES token_fuzzer.cc DEPS garam_sasl garam_boost_json)

# Schemas, and the records and corrections that they convert.
garam_corpus(
  FOR avro_fuzzer protobuf_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_formats_corpus.py
  DEPENDS make_formats_corpus.py make_sasl_corpus.py)
garam_fuzzer(avro_fuzzer SOURCES avro_fuzzer.cc DEPS garam_formats)
garam_fuzzer(protobuf_fuzzer SOURCES protobuf_fuzzer.cc DEPS garam_formats)

garam_corpus(
  FOR s3_response_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_s3_corpus.py
  DEPENDS make_s3_corpus.py make_sasl_corpus.py)
garam_fuzzer(s3_response_fuzzer SOURCES s3_response_fuzzer.cc DEPS garam_stores)

garam_corpus(
  FOR remote_object_fuzzer
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/make_remote_corpus.py
  DEPENDS make_remote_corpus.py make_sasl_corpus.py)
garam_fuzzer(remote_object_fuzzer SOURCES remote_object_fuzzer.cc DEPS garam_remote)
