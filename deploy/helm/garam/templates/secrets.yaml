{{- /* A generated Secret keeps its contents through `lookup`, and outlives the release, as the volumes do. Those that
brokers share are immutable, so that a tool without `lookup` fails instead of replacing them. */ -}}
{{- $name := include "garam.name" . -}}

{{- /* (list $ SUFFIX DATA IMMUTABLE) */ -}}
{{- define "garam.secret" }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "garam.metadata" (slice . 0 2) | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: {{ last . }}
data: {{ index . 2 | toJson }}
{{- end -}}

{{- if include "garam.hasAuthority" . }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (print $name "-authority")).data }}
{{- if not $data }}
{{- $authority := genCA (print $name " authority") 3650 }}
{{- $data = dict "tls.crt" (b64enc $authority.Cert) "tls.key" (b64enc $authority.Key) }}
{{- end }}
{{- include "garam.secret" (list . "-authority" $data true) }}
{{- include "garam.secret" (list . "-ca" (dict "ca.crt" (index $data "tls.crt")) true) }}
{{- end }}

{{- if and (include "garam.isSecured" .) (not .Values.credentials.existingSecret) }}
{{- $new := dict "admin-password" (randAlphaNum 32 | b64enc) "peer-secret" (randAlphaNum 48 | b64enc) }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (print $name "-credentials")).data | default $new }}
{{- include "garam.secret" (list . "-credentials" $data true) }}
{{- end }}

{{- range include "garam.users" . | fromJsonArray }}
{{- if not .existingSecret }}
{{- $before := lookup "v1" "Secret" $.Release.Namespace (include "garam.userSecret" (list $ .)) }}
{{- $password := dig "data" "password" "" $before | default (randAlphaNum 32 | b64enc) }}
{{- include "garam.secret" (list $ (print "-user-" .name) (dict "username" (b64enc .name) "password" $password) false) }}
{{- end }}
{{- end }}
