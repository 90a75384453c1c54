garam_test(codec_test
  SOURCES reader_test.cc writer_test.cc frame_test.cc
  DEPS garam_kafka)
