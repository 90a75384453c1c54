garam_test(bench_test TOOLS
  SOURCES acl_load_test.cc arrival_matcher_test.cc batch_encoder_test.cc histogram_test.cc
          report_test.cc schedule_test.cc
  DEPS garam_bench_lib)
