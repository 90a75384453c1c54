# The encoding that both transports between brokers use.
garam_library(garam_wire SOURCES wire/ DEPS garam_common absl::function_ref)

# Authenticates and encrypts the connections of both transports.
garam_library(garam_peer_auth SOURCES auth/ DEPS garam_asio garam_common garam_sasl garam_tls)

garam_library(garam_control SOURCES grpc/ DEPS garam_common garam_wire garam_control_proto)
garam_library(garam_replication SOURCES streams/ DEPS garam_asio garam_common garam_peer_auth garam_wire)
garam_library(garam_zookeeper COLD zookeeper/ DEPS garam_common garam_config garam_tls)
