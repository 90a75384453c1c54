{{- if .Values.networkPolicy.enabled }}
{{- $brokers := dict "matchLabels" (include "garam.brokerSelector" . | fromYaml) }}
{{- $release := dict "matchLabels" (include "garam.selector" . | fromYaml) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "garam.metadata" (list . "") | nindent 2 }}
spec:
  podSelector: {{ toJson $brokers }}
  policyTypes: [Ingress]
  ingress:
  - ports: [{port: 9190}]
    from: [{podSelector: {{ toJson $brokers }}}]
  - ports: [{port: 9092}]
    {{- with .Values.networkPolicy.clients }}
    from: {{ append . (dict "podSelector" $release) | toJson }}
    {{- end }}
  - ports: [{port: 9644}]
    {{- with .Values.networkPolicy.http }}
    from: {{ toJson . }}
    {{- end }}
  {{- if ne .Values.external.type "None" }}
  - ports: [{port: 9094}]
    {{- with .Values.networkPolicy.external }}
    from: {{ toJson . }}
    {{- end }}
  {{- end }}
{{- end }}
