garam_library(garam_replication
  SOURCES outgoing_stream.cc replication_plane.cc send_queue.cc
          stream_connection.cc stream_listener.cc stream_shard.cc
  DEPS garam_asio garam_common garam_peer_auth garam_wire)
