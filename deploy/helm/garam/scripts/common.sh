# shellcheck shell=bash
# shellcheck disable=SC2153  # The variables in upper case come from templates/_files.tpl.
# The functions that the chart's scripts share.
set -euo pipefail
shopt -s inherit_errexit nullglob
umask 027
# shellcheck source=/dev/null
source /chart/values.sh
# shellcheck source=/dev/null
source /chart/scale.sh

PLAIN_MODULE=org.apache.kafka.common.security.plain.PlainLoginModule
export GARAM_BROKERS=$SERVICE:9092 GARAM_COMMAND_CONFIG=/etc/kafka/admin.properties

say() { printf '%s\n' "$*" >&2; }

# refuse REASON…: fails without another attempt.
refuse() {
  say "error: $*"
  exit 3
}

# contains WORDS WORD
contains() { [[ " ${1//$'\n'/ } " == *" $2 "* ]]; }

# property KEY VALUE: prints a line of a properties file.
property() {
  local value=${2//\\/\\\\}
  value=${value//$'\n'/\\n}
  printf '%s=%s\n' "$1" "${value//$'\r'/\\r}"
}

# secret FILE: prints the file without its final line breaks.
secret() {
  local value
  value=$(<"$1")
  [[ -n $value ]] || refuse "the Secret's value for ${1##*/} is empty"
  printf %s "$value"
}

# Prints admin's password as a string of a JAAS configuration.
quoted_admin_password() {
  local password
  password=$(secret /secrets/admin-password)
  password=${password//\\/\\\\}
  printf '"%s"' "${password//\"/\\\"}"
}

# Writes the client settings of admin.
log_in() {
  local password
  {
    property security.protocol "$PROTOCOL"
    if [[ $PROTOCOL == *SSL ]]; then
      property ssl.truststore.type PEM
      property ssl.truststore.location /tls/ca.crt
    fi
    if [[ $PROTOCOL == SASL_* ]]; then
      password=$(quoted_admin_password)
      property sasl.mechanism PLAIN
      property sasl.jaas.config "$PLAIN_MODULE required username=\"admin\" password=$password;"
    fi
  } >"$GARAM_COMMAND_CONFIG"
}

# kubernetes METHOD PATH [JSON]: calls the API server, and prints the response as YAML. The image has no HTTP client.
kubernetes() {
  local body=${3:-} host=$KUBERNETES_SERVICE_HOST check=-verify_hostname errors=/etc/kafka/openssl.log response
  ! is_ip_address "$host" || check=-verify_ip
  response=$({
    printf '%s\r\n' "$1 /api/v1/$2 HTTP/1.0" "Authorization: Bearer $(</secrets/kubernetes/token)" \
      "Accept: application/yaml" "Content-Type: application/merge-patch+json" "Content-Length: ${#body}" ""
    printf %s "$body"
  } | timeout 30 openssl s_client -quiet -verify_quiet -verify_return_error "$check" "$host" \
    -CAfile /secrets/kubernetes/ca.crt -connect "$(address "$host" "$KUBERNETES_SERVICE_PORT")" 2>$errors) || true
  [[ $response == 'HTTP/1.0 200 '* ]] || { say "$1 $2 failed: ${response:-$(<$errors)}" && return 1; }
  printf '%s\n' "${response#*$'\r\n\r\n'}"
}

# field PARENT KEY: prints the first value of KEY below the line PARENT of the YAML on standard input.
field() {
  awk -v parent="$1:" -v key="$2:" '
    { depth = match($0, /[^ ]/) }
    inside && depth <= inside { inside = 0 }
    $0 == parent { inside = depth }
    inside && !found { sub(/^[ -]*/, ""); if ($1 == key) { found = 1; gsub(/"/, "", $2); print $2 } }'
}

is_ip_address() { [[ $1 == *:* || $1 =~ ^[0-9.]+$ ]]; }

# address HOST PORT
address() { if [[ $1 == *:* ]]; then echo "[$1]:$2"; else echo "$1:$2"; fi; }

# brokers CONDITION: prints the IDs of the registered brokers for which the condition on `id` and `up` holds.
brokers() {
  garam cluster brokers | awk "NR > 1 { id = \$1; up = \$(NF - 3) == \"up\"; if ($1) print id }" | paste --serial --delimiters ,
}
