{{- $name := include "garam.name" . -}}

{{- /* (list $ SUFFIX RULE): a Role for the service account of the same name. */ -}}
{{- define "garam.role" }}
{{- $ := first . }}
{{- $name := print (include "garam.name" $) (index . 1) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "garam.metadata" (slice . 0 2) | nindent 2 }}
rules: [{{ merge (last .) (dict "apiGroups" (list "")) | toJson }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "garam.metadata" (slice . 0 2) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $.Release.Namespace }}}]
{{- end -}}

{{- range list "" "-apply" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "garam.metadata" (list $ .) | nindent 2 }}
  {{- if and (eq . "") $.Values.serviceAccountAnnotations }}
  annotations: {{ toJson $.Values.serviceAccountAnnotations }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}

{{- include "garam.role" (list . "-apply" (dict "resources" (list "configmaps") "resourceNames" (list (print $name "-applied")) "verbs" (list "get" "patch"))) }}

{{- if include "garam.readsService" . }}
{{- $services := list }}
{{- range int .Values.replicas | until }}{{ $services = append $services (printf "%s-%d-external" $name .) }}{{ end }}
{{- include "garam.role" (list . "" (dict "resources" (list "services") "resourceNames" $services "verbs" (list "get"))) }}
{{- end }}

{{- if .Values.racks.enabled }}
{{- $clusterName := printf "%s:%s" .Release.Namespace $name | quote }}
{{- $labels := merge (include "garam.selector" . | fromYaml) (.Values.commonLabels | default dict) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}
  labels: {{ toJson $labels }}
rules: [{apiGroups: [""], resources: [nodes], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}
  labels: {{ toJson $labels }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $clusterName }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}]
{{- end }}
