garam_library(garam_raft SOURCES *.cc DEPS garam_common absl::btree)
