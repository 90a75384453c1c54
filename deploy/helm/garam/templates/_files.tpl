{{- /* The files of the ConfigMap. None of them may contain a secret. */ -}}

{{- /* The settings that all brokers share. scripts/configure.sh adds each broker's own, and the secret ones. */ -}}
{{- define "garam.properties" -}}
{{- $protocol := include "garam.protocol" . -}}
{{- $external := ne .Values.external.type "None" -}}
listeners=INTERNAL://:9092,CONTROLLER://:9190{{ if $external }},EXTERNAL://:9094{{ end }}
listener.security.protocol.map=INTERNAL:{{ $protocol }},CONTROLLER:{{ $protocol }},EXTERNAL:{{ $protocol }},GARAM_HTTP:{{ $protocol }}
inter.broker.listener.name=INTERNAL
controller.listener.names=CONTROLLER
{{- if .Values.tls.enabled }}
{{- $directory := ternary "/tls" "/etc/kafka" (ne .Values.tls.existingSecret "") }}
ssl.keystore.type=PEM
ssl.keystore.location={{ $directory }}/tls.crt
ssl.key.location={{ $directory }}/tls.key
ssl.truststore.type=PEM
ssl.truststore.location=/tls/ca.crt
{{- end }}
{{- if .Values.sasl.enabled }}
sasl.enabled.mechanisms={{ join "," .Values.sasl.mechanisms }}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin{{ range .Values.sasl.superUsers }};User:{{ trimPrefix "User:" . | include "garam.property" }}{{ end }}
{{- end }}
{{- if .Values.console.enabled }}
garam.console.mode={{ .Values.console.mode }}
garam.console.urls={{ join "," .Values.console.urls | include "garam.property" }}
{{- end }}
{{- if include "garam.isTiered" . }}
{{- with .Values.tieredStorage }}
remote.log.storage.system.enable=true
{{- range $key, $value := dict "storage.s3.bucket.name" .bucket "storage.s3.region" .region "storage.s3.endpoint.url" .endpoint "key.prefix" .prefix }}
{{- if $value }}
rsm.config.{{ $key }}={{ include "garam.property" $value }}
{{- end }}
{{- end }}
{{- if kindIs "bool" .pathStyle }}
rsm.config.storage.s3.path.style.access.enabled={{ .pathStyle }}
{{- end }}
{{- end }}
{{- end }}
{{- $config := dict "garam.shutdown.wait.ms" -1 "garam.shutdown.max.ms" 20000 }}
{{- range $key, $value := .Values.config }}{{ $_ := set $config $key $value }}{{ end }}
{{- range $key, $value := $config }}
{{ $key }}={{ include "garam.property" $value }}
{{- end }}
{{ end -}}

{{- /* The values that the scripts read. The schema allows no quotes in them. */ -}}
{{- define "garam.values" -}}
NAME='{{ include "garam.name" . }}'
NAMESPACE='{{ .Release.Namespace }}'
SERVICE='{{ include "garam.service" . }}'
POD_DOMAIN='{{ include "garam.podDomain" . }}'
PROTOCOL='{{ include "garam.protocol" . }}'
SECURITY='{{ include "garam.security" . }}'
EXTRA_NAMES='{{ join " " .Values.tls.extraNames }}'
RACK_LABEL='{{ if .Values.racks.enabled }}{{ .Values.racks.nodeLabel }}{{ end }}'
{{- with .Values.external }}
EXTERNAL_TYPE='{{ .type }}'
EXTERNAL_HOST='{{ .host }}'
EXTERNAL_PORT={{ int .port }}
FIRST_NODE_PORT={{ int .firstNodePort }}
{{- end }}
{{ end -}}

{{- /* The values whose change does not restart the brokers. */ -}}
{{- define "garam.scale" -}}
REPLICAS={{ int .Values.replicas }}
REBALANCE={{ .Values.rebalance }}
POD_CHECKSUM={{ include "garam.podChecksum" . }}
{{ end -}}

{{- /* The users and topics, as calls of the functions in scripts/users.sh and scripts/topics.sh. */ -}}
{{- define "garam.declared" -}}
{{- $users := include "garam.users" . | fromJsonArray -}}
USERS='{{ range $users }}{{ .name }} {{ end }}'
TOPIC_SETTINGS='{{ range $topic := .Values.topics }}{{ range $key, $_ := .config }}{{ $topic.name }}:{{ $key }} {{ end }}{{ end }}'

declared_acls() {
  :
  {{- /* Denials come first, so that no allowance applies without them. */}}
  {{- range $permission := list "deny" "allow" }}
  {{- range $user := $users }}
  {{- range .acls }}
  {{- if eq $permission (ternary "deny" "allow" (default false .deny)) }}
  add_acl {{ $permission }} {{ $user.name }} {{ join "," .operations }}
    {{- range .resources }} {{ include "garam.word" . }}{{ end }}
    {{- range .hosts }} --host={{ . }}{{ end }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- end }}
}

declared_topics() {
  :
  {{- range .Values.topics }}
  apply_topic {{ .name }} {{ int .partitions }} {{ int .replicas }}
    {{- range $key, $value := .config }} {{ $key }}={{ include "garam.word" $value }}{{ end }}
  {{- end }}
}
{{ end -}}
