# The values of Garam's chart. docs/kubernetes.md explains them.

# The number of brokers: 1, or at least 3.
replicas: 3

image:
  repository: garam
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []  # The names of Secrets.

# The name of the StatefulSet and the Service. Default: the release's name, and "-garam" unless it contains "garam".
fullnameOverride: ""
clusterDomain: cluster.local
commonLabels: {}  # For the chart's resources and pods, but not the volumes.
serviceAnnotations: {}  # For the Service of clients in Kubernetes.
serviceAccountAnnotations: {}  # For the brokers' ServiceAccount, such as eks.amazonaws.com/role-arn.

# Each broker's volume. Kubernetes does not allow changing these values.
storage:
  size: 10Gi
  className: ""  # Default: the cluster's default class.

# The S3 bucket of the topics that have remote.storage.enable=true (docs/tiered-storage.md).
tieredStorage:
  enabled: false
  bucket: ""
  prefix: ""  # The path in the bucket under which all objects are stored.
  region: ""
  endpoint: ""  # The URL of an S3-compatible server. Default: Amazon S3 in the region.
  pathStyle: auto  # true, false or auto: whether the bucket is part of the path, and not of the host name.
  # A Secret with access-key-id and secret-access-key. For a web identity, set serviceAccountAnnotations instead.
  existingSecret: ""

# A broker sizes its caches by the memory limit.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 1Gi}

# Broker settings (docs/broker-configs.md), such as `log.retention.hours: 72`. A change restarts the brokers in turn.
config: {}
# Broker settings from Secrets, such as `garam.console.bearer.auth.token: {name: registry, key: token}`.
secretConfig: {}

tls:
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. Default: the chart generates an authority.
  existingSecret: ""
  # More host names and IP addresses for generated certificates.
  extraNames: []

# Logins and ACLs.
sasl:
  enabled: true
  mechanisms: [PLAIN, SCRAM-SHA-256, SCRAM-SHA-512]
  superUsers: []  # Besides admin.

credentials:
  # A Secret with admin-password, and peer-secret for logins between brokers. Default: the chart generates both.
  existingSecret: ""

# Access from outside Kubernetes, through one Service for each broker. In host and annotations, {id} is the broker's ID.
external:
  type: None  # None, NodePort or LoadBalancer.
  # The advertised host, such as kafka-{id}.example.com. Default: the address of the pod's node or of its load balancer.
  host: ""
  # NodePort: the port of broker 0, after which the other brokers' follow. With 0, Kubernetes chooses the ports.
  firstNodePort: 0
  # LoadBalancer: its port, its class, and the networks that may connect.
  port: 9094
  loadBalancerClass: ""
  sourceRanges: []  # They do not restrict the node ports that Kubernetes also opens.
  trafficPolicy: Cluster  # With Local, brokers see the clients' addresses.
  annotations: {}

# Takes broker.rack from a label of the pod's node. Installing it needs the right to create a ClusterRole.
racks:
  enabled: false
  nodeLabel: topology.kubernetes.io/zone

# Whether brokers are spread over nodes and zones: preferred or required.
spread:
  nodes: preferred
  zones: preferred

# Whether raising `replicas` moves existing partitions to the new brokers.
rebalance: true

console:
  enabled: true
  mode: read-write  # metadata, read-only or read-write.
  urls: []  # The URLs at which browsers reach it, unless they use localhost or an IP address.

# Only brokers reach the port between brokers. The lists are peers of a NetworkPolicy; an empty one allows everybody.
networkPolicy:
  enabled: true
  clients: []  # Port 9092.
  http: []  # Port 9644: metrics and the console.
  external: []  # Port 9094, which pods can reach too. With external.trafficPolicy=Cluster, outside clients have the nodes' addresses.

monitoring:
  # For the Prometheus Operator. With SASL, it adds the user prometheus.
  serviceMonitor:
    enabled: false
    interval: 10s  # The rules need at most 10s.
    labels: {}
    existingSecret: ""  # A Secret with username (prometheus) and password. Default: the chart generates it.
  rules:
    enabled: false
    for: 2m  # How long a condition must last, for the alerts that wait.
    labels: {}
  # A ConfigMap for Grafana's sidecar.
  dashboards:
    enabled: false
    labels: {grafana_dashboard: "1"}

# - name: orders
#   partitions: 6
#   replicas: 3
#   config: {retention.ms: 604800000}
topics: []

# - name: shop
#   existingSecret: ""  # A Secret with password. Default: the chart generates it.
#   acls:  # The words of `garam acl allow`.
#   - {operations: [producer, consumer], resources: ["topic:orders", "group:shop-*"]}
#   - {operations: [write], resources: ["topic:orders"], hosts: [192.0.2.7], deny: true}
users: []

# These apply to the brokers' pods and to those of the chart's Jobs.
podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# These apply only to the brokers.
nodeAffinity: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# For the Jobs, and for the container that writes a broker's configuration.
jobResources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}
