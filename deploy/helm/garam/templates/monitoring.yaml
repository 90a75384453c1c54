{{- $name := include "garam.name" . -}}
{{- with .Values.monitoring.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "garam.metadata" (list $ "" .labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "garam.brokerSelector" $ | nindent 6 }}
  endpoints:
  - port: http
    interval: {{ .interval }}
    {{- if $.Values.tls.enabled }}
    scheme: https
    tlsConfig:
      serverName: {{ include "garam.service" $ }}
      ca: {secret: {name: {{ include "garam.trustSecret" $ | quote }}, key: ca.crt}}
    {{- end }}
    {{- if $.Values.sasl.enabled }}
    {{- $secret := include "garam.userSecret" (list $ (dict "name" "prometheus" "existingSecret" .existingSecret)) | quote }}
    basicAuth:
      username: {name: {{ $secret }}, key: username}
      password: {name: {{ $secret }}, key: password}
    {{- end }}
    relabelings:
    # The dashboards and alerts need this job, and an instance that outlives a pod's address.
    - {action: replace, targetLabel: job, replacement: kafka}
    - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- end }}

{{- with .Values.monitoring.rules }}
{{- if .enabled }}
{{- $groups := ($.Files.Get "monitoring/prometheus/alerts.yml" | fromYaml).groups | required "the chart lacks its link to deploy/monitoring" }}
{{- range $groups }}
{{- range .rules }}
{{- if hasKey . "for" }}{{ $_ := set . "for" $.Values.monitoring.rules.for }}{{ end }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "garam.metadata" (list $ "" .labels) | nindent 2 }}
spec:
  groups:
  # A pod that is missing or not scheduled is no target, so Prometheus would not report it as down.
  - name: pods
    rules:
    {{- range int $.Values.replicas | until }}
    - record: up
      expr: 0 * absent(up{job="kafka", namespace="{{ $.Release.Namespace }}", instance="{{ $name }}-{{ . }}", endpoint="http"})
      labels: {endpoint: missing}
    {{- end }}
  {{- toYaml $groups | nindent 2 }}
{{- end }}
{{- end }}

{{- with .Values.monitoring.dashboards }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "garam.metadata" (list $ "-dashboards" .labels) | nindent 2 }}
data:
  {{- range $path, $_ := $.Files.Glob "monitoring/grafana/dashboards/*.json" }}
  garam-{{ base $path }}: {{ $.Files.Get $path | toJson }}
  {{- else }}
  {{- fail "the chart lacks its link to deploy/monitoring" }}
  {{- end }}
{{- end }}
{{- end }}
