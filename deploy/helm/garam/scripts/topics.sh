# shellcheck shell=bash
# Applies the declared topics. It never deletes one. apply.sh sources this file.

# apply_topic NAME PARTITIONS REPLICAS KEY=VALUE…: a count of 0 is not declared.
apply_topic() {
  local name=$1 partitions=$2 replicas=$3 settings=("${@:4}") options=() has_partitions has_replicas setting
  read -r has_partitions has_replicas <<<"$(awk -v name="$name" '$1 "" == name { print $2, $3 }' <<<"$existing_topics")"
  if [[ -z $has_partitions ]]; then
    ((partitions == 0)) || options+=("--partitions=$partitions")
    ((replicas == 0)) || options+=("--replicas=$replicas")
    garam topic create "$name" "${options[@]}" "${settings[@]/#/--config=}"
    return
  fi
  ((partitions == 0 || partitions >= has_partitions)) ||
    refuse "topic $name has $has_partitions partitions, and cannot lose any: declare at least that many"
  ((partitions <= has_partitions)) || options+=("--partitions=$partitions")
  options+=("${settings[@]/#/--set=}")
  for setting in $settings_before; do
    [[ $setting != "$name":* ]] || contains "$TOPIC_SETTINGS" "$setting" || options+=("--unset=${setting#*:}")
  done
  ((${#options[@]} == 0)) || garam topic alter "$name" "${options[@]}"
  ((replicas == 0 || replicas == has_replicas)) || garam cluster reassign "$name" --replicas "$replicas"
}

apply_topics() {
  local existing_topics settings_before
  settings_before=$(applied topic-settings)
  existing_topics=$(garam topic list --internal | tail --lines=+2)
  declared_topics
  record topic-settings "$TOPIC_SETTINGS"
}
