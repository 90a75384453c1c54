{{- include "garam.check" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "garam.metadata" (list . "") | nindent 2 }}
data:
  {{- dict
    "server.properties" (include "garam.properties" .)
    "values.sh" (include "garam.values" .)
    "scale.sh" (include "garam.scale" .)
    "declared.sh" (include "garam.declared" .) | toYaml | nindent 2 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
---
# scripts/apply.sh records here what it has applied. Like the volumes, the record outlives the release.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "garam.metadata" (list . "-applied") | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
