{{- /* (list $ COMPONENT ANNOTATIONS) */ -}}
{{- define "garam.podMetadata" -}}
{{- $ := first . -}}
labels:
  {{- include "garam.selector" $ | nindent 2 }}
  app.kubernetes.io/component: {{ index . 1 }}
  {{- range $name, $value := merge dict ($.Values.podLabels | default dict) ($.Values.commonLabels | default dict) }}
  {{ $name | quote }}: {{ toJson $value }}
  {{- end }}
annotations: {{ merge (last .) ($.Values.podAnnotations | default dict) | toJson }}
{{- end -}}

{{- /* The fields that all pods of the chart have. */ -}}
{{- define "garam.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
# The first process of a PID namespace ignores a SIGTERM that arrives before it has a handler.
shareProcessNamespace: true
{{- range $field, $value := dict "securityContext" .Values.podSecurityContext "nodeSelector" .Values.nodeSelector "tolerations" .Values.tolerations "priorityClassName" .Values.priorityClassName }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
- name: {{ quote . }}
{{- end }}
{{- end }}
{{- end -}}

{{- /* The fields that all containers have. */ -}}
{{- define "garam.container" -}}
image: {{ print .Values.image.repository ":" .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{- /* The sources of a projected volume with the login to the API server. Only the containers that need it mount it. */ -}}
{{- define "garam.tokenSources" -}}
- serviceAccountToken: {path: kubernetes/token}
- configMap:
    name: kube-root-ca.crt
    items: [{key: ca.crt, path: kubernetes/ca.crt}]
{{- end -}}

{{- /* (list $ COMMAND OPTIONS): the spec of a pod that runs a script as admin. The option `applies` adds what
scripts/apply.sh needs. With `optional`, the pod starts even if the release's other resources do not exist yet. */ -}}
{{- define "garam.adminPod" -}}
{{- $ := first . -}}
{{- $name := include "garam.name" $ -}}
{{- $applies := has "applies" (last .) -}}
{{- $optional := has "optional" (last .) -}}
{{ include "garam.pod" $ }}
restartPolicy: Never
{{- if $applies }}
serviceAccountName: {{ $name }}-apply
{{- end }}
containers:
- name: admin
  {{- include "garam.container" $ | nindent 2 }}
  command: {{ index . 1 | toJson }}
  resources: {{ $.Values.jobResources | default dict | toJson }}
  volumeMounts:
  - {name: chart, mountPath: /chart}
  - {name: generated, mountPath: /etc/kafka}
  - {name: secrets, mountPath: /secrets}
  {{- if $.Values.tls.enabled }}
  - {name: tls, mountPath: /tls}
  {{- end }}
volumes:
- name: chart
  configMap: {name: {{ $name }}, optional: {{ $optional }}}
- name: generated
  emptyDir: {medium: Memory}
{{- if $.Values.tls.enabled }}
- name: tls
  secret:
    secretName: {{ include "garam.trustSecret" $ | quote }}
    optional: {{ $optional }}
    items: [{key: ca.crt, path: ca.crt}]
{{- end }}
- name: secrets
  projected:
    defaultMode: 288  # 0440
    sources:
    {{- if $.Values.sasl.enabled }}
    - secret:
        name: {{ include "garam.credentialsSecret" $ | quote }}
        optional: {{ $optional }}
        items: [{key: admin-password, path: admin-password}]
    {{- end }}
    {{- if $applies }}
    {{- include "garam.tokenSources" $ | nindent 4 }}
    {{- range include "garam.users" $ | fromJsonArray }}
    - secret:
        name: {{ include "garam.userSecret" (list $ .) | quote }}
        items: [{key: password, path: "users/{{ .name }}"}]
    {{- end }}
    {{- end }}
{{- end -}}
