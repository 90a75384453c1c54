# shellcheck shell=bash
# prepare.sh REPLICAS SECURITY POD_CHECKSUM: runs before an upgrade or a rollback, with the installed values in /chart.
# It empties the brokers that are about to be removed. Other changes need no running cluster, since they may repair it.
# shellcheck source=deploy/helm/garam/scripts/common.sh
source /chart/common.sh

WANTED=$1 WANTED_PODS=$3

# The brokers stop before they are unregistered, so those that remain must be a majority of the metadata voters.
check_voters() {
  local excess
  excess=$(kafka-metadata-quorum --bootstrap-server "$GARAM_BROKERS" --command-config "$GARAM_COMMAND_CONFIG" \
    describe --replication | awk -v wanted="$WANTED" '
      $NF == "Leader" || $NF == "Follower" { excess += $1 < wanted ? 1 : -1 } END { print excess + 0 }')
  ((excess > 0)) || refuse "replicas=$WANTED would stop most of the metadata voters:" \
    "remove at most two brokers in one upgrade, and keep at least three"
  # A restart would wait for apply.sh, which `helm --wait` runs only after the restart.
  ((excess > 2)) || [[ $WANTED_PODS == "$POD_CHECKSUM" ]] ||
    refuse "the remaining brokers cannot restart while these are removed: first lower only replicas, then change the rest"
}

check_remaining_brokers() {
  local down topics
  down=$(brokers "id < $WANTED && !up")
  [[ -z $down ]] || refuse "broker $down is down: lower replicas when the remaining brokers are running"
  topics=$(garam topic list --internal | awk -v wanted="$WANTED" 'NR > 1 && $3 > wanted { printf " %s", $1 }')
  [[ -z $topics ]] || refuse "these topics have more than $WANTED replicas:$topics. First lower their replicas," \
    "in the values or with 'garam cluster reassign TOPIC --replicas $WANTED'"
}

[[ $2 == "$SECURITY" ]] || refuse "brokers with $2 cannot join brokers with $SECURITY: keep the values of tls and" \
  "sasl, or uninstall the release, which keeps its volumes, and install it again"

if ((WANTED >= REPLICAS)); then
  # `kubectl scale` may have added brokers, which this upgrade removes.
  getent hosts "$NAME-$WANTED.$POD_DOMAIN" >/dev/null || exit 0
fi
log_in
leaving=$(brokers "id >= $WANTED")
[[ -n $leaving ]] || exit 0
check_voters
check_remaining_brokers
say "Draining broker $leaving."
garam cluster drain "$leaving"
