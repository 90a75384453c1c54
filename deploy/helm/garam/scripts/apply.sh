# shellcheck shell=bash
# shellcheck disable=SC2153  # The variables in upper case come from templates/_files.tpl.
# Runs after an installation, an upgrade or a rollback: applies the users, completes scaling, and applies the topics.
# Every step can be repeated.
# shellcheck source=deploy/helm/garam/scripts/common.sh
source /chart/common.sh
# shellcheck source=deploy/helm/garam/scripts/users.sh
source /chart/users.sh
# shellcheck source=deploy/helm/garam/scripts/topics.sh
source /chart/topics.sh
# shellcheck source=/dev/null
source /chart/declared.sh

RECORD=namespaces/$NAMESPACE/configmaps/$NAME-applied
AWAIT_SECONDS=1800
ELECTION_SECONDS=30

# applied KEY: prints the words that an earlier Job has recorded. They are joined by commas, so that YAML does not fold them.
applied() { kubernetes GET "$RECORD" | field data "$1" | tr ",'" '  ' | awk '{ $1 = $1; print }'; }

# record KEY WORDS
record() { kubernetes PATCH "$RECORD" "{\"data\": {\"$1\": \"${2// /,}\"}}" >/dev/null; }

# await_brokers COUNT: waits until so many of the release's brokers are running.
await_brokers() {
  local running deadline=$((SECONDS + AWAIT_SECONDS)) said=
  until running=$(brokers "id < $REPLICAS && up") && (($(wc --words <<<"${running//,/ }") >= $1)); do
    [[ $said == "[$running]" ]] || say "Waiting for $1 of the brokers to run; running: ${running:-none}."
    said="[$running]"
    ((SECONDS < deadline)) || refuse "the brokers have not started: see 'kubectl describe pods' and their logs"
    sleep 1
  done
}

# No Job drains brokers before an installation over existing volumes, and a partition without a leader cannot move.
check_stopped_brokers() {
  local stopped topics deadline=$((SECONDS + ELECTION_SECONDS))
  stopped=$(brokers "id >= $REPLICAS && !up && \$NF > 0")
  [[ -n $stopped ]] || return 0
  until topics=$(garam topic list --internal | awk 'NR > 1 && $4 > 0 { printf " %s", $1 }') && [[ -z $topics ]]; do
    ((SECONDS < deadline)) || refuse "broker $stopped was removed with its replicas, and these topics are offline:$topics." \
      "To start it with its volume, set replicas=$((${stopped##*,} + 1)) and upgrade. Then lower replicas again"
    sleep 1
  done
}

remove_brokers() {
  local leaving id
  leaving=$(brokers "id >= $REPLICAS")
  [[ -n $leaving ]] || return 0
  check_stopped_brokers
  # A topic that was created after prepare.sh may have replicas on them.
  garam cluster drain "$leaving"
  for id in ${leaving//,/ }; do
    kafka-cluster unregister --bootstrap-server "$GARAM_BROKERS" --command-config "$GARAM_COMMAND_CONFIG" --id "$id"
  done
}

rebalance() {
  local log=/etc/kafka/reassign.log
  ! garam cluster reassign --to "$(seq --separator , 0 $((REPLICAS - 1)))" 2>&1 | tee $log || return 0
  # This Job outlives Helm's timeout. Another attempt would refill the brokers that a rollback is draining.
  ! grep --quiet 'did not move' $log || refuse "the moves were cancelled or replaced: to resume them, upgrade again"
  return 1
}

use_new_brokers() {
  [[ $REBALANCE != true ]] || ((REPLICAS <= ${brokers_before:-0})) || rebalance
  record brokers "$REPLICAS"
}

log_in
brokers_before=$(applied brokers)
# The removed brokers are drained, so they need data when they return, even if this Job fails.
((REPLICAS >= ${brokers_before:-0})) || record brokers "$REPLICAS"
# Users come first, so that a broker that is down does not delay the removal of a right.
await_brokers $((REPLICAS / 2 + 1))
[[ $PROTOCOL != SASL_* ]] || apply_users
await_brokers "$REPLICAS"
remove_brokers
use_new_brokers
apply_topics
say "The values are applied."
