garam_library(garam_zookeeper
  COLD zookeeper_discovery.cc zookeeper_roster.cc zookeeper_session.cc
  DEPS garam_common garam_config garam_tls)
