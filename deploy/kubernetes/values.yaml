# One node survives nothing, three survive the loss of one, five of two.
# Before you lower it, remove the nodes that will go: "belfry cluster remove".
replicas: 3

image:
  repository: belfry # push the archive of "make image" to your registry and name it here
  tag: "" # default: the chart's appVersion
  digest: "" # sha256:…, pins the image whatever the tag says
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Settings of docs/reference/configuration.md, as in belfry.yaml. Addresses, names, keys
# and certificates are set by the chart.
config: {}
  # trustedProxy: [10.0.0.0/8]
  # metrics: key
  # egressProxy: http://proxy.egress:3128 # its credentials go in extraEnv
  # historyArchive: s3://my-bucket/belfry # credentials in extraEnvFrom, or by serviceAccountName

# Scheduled backups, which the nodes take and verify themselves: see docs/operations/backups.md.
# BelfryBackupTooOld in deploy/prometheus/alerts.yaml fires when they stop.
backup:
  # s3://BUCKET/PREFIX turns them on. Credentials go in extraEnvFrom, or come by
  # serviceAccountName. A directory needs a volume in extraVolumes and extraVolumeMounts.
  to: ""
  interval: 24h
  events: true # pending deliveries, dead letters and event ids
  keep: 14 # in a directory; a bucket needs a lifecycle rule

# A backup, such as s3://BUCKET/PREFIX, that the first node is made of. It needs replicas: 1
# and an empty volume: follow "Restoring in Kubernetes" in docs/operations/kubernetes.md.
restoreFrom: ""
# With restoreFrom: a practice cluster, which sends nothing. That cannot be undone.
restoreDrill: false

# Secret with master.keys (from "belfry cluster master-keys create") and admin.key (the first
# admin API key, at least 16 characters). Empty: the first installation makes one.
# No upgrade, rollback or uninstallation touches it: without it, stored secrets are lost.
existingSecret: ""

# Secret with tls.crt, tls.key and ca.crt for traffic between nodes, valid for
# *.RELEASE-peers; cert-manager can renew it. Empty: made as above, for ten years.
peerTls:
  existingSecret: ""

# The size of the volume and the memory limit decide how much history, how many dead letters and
# how many pending deliveries a node keeps: here about 5 GiB, 600,000 and 1,100,000.
storage:
  size: 20Gi # when it is raised, Helm prints the commands that enlarge the volumes
  className: "" # default: the cluster's

resources:
  requests: {cpu: 250m, memory: 256Mi}
  limits: {memory: 1Gi}

service:
  type: ClusterIP
  port: 8600
  annotations: {}

# More for the container, as Kubernetes writes it.
extraEnv: []
  # - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector:4318"}
  # - {name: BELFRY_EGRESS_PROXY_CREDENTIALS, valueFrom: {secretKeyRef: {name: proxy, key: credentials}}}
extraEnvFrom: []
  # - secretRef: {name: otel-credentials}
extraVolumes: []
  # - {name: portal, configMap: {name: portal-logo}}
extraVolumeMounts: []
  # - {name: portal, mountPath: /etc/belfry/portal, readOnly: true}

# An existing service account, such as one with an AWS role for backups or the history archive.
serviceAccountName: ""

podAnnotations: {}
nodeSelector: {}
tolerations: []
# Nodes of the cluster go to different machines and zones where there are enough.
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway}
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}

# How long a pod may take to finish its requests when it stops. The node's
# drainTimeout is ten seconds less.
terminationGracePeriodSeconds: 45
