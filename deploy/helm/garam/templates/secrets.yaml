{{- /* A generated Secret keeps its contents through `lookup`, and outlives the release, as the volumes do. Those that
brokers share are immutable, so that a tool without `lookup` fails instead of replacing them. */ -}}
{{- $name := include "garam.name" . -}}

{{- /* (list $ SUFFIX DATA) */ -}}
{{- define "garam.secret" }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "garam.metadata" (slice . 0 2) | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
immutable: true
data: {{ index . 2 | toJson }}
{{- end -}}

{{- if include "garam.hasAuthority" . }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (print $name "-authority")).data }}
{{- if not $data }}
{{- $authority := genCA (print $name " authority") 3650 }}
{{- $data = dict "tls.crt" (b64enc $authority.Cert) "tls.key" (b64enc $authority.Key) }}
{{- end }}
{{- include "garam.secret" (list . "-authority" $data) }}
{{- include "garam.secret" (list . "-ca" (dict "ca.crt" (index $data "tls.crt"))) }}
{{- end }}

{{- if and (include "garam.isSecured" .) (not .Values.credentials.existingSecret) }}
{{- $new := dict "admin-password" (randAlphaNum 32 | b64enc) "peer-secret" (randAlphaNum 48 | b64enc) }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (print $name "-credentials")).data | default $new }}
{{- include "garam.secret" (list . "-credentials" $data) }}
{{- end }}

{{- /* A hook creates a user's Secret once. If the Secret were part of a revision, a rollback would restore an old password. */ -}}
{{- range include "garam.users" . | fromJsonArray }}
{{- if not (or .existingSecret (lookup "v1" "Secret" $.Release.Namespace (include "garam.userSecret" (list $ .)))) }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "garam.metadata" (list $ (print "-user-" .name)) | nindent 2 }}
  annotations: {helm.sh/hook: "pre-install,pre-upgrade"}
data: {{ dict "username" (b64enc .name) "password" (randAlphaNum 32 | b64enc) | toJson }}
{{- end }}
{{- end }}
