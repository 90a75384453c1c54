# shellcheck shell=bash
# shellcheck disable=SC2153  # The variables in upper case come from templates/_files.tpl.
# The init container of a broker: writes its settings and its certificate to /etc/kafka.
# shellcheck source=deploy/helm/garam/scripts/common.sh
source /chart/common.sh

ID=${POD_NAME##*-}
CERTIFICATE_DAYS=825  # The most that Apple's systems accept.

# await_field PATH WHAT PARENT KEY…: prints the first of the keys that the resource has, once it has one.
await_field() {
  local resource key value attempt
  for ((attempt = 0; ; ++attempt)); do
    if resource=$(kubernetes GET "$1"); then
      for key in "${@:4}"; do
        value=$(field "$3" "$key" <<<"$resource")
        [[ -z $value ]] || { echo "$value" && return; }
      done
    fi
    ((attempt % 30)) || say "waiting for $2"
    sleep 2
  done
}

# Sets external_host and external_port.
find_external_address() {
  local service=$POD_NAME-external
  local path=namespaces/$NAMESPACE/services/$service
  external_host=${EXTERNAL_HOST//\{id\}/$ID}
  case $EXTERNAL_TYPE in
    NodePort)
      external_host=${external_host:-$NODE_ADDRESS}
      external_port=$((FIRST_NODE_PORT + ID))
      ((FIRST_NODE_PORT)) || external_port=$(await_field "$path" "the port of Service $service" spec nodePort)
      ;;
    LoadBalancer)
      external_port=$EXTERNAL_PORT
      [[ -n $external_host ]] ||
        external_host=$(await_field "$path" "a load balancer for Service $service" status hostname ip)
      ;;
  esac
}

# issue_certificate HOST…
issue_certificate() {
  local host names=()
  for host in "$@"; do
    if is_ip_address "$host"; then names+=("IP:$host"); else names+=("DNS:$host"); fi
  done
  openssl req -x509 -config /dev/null -CA /tls/ca.crt -CAkey /secrets/authority.key -days $CERTIFICATE_DAYS \
    -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$NAME" -keyout tls.key -out tls.crt \
    -addext basicConstraints=critical,CA:FALSE -addext keyUsage=critical,digitalSignature \
    -addext extendedKeyUsage=serverAuth,clientAuth -addext "subjectAltName=$(IFS=, && echo "${names[*]}")"
}

certificate_covers() {
  local check=-checkhost
  ! is_ip_address "$1" || check=-checkip
  [[ $(openssl x509 -in /tls/tls.crt -noout $check "$1") == *"does match"* ]]
}

check_certificate() {
  local host
  for host in "$POD_NAME.$POD_DOMAIN" "$SERVICE"; do
    certificate_covers "$host" || refuse "clients would reject the certificate in tls.existingSecret: add $host to it"
  done
  # The external listener may have a key store of its own, and a pod on a new node must still start.
  [[ -z $external_host ]] || certificate_covers "$external_host" ||
    say "warning: the certificate in tls.existingSecret lacks $external_host, to which outside clients connect"
}

# The first three brokers form the cluster. The list also stops one of them with a lost volume from forming another.
founders() {
  local id
  for ((id = 0; id < REPLICAS && id < 3; ++id)); do echo "$id@$NAME-$id.$POD_DOMAIN:9190"; done | paste --serial --delimiters ,
}

own_settings() {
  local advertised=INTERNAL://$POD_NAME.$POD_DOMAIN:9092 rack
  [[ -z $external_host ]] || advertised+=,EXTERNAL://$(address "$external_host" "$external_port")
  property node.id "$ID"
  property controller.quorum.voters "$(founders)"
  property advertised.listeners "$advertised"
  [[ -n $RACK_LABEL ]] || return 0
  rack=$(await_field "nodes/$NODE_NAME" "the label $RACK_LABEL on node $NODE_NAME" "  labels" "$RACK_LABEL")
  property broker.rack "$rack"
}

secret_settings() {
  local file value listener
  for file in /secrets/config/*; do
    value=$(secret "$file")
    property "${file##*/}" "$value"
  done
  [[ $PROTOCOL == SASL_* ]] || return 0
  value=$(quoted_admin_password)
  for listener in internal ${external_host:+external}; do
    property "listener.name.$listener.plain.sasl.jaas.config" "$PLAIN_MODULE required user_admin=$value;"
  done
}

cd /etc/kafka
find_external_address
if [[ -e /secrets/authority.key ]]; then
  read -ra extra_names <<<"$EXTRA_NAMES"
  issue_certificate "$POD_NAME.$POD_DOMAIN" "$SERVICE" "$NAME.$NAMESPACE.svc" "$NAME.$NAMESPACE" "$NAME" \
    localhost 127.0.0.1 ${external_host:+"$external_host"} "${extra_names[@]}"
elif [[ $PROTOCOL == *SSL ]]; then
  check_certificate
fi
own_settings | tee own.properties
cat /chart/server.properties own.properties >server.properties
secret_settings >>server.properties
log_in
