garam_test(codec_reader_test SOURCES reader_test.cc DEPS garam_kafka)
garam_test(codec_writer_test SOURCES writer_test.cc DEPS garam_kafka)
garam_test(codec_frame_test SOURCES frame_test.cc DEPS garam_kafka)
