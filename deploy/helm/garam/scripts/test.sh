# shellcheck shell=bash
# `helm test`: checks the cluster's health, and writes and reads a record in a topic of its own.
# shellcheck source=deploy/helm/garam/scripts/common.sh
source /chart/common.sh

log_in
garam health --wait 120
running=$(brokers up)
[[ $running == "$(seq --separator , 0 $((REPLICAS - 1)))" ]] || refuse "replicas is $REPLICAS, but these brokers run: $running"

topic=helm-test-$(openssl rand -hex 8)
garam topic create "$topic"
trap 'garam topic delete "$topic"' EXIT
garam produce "$topic" <<<"$topic"
[[ $(timeout 120 garam consume "$topic" --from earliest --count 1) == *"$topic"* ]] || refuse "the record was not read back"
say "The record was read back."
