garam_test(bench_test TOOLS
  SOURCES acl_load_test.cc arrival_matcher_test.cc batch_encoder_test.cc histogram_test.cc
          report_test.cc schedule_test.cc topic_wait_test.cc
  DEPS garam_bench_lib)

# There is nothing to build, but ./dev test NAME builds the target with the test's name.
add_custom_target(bench_harness_test)
add_test(NAME bench_harness_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/harness_test.py)
set_tests_properties(bench_harness_test PROPERTIES LABELS tools)
