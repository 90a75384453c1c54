garam_test(asio_test THREADS
  SOURCES asio_executor_test.cc listen_test.cc shared_port_test.cc task_group_test.cc tcp_listener_test.cc
          tcp_stream_test.cc tls_stream_test.cc
  DEPS garam_asio)
