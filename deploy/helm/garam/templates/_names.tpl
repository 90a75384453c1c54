{{- define "garam.name" -}}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-garam") (contains "garam" .Release.Name)) -}}
{{- end -}}

{{- define "garam.selector" -}}
app.kubernetes.io/name: garam
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "garam.brokerSelector" -}}
{{ include "garam.selector" . }}
app.kubernetes.io/component: broker
{{- end -}}

{{- /* (list $ SUFFIX [LABELS]): the name, namespace and labels of a resource. */ -}}
{{- define "garam.metadata" -}}
{{- $ := first . -}}
name: {{ include "garam.name" $ }}{{ index . 1 }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "garam.selector" $ | nindent 2 }}
  app.kubernetes.io/managed-by: {{ $.Release.Service }}
  helm.sh/chart: {{ print $.Chart.Name "-" $.Chart.Version | replace "+" "_" }}
  {{- range $name, $value := merge dict (first (slice . 2) | default dict) ($.Values.commonLabels | default dict) }}
  {{ $name | quote }}: {{ toJson $value }}
  {{- end }}
{{- end -}}

{{- /* The name by which clients in Kubernetes find the brokers. */ -}}
{{- define "garam.service" -}}
{{ include "garam.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "garam.podDomain" -}}
{{ include "garam.name" . }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "garam.protocol" -}}
{{ if .Values.sasl.enabled }}SASL_{{ end }}{{ ternary "SSL" "PLAINTEXT" .Values.tls.enabled }}
{{- end -}}

{{- /* The conditions below are empty if they do not hold. */ -}}
{{- define "garam.isSecured" -}}
{{ if or .Values.tls.enabled .Values.sasl.enabled }}yes{{ end }}
{{- end -}}

{{- define "garam.hasAuthority" -}}
{{ if and .Values.tls.enabled (not .Values.tls.existingSecret) }}yes{{ end }}
{{- end -}}

{{- /* `helm upgrade --reuse-values` can leave the whole section out. */ -}}
{{- define "garam.isTiered" -}}
{{ if (.Values.tieredStorage).enabled }}yes{{ end }}
{{- end -}}

{{- /* Whether a broker learns its external host or port from its Service. */ -}}
{{- define "garam.readsService" -}}
{{- with .Values.external -}}
{{ if or (and (eq .type "LoadBalancer") (not .host)) (and (eq .type "NodePort") (not .firstNodePort)) }}yes{{ end }}
{{- end -}}
{{- end -}}

{{- /* Brokers that differ in this cannot connect to each other. */ -}}
{{- define "garam.security" -}}
{{ include "garam.protocol" . }}{{ if include "garam.hasAuthority" . }} with generated certificates{{ end }}
{{- end -}}

{{- /* It changes if and only if the brokers restart. */ -}}
{{- define "garam.podChecksum" -}}
{{ (include (print .Template.BasePath "/statefulset.yaml") . | fromYaml).spec.template | required "no pod template" | toJson | sha256sum }}
{{- end -}}

{{- define "garam.credentialsSecret" -}}
{{ .Values.credentials.existingSecret | default (print (include "garam.name" .) "-credentials") }}
{{- end -}}

{{- /* The Secret that has ca.crt. */ -}}
{{- define "garam.trustSecret" -}}
{{ .Values.tls.existingSecret | default (print (include "garam.name" .) "-ca") }}
{{- end -}}

{{- /* (list $ USER) */ -}}
{{- define "garam.userSecret" -}}
{{ (last .).existingSecret | default (print (include "garam.name" (first .)) "-user-" (last .).name) }}
{{- end -}}

{{- /* The declared users and that of Prometheus, as a JSON array. */ -}}
{{- define "garam.users" -}}
{{- $users := .Values.users | default list -}}
{{- if and .Values.sasl.enabled .Values.monitoring.serviceMonitor.enabled -}}
{{- $acl := dict "operations" (list "describe") "resources" (list "cluster") -}}
{{- $users = append $users (dict "name" "prometheus" "existingSecret" .Values.monitoring.serviceMonitor.existingSecret "acls" (list $acl)) -}}
{{- end -}}
{{ toJson $users }}
{{- end -}}

{{- /* A value as text. Helm would print a large integer as 1e+09. */ -}}
{{- define "garam.text" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end -}}

{{- /* A value as one word of the shell. */ -}}
{{- define "garam.word" -}}
'{{ include "garam.text" . | replace "'" "'\\''" }}'
{{- end -}}

{{- /* A value of a properties file. */ -}}
{{- define "garam.property" -}}
{{ include "garam.text" . | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" }}
{{- end -}}
