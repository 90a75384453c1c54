{{- /* Refuses the mistakes that values.schema.json cannot explain. */ -}}
{{- define "garam.check" -}}
{{- $name := include "garam.name" . -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$" $name) -}}
  {{- fail (printf "%q cannot name the Services and pods: set fullnameOverride to at most 40 letters, digits and dashes, beginning with a letter" $name) -}}
{{- end -}}
{{- if eq (int .Values.replicas) 2 -}}
  {{- fail "replicas: two brokers accept no writes while either is down: set 1, or at least 3" -}}
{{- end -}}
{{- range $value := list "commonLabels" "podLabels" -}}
  {{- range $label, $_ := index $.Values $value -}}
    {{- if regexMatch "^(app.kubernetes.io/(name|instance|component|managed-by)|helm.sh/chart)$" $label -}}
      {{- fail (printf "%s: the chart manages the label %s: remove it" $value $label) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- include "garam.checkSettings" . -}}
{{- include "garam.checkSecurity" . -}}
{{- include "garam.checkListenerSettings" . -}}
{{- include "garam.checkMechanisms" . -}}
{{- include "garam.checkExternal" . -}}
{{- include "garam.checkNetworkPolicy" . -}}
{{- include "garam.checkMonitoring" . -}}
{{- include "garam.checkTieredStorage" . -}}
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
  "(listener\\.name\\.internal\\.)?ssl\\.client\\.auth" "the chart's Jobs have no certificates, so set listener.name.external.ssl.client.auth instead"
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
  {{- if regexMatch "\\.(password|secret|jaas\\.config|auth\\.token|user\\.info|keystore\\.key|access\\.key(\\.id)?|initial\\.users)$" $key -}}
    {{- fail (printf "config: %s is secret, and config is stored in a ConfigMap: put it in a Secret, and name that in secretConfig" $key) -}}
  {{- end -}}
  {{- if regexMatch "://[^/,\\s]*:[^/,\\s]*@" (index $.Values.config $key | toString) -}}
    {{- fail (printf "config: the URL in %s has a password, and config is stored in a ConfigMap: remove it, and set the login in secretConfig" $key) -}}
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

{{- /* A broker only warns about most of these, and then runs without the protection. */ -}}
{{- define "garam.checkListenerSettings" -}}
{{- with .Values -}}
{{- $config := .config | default dict -}}
{{- range $key := keys $config (.secretConfig | default dict) | sortAlpha -}}
  {{- if and (hasPrefix "listener.name." $key) (not (regexMatch "^listener\\.name\\.(internal|external|controller|garam_http)\\." $key)) -}}
    {{- fail (printf "%s names no listener: the chart's are internal, external, controller and garam_http" $key) -}}
  {{- end -}}
  {{- if and (hasPrefix "listener.name.external." $key) (eq $.Values.external.type "None") -}}
    {{- fail (printf "%s needs external.type=NodePort or external.type=LoadBalancer" $key) -}}
  {{- end -}}
  {{- range $part, $value := dict "ssl" "tls" "sasl" "sasl" -}}
    {{- if and (regexMatch (printf "^(listener\\.name\\..+\\.|garam\\.)?%s\\." $part) $key) (not (index $.Values $value).enabled) -}}
      {{- fail (printf "%s has no effect without %s.enabled=true" $key $value) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $required := dict -}}
{{- range list "external" "garam_http" -}}
  {{- $_ := get $config (printf "listener.name.%s.ssl.client.auth" .) | toString | lower | eq "required" | set $required . -}}
{{- end -}}
{{- if and .console.enabled (not .sasl.enabled) $required.external (not $required.garam_http) -}}
  {{- fail "outside clients need certificates, so the console needs a login too: set sasl.enabled=true, console.enabled=false, or listener.name.garam_http.ssl.client.auth=required in config" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* A listener's own key replaces the general one, so each listener is checked by itself. */ -}}
{{- define "garam.checkMechanisms" -}}
{{- $settings := dict -}}
{{- range $key, $_ := .Values.secretConfig -}}{{- $_ := set $settings $key "secret" -}}{{- end -}}
{{- range $key, $value := .Values.config -}}
  {{- $_ := toString $value | trim | set $settings $key -}}
  {{- if and (hasSuffix "sasl.server.callback.handler.class" $key) (contains "Unsecured" (toString $value)) -}}
    {{- fail (printf "config: %s accepts unsigned tokens, so every client could log in as admin: remove it" $key) -}}
  {{- end -}}
{{- end -}}
{{- if not (dig "listener.name.internal.sasl.enabled.mechanisms" "PLAIN" $settings | regexMatch "PLAIN|^secret$") -}}
  {{- fail "listener.name.internal.sasl.enabled.mechanisms: add PLAIN, with which admin logs in" -}}
{{- end -}}
{{- $url := "sasl.oauthbearer.jwks.endpoint.url" -}}
{{- /* The HTTP listener has the logins of the internal one, unless it has a SASL key of its own. */ -}}
{{- $httpHasOwnKey := keys $settings | join " " | regexMatch "listener\\.name\\.garam_http\\.(\\S+\\.)?sasl\\." -}}
{{- range $listener, $hasGeneralMechanisms := dict "internal" true "external" (ne .Values.external.type "None") "controller" false "garam_http" $httpHasOwnKey -}}
  {{- $prefix := printf "listener.name.%s." $listener -}}
  {{- $general := ternary (join "," $.Values.sasl.mechanisms) "" (and $hasGeneralMechanisms $.Values.sasl.enabled) -}}
  {{- $offered := get $settings (print $prefix "sasl.enabled.mechanisms") | default $general | contains "OAUTHBEARER" -}}
  {{- $keySet := dig (print $prefix "oauthbearer." $url) (dig (print $prefix $url) (get $settings $url) $settings) $settings -}}
  {{- if and (not $keySet) (or $offered (hasKey $settings (print $prefix "oauthbearer.sasl.jaas.config"))) -}}
    {{- fail (printf "OAUTHBEARER needs %s in config, also for the listener %s: with unsigned tokens, every client could log in as admin" $url $listener) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkNetworkPolicy" -}}
{{- with .Values.networkPolicy -}}
{{- if and (not .enabled) (or .clients .http .external) -}}
  {{- fail "networkPolicy.clients, networkPolicy.http and networkPolicy.external need networkPolicy.enabled=true" -}}
{{- end -}}
{{- if and .clients (not $.Values.sasl.enabled) -}}
  {{- if and $.Values.console.enabled (not .http) -}}
    {{- fail "without SASL, every pod could use the console in spite of networkPolicy.clients: set networkPolicy.http too" -}}
  {{- end -}}
  {{- if and (ne $.Values.external.type "None") (not .external) -}}
    {{- fail "without SASL, every pod could use port 9094 in spite of networkPolicy.clients: set networkPolicy.external too" -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkMonitoring" -}}
{{- with .Values.monitoring -}}
{{- if and .rules.enabled (not .serviceMonitor.enabled) -}}
  {{- fail "monitoring.rules needs the labels of the chart's ServiceMonitor: set monitoring.serviceMonitor.enabled=true" -}}
{{- end -}}
{{- if and .rules.enabled (not (regexMatch "^([1-9]|10)s$" .serviceMonitor.interval)) -}}
  {{- fail "monitoring.rules compares samples within 20 seconds: set monitoring.serviceMonitor.interval to at most 10s" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "garam.checkExternal" -}}
{{- range append .Values.tls.extraNames .Values.external.host -}}
  {{- if and (contains ":" .) (not (regexMatch "^([0-9A-Fa-f{}id]*:){2,}[0-9A-Fa-f.{}id]*$" .)) -}}
    {{- fail (printf "%s is not a host name or an IP address: write external.host and tls.extraNames without a port" .) -}}
  {{- end -}}
{{- end -}}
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

{{- /* A broker with incomplete settings only warns, and starts without its object store. */ -}}
{{- define "garam.checkTieredStorage" -}}
{{- $keys := keys (.Values.config | default dict) (.Values.secretConfig | default dict) | sortAlpha -}}
{{- with .Values.tieredStorage -}}
{{- if .enabled -}}
  {{- if not (and .bucket (or .region .endpoint)) -}}
    {{- fail "tieredStorage needs a bucket, and a region or an endpoint" -}}
  {{- end -}}
  {{- range $keys -}}
    {{- if regexMatch "^(remote\\.log\\.storage\\.system\\.enable|rsm\\.config\\.(dir|key\\.prefix|storage\\.(root|backend\\.class|s3\\.(bucket\\.name|region|endpoint\\.url|path\\.style\\..*))))$" . -}}
      {{- fail (printf "with tieredStorage.enabled=true, the chart manages %s: remove it" .) -}}
    {{- end -}}
  {{- end -}}
  {{- $hasKey := or (has "rsm.config.storage.aws.access.key.id" $keys) (has "rsm.config.storage.aws.secret.access.key" $keys) -}}
  {{- if and .existingSecret $hasKey -}}
    {{- fail "tieredStorage.existingSecret and secretConfig both have an access key: remove one" -}}
  {{- end -}}
  {{- if ne (has "rsm.config.storage.aws.access.key.id" $keys) (has "rsm.config.storage.aws.secret.access.key" $keys) -}}
    {{- fail "tieredStorage needs both rsm.config.storage.aws.access.key.id and rsm.config.storage.aws.secret.access.key" -}}
  {{- end -}}
  {{- if eq (get ($.Values.config | default dict) "rsm.config.encryption.enabled" | toString | lower) "true" -}}
    {{- fail "Garam does not encrypt objects: remove rsm.config.encryption.enabled, and use the bucket's default encryption" -}}
  {{- end -}}
  {{- $hasVariable := toJson $.Values.extraEnv | regexMatch "\"AWS_(ACCESS_KEY_ID|WEB_IDENTITY_TOKEN_FILE|SHARED_CREDENTIALS_FILE|CONFIG_FILE)\"" -}}
  {{- $hasRole := toJson $.Values.serviceAccountAnnotations | regexMatch "/role-arn\":\"[^\"]" -}}
  {{- if not (or .existingSecret $hasRole $hasKey $hasVariable) -}}
    {{- fail "tieredStorage needs credentials, because brokers do not use the node's role: set tieredStorage.existingSecret, or eks.amazonaws.com/role-arn in serviceAccountAnnotations" -}}
  {{- end -}}
{{- else if or .bucket .prefix .region .endpoint .existingSecret -}}
  {{- fail "the values of tieredStorage need tieredStorage.enabled=true" -}}
{{- else if not (has "remote.log.storage.system.enable" $keys) -}}
  {{- range $.Values.topics -}}
    {{- if eq (get (.config | default dict) "remote.storage.enable" | toString | lower) "true" -}}
      {{- fail (printf "topics: %s is tiered, which needs tieredStorage.enabled=true" .name) -}}
    {{- end -}}
  {{- end -}}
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
