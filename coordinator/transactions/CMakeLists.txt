# Transactions: the state of transactional ids, and the completion of their transactions.
garam_library(garam_transactions
  SOURCES transaction_coordinator.cc transaction_records.cc transaction_rules.cc
  DEPS garam_common garam_kafka absl::any_invocable)
