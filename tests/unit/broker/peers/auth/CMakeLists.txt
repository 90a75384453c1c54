garam_test(peer_auth_test THREADS
  SOURCES peer_handshake_test.cc peer_policy_test.cc secured_planes_test.cc
  DEPS garam_control garam_peer_auth garam_replication)
