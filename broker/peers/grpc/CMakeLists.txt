garam_library(garam_control
  SOURCES client_calls.cc control_channel.cc control_convert.cc control_peer.cc control_plane.cc
          control_service.cc pair_receiver.cc pair_stream.cc status_map.cc
  DEPS garam_common garam_wire garam_control_proto)
