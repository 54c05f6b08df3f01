# docs/guides/kubernetes.md is the manual. NAME stands for the name of the StatefulSet.

# A cluster has 1, 3, 5 or 7 members. Change the number with `helm upgrade`, and not with `kubectl scale`.
replicas: 3
# This many more members serve clients at NAME-replica-client, but never vote. They share the members' other values.
readReplicas: 0
# A voter is ready no sooner than this after its start, so an upgrade waits this long after each one.
# It must cover the time for which the cluster's DNS caches a name.
minReadySeconds: 30

# The manual's steps for a recovery set this to `restore` or `force-new-cluster`, for one installation.
recovery: ""
# This confirms that Helm 4 runs with --force-conflicts for that revision. The chart tells you when it needs it.
forceConflictsIn: 0

image:
  repository: quorate
  # The default is the chart's appVersion.
  tag: ""
  # It is Always, IfNotPresent or Never. The default is that of Kubernetes.
  pullPolicy: ""
  # These are names of Secrets.
  pullSecrets: []

storage:
  # Raise it in proportion to the quota, which is 2 GiB by default. The same holds for backup.storage.size.
  size: 10Gi
  # The default is the cluster's default class.
  className: ""

resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }

# Each is `preferred`, `required` or `none`. A member that cannot meet a requirement stays pending.
spread:
  # `required` needs three zones, unless there is only one member.
  zones: preferred
  nodes: preferred

# Members keep old revisions for this long, in h, m or s. 0 keeps all of them.
autoCompactionRetention: 1h
# Without TLS and auth, browsers and /kv/ may use the Services' names and these, such as the name of an Ingress.
allowedHosts: []
# Members get these flags too, such as --quota-backend-bytes=4294967296.
extraArgs: []

# The members and the backup get these too, written as in a pod. Use them for AWS_CA_BUNDLE or JWT keys.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The next settings apply to the members, the backup and the hooks.
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Name an existing account if the bucket's credentials come from a workload identity.
serviceAccountName: ""
podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
# With `true`, the user and the groups 1000 are left out, so that OpenShift assigns them. `auto` looks for its API.
openShift: auto

# The certificates from cert-manager contain the domain, and members accept their Services' names under it.
clusterDomain: cluster.local

tls:
  # Clients need TLS and a certificate.
  enabled: false
  # With `enabled`, so do peers. The peers of an existing cluster cannot change to or from TLS.
  peers: true
  # Both Secrets have tls.crt, tls.key and ca.crt. The defaults are NAME-member-tls and NAME-root-tls.
  memberSecret: ""
  rootSecret: ""
  certManager:
    # cert-manager creates and renews both Secrets.
    enabled: false
    # Without an issuer, such as { name: vault, kind: ClusterIssuer }, the release gets a CA of its own.
    issuerRef: {}
    # The members' certificate has these names too.
    extraDnsNames: []

auth:
  # Auth needs tls.enabled.
  enabled: false
  # This Secret has root's password under the key `password`.
  passwordSecret: ""

backup:
  enabled: true
  # With s3://BUCKET/PREFIX the backup goes there, and members that have all lost their volumes restore it.
  url: ""
  # This Secret has AWS's variables, such as AWS_ACCESS_KEY_ID. The default is NAME-bucket, if that exists.
  credentialsSecret: ""
  # These are age public keys.
  encryptTo: []
  # This Secret has their identity under the key `identity.txt`.
  identitySecret: ""
  # With this, empty members wait even if `url` has no backup. So it cannot be set for a first installation.
  restoreRequired: false
  retention: 7d
  # This lets empty members start beside a backup on a volume, or gives a backup to the cluster that it refuses.
  # Use the name after --take-over in the log, in quotes.
  # The data that was saved before is then deleted after the retention.
  takeOver: ""
  # `quorate backup run` gets these flags too.
  extraArgs: []
  # Without a URL the backup goes to a volume, and empty members wait while it holds data.
  # This size holds a week at the default quota.
  storage:
    size: 80Gi
    className: ""
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }

# This is the content of a limits file (docs/guides/limits.md).
limits: {}

audit:
  enabled: false
  # `stdout` writes to the pod's log, and `volume` to /var/lib/quorate/audit.log.
  output: stdout
  strict: false
  # This is the content of a policy file (docs/guides/audit.md).
  policy: {}

networkPolicy:
  enabled: false
  # Both are lists like a policy's `from`. Pods of this namespace with the label NAME-client=true are always clients.
  clients: []
  monitors: []

# These objects need the Prometheus Operator.
prometheus:
  podMonitor: false
  alerts: false
  # Prometheus may select both objects by these labels.
  labels: {}
