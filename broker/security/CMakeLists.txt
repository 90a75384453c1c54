garam_library(garam_security
  SOURCES *.cc
  DEPS garam_common garam_config garam_metadata garam_metrics garam_sasl garam_tls absl::synchronization absl::time)
