apiVersion: v1
kind: Service
metadata:
  {{- include "garam.metadata" (list . "") | nindent 2 }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector:
    {{- include "garam.brokerSelector" . | nindent 4 }}
  ports:
  - {name: kafka, port: 9092}
  - {name: http, port: 9644}
---
# Gives each broker a DNS name. Brokers must find each other before they are ready, and while they wait to stop.
apiVersion: v1
kind: Service
metadata:
  {{- include "garam.metadata" (list . "-brokers" (dict "app.kubernetes.io/component" "broker")) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "garam.brokerSelector" . | nindent 4 }}
  ports:
  - {name: kafka, port: 9092}
  - {name: brokers, port: 9190}
  - {name: http, port: 9644}
{{- with .Values.external }}
{{- range $id := ternary 0 (int $.Values.replicas) (eq .type "None") | until }}
{{- with $.Values.external }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "garam.metadata" (list $ (printf "-%d-external" $id) (dict "app.kubernetes.io/component" "external")) | nindent 2 }}
  annotations: {{ toJson .annotations | replace "{id}" (toString $id) }}
spec:
  type: {{ .type }}
  externalTrafficPolicy: {{ .trafficPolicy }}
  # A broker leads partitions before it is ready, and while it waits to stop.
  publishNotReadyAddresses: true
  {{- with .loadBalancerClass }}
  loadBalancerClass: {{ toJson . }}
  {{- end }}
  {{- with .sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "garam.brokerSelector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "garam.name" $ }}-{{ $id }}
  ports:
  - name: kafka
    port: {{ int .port }}
    targetPort: 9094
    {{- with .firstNodePort }}
    nodePort: {{ add . $id }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
