# shellcheck shell=bash
# Applies the declared topics. It never deletes one. apply.sh sources this file.

# record_settings NAME KEY=VALUE…: a rollback must also reset the settings of a Job that fails at a later topic.
record_settings() {
  local setting before=$recorded_settings
  for setting in "${@:2}"; do
    contains "$recorded_settings" "$1:${setting%%=*}" || recorded_settings+=" $1:${setting%%=*}"
  done
  [[ $recorded_settings == "$before" ]] || record topic-settings "$recorded_settings"
}

# apply_settings NAME KEY=VALUE…
apply_settings() {
  local name=$1 settings=("${@:2}") options setting
  options=("${settings[@]/#/--set=}")
  for setting in $recorded_settings; do
    [[ $setting != "$name":* ]] || contains "$TOPIC_SETTINGS" "$setting" || options+=("--unset=${setting#*:}")
  done
  ((${#options[@]} == 0)) || garam topic alter "$name" "${options[@]}"
  record_settings "$@"
}

# check_partitions NAME DECLARED ACTUAL: a number that was applied before is no mistake, since a rollback returns to it.
check_partitions() {
  if contains "$recorded_partitions" "$1:$2"; then
    (($2 >= $3)) || say "Topic $1 keeps its $3 partitions."
  elif (($2 >= $3)); then
    recorded_partitions+=" $1:$2"
  else
    larger_topics+="${larger_topics:+, }$1 ($3)"
  fi
}

# apply_topic NAME PARTITIONS REPLICAS KEY=VALUE…: a count of 0 is not declared.
apply_topic() {
  local name=$1 partitions=$2 replicas=$3 settings=("${@:4}") options=() has_partitions has_replicas
  read -r has_partitions has_replicas <<<"$(awk -v name="$name" '$1 "" == name { print $2, $3 }' <<<"$existing_topics")"
  ((partitions == 0)) || check_partitions "$name" "$partitions" "${has_partitions:-0}"
  if [[ -z $has_partitions ]]; then
    ((partitions == 0)) || options+=("--partitions=$partitions")
    ((replicas == 0)) || options+=("--replicas=$replicas")
    garam topic create "$name" "${options[@]}" "${settings[@]/#/--config=}"
    record_settings "$name" "${settings[@]}"
    return
  fi
  apply_settings "$name" "${settings[@]}"
  ((partitions <= has_partitions)) || garam topic alter "$name" "--partitions=$partitions"
  ((replicas == 0 || replicas == has_replicas)) || garam cluster reassign "$name" --replicas "$replicas"
}

apply_topics() {
  local existing_topics recorded_settings recorded_partitions larger_topics=
  recorded_settings=$(applied topic-settings)
  recorded_partitions=$(applied partitions)
  existing_topics=$(garam topic list --internal | tail --lines=+2)
  declared_topics
  record topic-settings "$TOPIC_SETTINGS"
  record partitions "$recorded_partitions"
  [[ -z $larger_topics ]] || refuse "these topics have more partitions than the values, and cannot lose any:" \
    "$larger_topics. Everything else is applied. Declare these numbers, and upgrade again"
}
