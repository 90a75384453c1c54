# Unit tests of broker/http.
garam_test(http_test THREADS
  SOURCES admin_routes_test.cc http_application_test.cc http_credentials_test.cc http_guard_test.cc
          http_server_test.cc metric_aliases_test.cc origin_check_test.cc
  DEPS garam_http garam_testing)
