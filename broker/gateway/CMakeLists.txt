# The Kafka protocol server.
file(GLOB handlers RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS handlers/*.cc)
garam_library(garam_gateway
  SOURCES access.cc
          connection.cc connection_limits.cc dispatch.cc error_map.cc frame_assembler.cc gateway.cc incoming_memory.cc
          login.cc login_connection.cc pending_logins.cc relayed_requests.cc request.cc request_metrics.cc
          request_start.cc share_sessions.cc ${handlers}
  DEPS garam_asio garam_common garam_config garam_metadata garam_fetch garam_groups garam_kafka garam_security
       garam_share garam_transactions
       absl::flat_hash_map absl::flat_hash_set absl::function_ref absl::node_hash_map absl::strings)
