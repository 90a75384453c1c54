{{- /* (list $ NAME EVENTS COMMAND OPTIONS) */ -}}
{{- define "garam.job" }}
{{- $ := first . }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "garam.metadata" (list $ (print "-" (index . 1))) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ index . 2 }}
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 2
  ttlSecondsAfterFinished: 86400
  # The scripts exit with 3 if another attempt cannot help.
  podFailurePolicy:
    rules: [{action: FailJob, onExitCodes: {operator: In, values: [3]}, onPodConditions: []}]
  template:
    metadata:
      {{- include "garam.podMetadata" (list $ "job" dict) | nindent 6 }}
    spec:
      {{- include "garam.adminPod" (list $ (index . 3) (last .)) | nindent 6 }}
{{- end -}}

{{- /* Under another name, the next Job would find no installed revision, and the brokers would get empty volumes. */ -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $selected := .spec.selector.matchLabels | default dict | toJson }}
  {{- if and (eq $selected (include "garam.brokerSelector" $ | fromYaml | toJson)) (ne .metadata.name (include "garam.name" $)) }}
    {{- fail (printf "the volumes are named after the StatefulSet, so it cannot be renamed: set fullnameOverride=%s" .metadata.name) }}
  {{- end }}
{{- end }}

{{- /* This Job runs the script of the installed revision. Argo CD also runs it before the installation. */ -}}
{{- $prepare := printf "[[ ! -e /chart/prepare.sh ]] || exec bash /chart/prepare.sh %d '%s' %s" (int .Values.replicas) (include "garam.security" .) (include "garam.podChecksum" .) }}
{{- include "garam.job" (list . "prepare" "pre-upgrade,pre-rollback" (list "bash" "-c" $prepare) (list "optional")) }}
{{- include "garam.job" (list . "apply" "post-install,post-upgrade,post-rollback" (list "bash" "/chart/apply.sh") (list "applies")) }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "garam.name" . }}-test
  namespace: {{ quote .Release.Namespace }}
  {{- include "garam.podMetadata" (list . "test" (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation")) | nindent 2 }}
spec:
  {{- include "garam.adminPod" (list . (list "bash" "/chart/test.sh") list) | nindent 2 }}
