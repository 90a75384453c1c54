# Three brokers: kafka:9092 for the pods of the cluster. See docs/kubernetes.md#without-helm.
#
#   kubectl apply --filename deploy/kubernetes/garam.yaml
#
# Needs Kubernetes 1.28 (for the pod-index label) and the image `garam` on the nodes or in a registry.
apiVersion: v1
kind: Service
metadata:
  name: kafka
  labels: {app: garam}
spec:
  selector: {app: garam}
  ports:
  - {name: kafka, port: 9092}
---
# A headless service that gives each broker a DNS name, for clients and the other brokers.
apiVersion: v1
kind: Service
metadata:
  name: garam
  labels: {app: garam}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # Brokers must find each other before they are ready, and while they wait to stop.
  selector: {app: garam}
  ports:
  - {name: kafka, port: 9092}
  - {name: brokers, port: 9190}
  - {name: metrics, port: 9644}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: garam
  labels: {app: garam}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: garam}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: garam
  labels: {app: garam}
spec:
  serviceName: garam
  replicas: 3
  podManagementPolicy: Parallel  # The first broker needs a second one to become ready.
  selector:
    matchLabels: {app: garam}
  template:
    metadata:
      labels: {app: garam}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9644"}
    spec:
      # A year: after SIGTERM, a broker keeps serving until the other brokers can do without it.
      terminationGracePeriodSeconds: 31536000
      # The first process of a PID namespace ignores a SIGTERM that arrives before it has a handler.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {app: garam}
      containers:
      - name: garam
        image: garam
        imagePullPolicy: IfNotPresent
        ports:
        - {name: kafka, containerPort: 9092}
        - {name: brokers, containerPort: 9190}
        - {name: metrics, containerPort: 9644}
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - name: KAFKA_NODE_ID
          valueFrom:
            fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
        # The brokers that form the cluster. Further pods join without being listed.
        - name: KAFKA_CONTROLLER_QUORUM_VOTERS
          value: 0@garam-0.garam:9190,1@garam-1.garam:9190,2@garam-2.garam:9190
        - name: KAFKA_CONTROLLER_LISTENER_NAMES
          value: CONTROLLER
        - name: KAFKA_LISTENERS
          value: PLAINTEXT://:9092,CONTROLLER://:9190
        # Pods of every namespace can resolve this name, whatever the cluster's domain is.
        - name: KAFKA_ADVERTISED_LISTENERS
          value: PLAINTEXT://$(POD_NAME).garam.$(POD_NAMESPACE).svc:9092
        - name: KAFKA_GARAM_HTTP_LISTENER
          value: ":9644"
        - name: KAFKA_GARAM_SHUTDOWN_MAX_MS
          value: "20000"
        - name: KAFKA_GARAM_SHUTDOWN_WAIT_MS
          value: "-1"
        resources:
          requests: {cpu: 250m, memory: 512Mi}
          limits: {memory: 1Gi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        startupProbe:
          httpGet: {path: /health, port: metrics}
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 900
          terminationGracePeriodSeconds: 10
        livenessProbe:
          httpGet: {path: /health, port: metrics}
          periodSeconds: 10
          timeoutSeconds: 5
          terminationGracePeriodSeconds: 10
        readinessProbe:
          httpGet: {path: /serving, port: metrics}
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts:
        - {name: data, mountPath: /var/lib/kafka/data}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 10Gi}
