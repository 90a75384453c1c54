{{- /* Refuses the mistakes that values.schema.json cannot explain. */ -}}
{{- define "garam.check" -}}
{{- $name := include "garam.name" . -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$" $name) -}}
  {{- fail (printf "%q cannot name the Services and pods: set fullnameOverride to at most 40 letters, digits and dashes, beginning with a letter" $name) -}}
{{- end -}}
{{- if eq (int .Values.replicas) 2 -}}
  {{- fail "replicas: two brokers accept no writes while either is down: set 1, or at least 3" -}}
{{- end -}}
{{- range $label, $_ := .Values.podLabels -}}
  {{- if regexMatch "^app.kubernetes.io/(name|instance|component)$" $label -}}
    {{- fail (printf "podLabels: the chart selects its pods by %s: remove it" $label) -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.monitoring.rules.enabled (not .Values.monitoring.serviceMonitor.enabled) -}}
  {{- fail "monitoring.rules needs the labels of the chart's ServiceMonitor: set monitoring.serviceMonitor.enabled=true" -}}
{{- end -}}
{{- include "garam.checkSettings" . -}}
{{- include "garam.checkSecurity" . -}}
{{- include "garam.checkExternal" . -}}
{{- include "garam.checkTopics" . -}}
{{- include "garam.checkUsers" . -}}
{{- include "garam.checkStorage" . -}}
{{- end -}}

{{- /* (list WHERE SETTINGS) */ -}}
{{- define "garam.checkValues" -}}
{{- range $key, $value := last . -}}
  {{- if kindIs "map" $value -}}
    {{- fail (printf "%s: %s has no value: write the whole key with its dots, and after --set as in config.num\\.partitions" (first $) $key) -}}
  {{- end -}}
  {{- /* Helm reads numbers as floats. */ -}}
  {{- if and (kindIs "float64" $value) (or (ge $value 9007199254740992.0) (le $value -9007199254740992.0)) -}}
    {{- fail (printf "%s: Helm would round the value of %s: write it in quotes" (first $) $key) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkSettings" -}}
{{- $managed := dict
  "(node|broker)\\.id|process\\.roles|controller\\..*|zookeeper\\.connect|garam\\.initial\\.controllers" "set replicas instead"
  "listeners|advertised\\..*|inter\\.broker\\.listener\\.name|garam\\.(control\\.listener|http\\.listener|stream\\.port)" "set external instead"
  "listener\\.security\\.protocol\\.map|security\\.inter\\.broker\\.protocol|garam\\.peer\\.security" "set tls.enabled and sasl.enabled instead"
  "log\\.dirs?" "set storage instead"
  "broker\\.rack" "set racks instead"
  "authorizer\\.class\\.name" "set sasl.enabled instead"
  "super\\.users" "set sasl.superUsers instead"
  "sasl\\.enabled\\.mechanisms" "set sasl.mechanisms instead"
  "garam\\.peer\\.secret|listener\\.name\\.(internal|external)\\.plain\\.sasl\\.jaas\\.config" "set credentials.existingSecret or users instead"
  "ssl\\.((key|trust)store\\..*|key\\.location)" "set tls.existingSecret instead"
  "ssl\\.client\\.auth" "the chart's Jobs have no certificates, so set listener.name.external.ssl.client.auth instead"
  "garam\\.console\\.(mode|urls)" "set console instead" -}}
{{- range $value := list "config" "secretConfig" -}}
  {{- range $key, $_ := index $.Values $value -}}
    {{- range $pattern, $remedy := $managed -}}
      {{- if regexMatch (printf "^(%s)$" $pattern) $key -}}
        {{- fail (printf "%s: the chart manages %s: %s" $value $key $remedy) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- range $key, $_ := .Values.config -}}
  {{- if regexMatch "\\.(password|secret|jaas\\.config|auth\\.token|user\\.info|keystore\\.key|initial\\.users)$" $key -}}
    {{- fail (printf "config: %s is secret, and config is stored in a ConfigMap: put it in a Secret, and name that in secretConfig" $key) -}}
  {{- end -}}
  {{- if hasKey ($.Values.secretConfig | default dict) $key -}}
    {{- fail (printf "%s is in both config and secretConfig: remove one" $key) -}}
  {{- end -}}
{{- end -}}
{{- include "garam.checkValues" (list "config" .Values.config) -}}
{{- range .Values.extraEnv -}}
  {{- if and (hasPrefix "KAFKA_" .name) (ne .name "KAFKA_OPTS") -}}
    {{- fail (printf "extraEnv: %s would override the chart's settings: use config or secretConfig instead" .name) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkSecurity" -}}
{{- with .Values -}}
{{- if and (not .tls.enabled) (or .tls.existingSecret .tls.extraNames) -}}
  {{- fail "tls.existingSecret and tls.extraNames need tls.enabled=true" -}}
{{- end -}}
{{- if and .tls.existingSecret .tls.extraNames -}}
  {{- fail "tls.extraNames applies only to generated certificates: add the names to the certificate in tls.existingSecret instead" -}}
{{- end -}}
{{- if and (not .sasl.enabled) (or .users .sasl.superUsers) -}}
  {{- fail "users and sasl.superUsers need sasl.enabled=true: without it, every client may do everything" -}}
{{- end -}}
{{- if and .credentials.existingSecret (not (include "garam.isSecured" $)) -}}
  {{- fail "credentials.existingSecret needs tls.enabled=true or sasl.enabled=true" -}}
{{- end -}}
{{- if not (has "PLAIN" .sasl.mechanisms) -}}
  {{- fail "sasl.mechanisms: add PLAIN, with which admin logs in" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkExternal" -}}
{{- with .Values.external -}}
{{- if and (eq .type "None") (or .host .annotations) -}}
  {{- fail "external.host and external.annotations need external.type=NodePort or external.type=LoadBalancer" -}}
{{- end -}}
{{- if and (ne .type "NodePort") .firstNodePort -}}
  {{- fail "external.firstNodePort needs external.type=NodePort" -}}
{{- end -}}
{{- if and (ne .type "LoadBalancer") (or .sourceRanges .loadBalancerClass) -}}
  {{- fail "external.sourceRanges and external.loadBalancerClass need external.type=LoadBalancer" -}}
{{- end -}}
{{- if and (eq .type "LoadBalancer") .host (not (contains "{id}" .host)) -}}
  {{- fail "external.host: each broker has its own load balancer, so put {id} in the name, as in kafka-{id}.example.com" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkTopics" -}}
{{- $seen := dict -}}
{{- range .Values.topics -}}
  {{- if hasKey $seen .name -}}
    {{- fail (printf "topics: %s is listed twice: remove one" .name) -}}
  {{- end -}}
  {{- $_ := set $seen .name true -}}
  {{- if gt (int .replicas) (int $.Values.replicas) -}}
    {{- fail (printf "topics: %s has %d replicas, but the number of brokers is %d: lower its replicas, or raise the chart's" .name (int .replicas) (int $.Values.replicas)) -}}
  {{- end -}}
  {{- include "garam.checkValues" (list (print "topic " .name) .config) -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkUsers" -}}
{{- $seen := dict -}}
{{- range $user := include "garam.users" . | fromJsonArray -}}
  {{- if hasKey $seen .name -}}
    {{- fail (printf "users: %s is listed twice, or is the user of monitoring.serviceMonitor: remove one" .name) -}}
  {{- end -}}
  {{- $_ := set $seen .name true -}}
  {{- if eq .name "admin" -}}
    {{- fail "users: admin is the chart's super user: choose another name, or set its password in credentials.existingSecret" -}}
  {{- end -}}
  {{- if not (or .existingSecret (regexMatch "^[a-z0-9]+([.-][a-z0-9]+)*$" .name)) -}}
    {{- fail (printf "users: %s cannot be part of a Secret's name: use lower-case letters, digits and dashes, or set its existingSecret" .name) -}}
  {{- end -}}
  {{- range .acls -}}
    {{- if and .deny (or (has "producer" .operations) (has "consumer" .operations)) -}}
      {{- fail (printf "users: %s cannot be denied producer or consumer: deny write or read instead" $user.name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkStorage" -}}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "garam.name" .) | dig "metadata" "annotations" "garam/storage" "" -}}
{{- if and $before (ne $before (toJson .Values.storage)) -}}
  {{- fail (printf "storage: Kubernetes cannot change the volumes of a StatefulSet: keep %s, or follow docs/kubernetes.md#volumes" $before) -}}
{{- end -}}
{{- end -}}
