{{- $name := include "garam.name" . -}}
{{- $startFiles := list (include "garam.properties" .) (include "garam.values" .) (.Files.Get "scripts/common.sh") (.Files.Get "scripts/configure.sh") -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "garam.metadata" (list . "") | nindent 2 }}
  annotations:
    garam/storage: {{ toJson .Values.storage | quote }}
spec:
  serviceName: {{ $name }}-brokers
  replicas: {{ int .Values.replicas }}
  podManagementPolicy: Parallel  # The first broker needs the others to become ready.
  selector:
    matchLabels:
      {{- include "garam.brokerSelector" . | nindent 6 }}
  template:
    metadata:
      {{- $annotations := dict "checksum/config" (toJson $startFiles | sha256sum) "kubectl.kubernetes.io/default-container" "garam" }}
      {{- /* A pod gets its web identity when it is created. */}}
      {{- with .Values.serviceAccountAnnotations }}{{ $_ := toJson . | sha256sum | set $annotations "checksum/service-account" }}{{ end }}
      {{- include "garam.podMetadata" (list . "broker" $annotations) | nindent 6 }}
    spec:
      {{- include "garam.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      # A year: after SIGTERM, a broker keeps serving until the other brokers can do without it.
      terminationGracePeriodSeconds: 31536000
      {{- $brokers := dict "matchLabels" (include "garam.brokerSelector" . | fromYaml) }}
      {{- $onNode := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $brokers }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $onNode }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $onNode }}}]
          {{- end }}
      topologySpreadConstraints:
      - topologyKey: {{ quote .Values.racks.nodeLabel }}
        maxSkew: 1
        whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq .Values.spread.zones "required") }}
        labelSelector: {{ toJson $brokers }}
      initContainers:
      - name: configure
        {{- include "garam.container" . | nindent 8 }}
        command: [bash, /chart/configure.sh]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: NODE_ADDRESS, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        resources: {{ .Values.jobResources | default dict | toJson }}
        volumeMounts:
        - {name: chart, mountPath: /chart}
        - {name: generated, mountPath: /etc/kafka}
        - {name: secrets, mountPath: /secrets}
        {{- if .Values.tls.enabled }}
        - {name: tls, mountPath: /tls}
        {{- end }}
      containers:
      - name: garam
        {{- include "garam.container" . | nindent 8 }}
        ports:
        - {name: kafka, containerPort: 9092}
        - {name: brokers, containerPort: 9190}
        - {name: http, containerPort: 9644}
        {{- if ne .Values.external.type "None" }}
        - {name: external, containerPort: 9094}
        {{- end }}
        env:
        - {name: KAFKA_GARAM_HTTP_LISTENER, value: ":9644"}
        # For `kubectl exec POD -- garam …`.
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: GARAM_BROKERS, value: "$(POD_NAME).{{ include "garam.podDomain" . }}:9092,{{ include "garam.service" . }}:9092"}
        - {name: GARAM_COMMAND_CONFIG, value: /etc/kafka/admin.properties}
        {{- range .Values.extraEnv }}
        - {{ toJson . }}
        {{- end }}
        resources: {{ .Values.resources | default dict | toJson }}
        startupProbe:
          httpGet: {path: /health, port: http}
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 900
          terminationGracePeriodSeconds: 10
        livenessProbe:
          httpGet: {path: /health, port: http}
          periodSeconds: 10
          timeoutSeconds: 5
          terminationGracePeriodSeconds: 10
        readinessProbe:
          httpGet: {path: /serving, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts:
        - {name: data, mountPath: /var/lib/kafka/data}
        - {name: generated, mountPath: /etc/kafka, readOnly: true}
        {{- if .Values.tls.enabled }}
        - {name: tls, mountPath: /tls}  # Without subPath, so that Kubernetes updates the files.
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
      volumes:
      - name: chart
        configMap: {name: {{ $name }}}
      - name: generated
        emptyDir: {medium: Memory}
      {{- if .Values.tls.enabled }}
      - name: tls
        secret:
          secretName: {{ include "garam.trustSecret" . | quote }}
          defaultMode: 288  # 0440
          items:
          - {key: ca.crt, path: ca.crt}
          {{- if .Values.tls.existingSecret }}
          - {key: tls.crt, path: tls.crt}
          - {key: tls.key, path: tls.key}
          {{- end }}
      {{- end }}
      # Only the init container mounts this volume.
      - name: secrets
        projected:
          defaultMode: 288
          sources:
          {{- if include "garam.isSecured" . }}
          - secret:
              name: {{ include "garam.credentialsSecret" . | quote }}
              items:
              - {key: peer-secret, path: config/garam.peer.secret}
              {{- if .Values.sasl.enabled }}
              - {key: admin-password, path: admin-password}
              {{- end }}
          {{- end }}
          {{- if include "garam.hasAuthority" . }}
          - secret:
              name: {{ $name }}-authority
              items: [{key: tls.key, path: authority.key}]
          {{- end }}
          {{- with (.Values.tieredStorage).existingSecret }}
          - secret:
              name: {{ quote . }}
              items:
              - {key: access-key-id, path: config/rsm.config.storage.aws.access.key.id}
              - {key: secret-access-key, path: config/rsm.config.storage.aws.secret.access.key}
          {{- end }}
          {{- range $key, $source := .Values.secretConfig }}
          - secret:
              name: {{ quote $source.name }}
              items: [{key: {{ quote $source.key }}, path: config/{{ $key }}}]
          {{- end }}
          {{- if or .Values.racks.enabled (include "garam.readsService" .) }}
          {{- include "garam.tokenSources" . | nindent 10 }}
          {{- end }}
      {{- range .Values.extraVolumes }}
      - {{ toJson . }}
      {{- end }}
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .Values.storage.className }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources:
        requests: {storage: {{ .Values.storage.size }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "garam.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "garam.brokerSelector" . | nindent 6 }}
