# docs/guides/kubernetes.md is the manual. NAME stands for the name of the StatefulSet.

# A cluster has 1, 3, 5 or 7 members. Change the number with `helm upgrade`, and not with `kubectl scale`.
replicas: 3
# This many more members serve clients at NAME-replica-client, but never vote. NAME-client leads only to voters.
# They share the members' other values, but get no Secrets of the bucket, and have their own disruption budget.
# `spread` keeps them apart from each other, but not from the voters.
readReplicas: 0
# A voter is ready no sooner than this after its start, so an upgrade waits this long after each one.
# It must cover the time for which the cluster's DNS caches a name. Changing it restarts the voters.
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
  # To raise the members' size later, enlarge their claims, run `kubectl delete statefulset NAME --cascade=orphan`,
  # which leaves the pods running, and then upgrade with the new size.
  size: 10Gi
  # The default is the cluster's default class.
  className: ""

resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }

# Each is `preferred`, `required` or `none`. A member that cannot meet a requirement stays pending.
spread:
  # `required` needs three zones, unless there is only one member. It uses minDomains, of Kubernetes 1.27 and later.
  zones: preferred
  nodes: preferred

# Members keep old revisions for this long, in h, m or s. 0 keeps all of them.
autoCompactionRetention: 1h
# Without TLS and auth, browsers and /kv/ may use the Services' names and these, such as the name of an Ingress.
allowedHosts: []
# Members get these flags too, such as --quota-backend-bytes=4294967296.
extraArgs: []

# The members and the backup get these too, written as in a pod. Use them for AWS_CA_BUNDLE or JWT keys.
# The chart refuses a variable whose flag is set.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The next settings apply to the members, the backup and the hooks.
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Name an existing account if the bucket's credentials come from a workload identity.
serviceAccountName: ""
# If these inject the proxy of a service mesh, make it a native sidecar. Any other sidecar keeps the hooks' Jobs
# running until Helm fails.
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
# `helm template` cannot detect OpenShift, so set `true` there.
openShift: auto

# The certificates from cert-manager contain the domain, and members accept their Services' names under it.
clusterDomain: cluster.local

tls:
  # Clients need TLS and a certificate. Renewed certificates are used without a restart.
  enabled: false
  # With `enabled`, so do peers. The peers of an existing cluster cannot change to or from TLS.
  peers: true
  # Both Secrets have tls.crt, tls.key and ca.crt. The defaults are NAME-member-tls and NAME-root-tls.
  # The members' certificate is for server and client use. Its names are *.NAME.NAMESPACE.svc,
  # NAME-client.NAMESPACE.svc, and any other name that clients connect to. Before you set readReplicas, add
  # *.NAME-replica.NAMESPACE.svc and NAME-replica-client.NAMESPACE.svc.
  memberSecret: ""
  # This certificate is for client use, with the common name `root`. Joining members, the backup and the hooks use it.
  rootSecret: ""
  certManager:
    # cert-manager creates and renews both Secrets.
    enabled: false
    # Without an issuer, such as { name: vault, kind: ClusterIssuer }, the release gets a CA of its own.
    # An issuer must fill in ca.crt. Do not share it: whoever gets a certificate for `root` has full access.
    issuerRef: {}
    # The members' certificate has these names too.
    extraDnsNames: []

auth:
  # Auth needs tls.enabled. Unsetting this leaves auth enabled until you run `quorate auth disable`.
  enabled: false
  # This Secret has root's password under the key `password`. To change the password, change the Secret and run
  # `helm upgrade`. The old password works until then, and you need not know it.
  passwordSecret: ""

backup:
  # For a drill, install another release with production's `url`, and set this to false. It only reads the bucket.
  enabled: true
  # With s3://BUCKET/PREFIX the backup goes there, and members that have all lost their volumes restore it.
  url: ""
  # This Secret has AWS's variables, such as AWS_ACCESS_KEY_ID. The default is NAME-bucket, if that exists.
  # Restart the backup's pod after you change it.
  credentialsSecret: ""
  # These are age public keys.
  encryptTo: []
  # This Secret has their identity under the key `identity.txt`.
  identitySecret: ""
  # With this, empty members wait even if `url` has no backup, which guards against a wrong URL.
  # So it cannot be set for a first installation.
  restoreRequired: false
  retention: 7d
  # This lets empty members start beside a backup on a volume, or gives a backup to the cluster that it refuses.
  # Use the name after --take-over in the log, in quotes.
  # The data that was saved before is then deleted after the retention.
  takeOver: ""
  # `quorate backup run` gets these flags too.
  extraArgs: []
  # Without a URL the backup goes to a volume, and empty members wait while it holds data.
  # Its claim NAME-backup stays until you delete it, even after a move to a bucket.
  # This size holds a week at the default quota.
  storage:
    size: 80Gi
    className: ""
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }

# This is the content of a limits file (docs/guides/limits.md). Changes to it and to audit.policy need no restart.
# The chart checks the form of both, but not every range, and an invalid file would stop a member's next start.
# So check with `quorate top --by rule` that the new rules are in use.
limits: {}

audit:
  enabled: false
  # `stdout` writes to the pod's log, and `volume` to /var/lib/quorate/audit.log.
  output: stdout
  strict: false
  # This is the content of a policy file (docs/guides/audit.md).
  policy: {}

# The policy does not restrict outgoing traffic.
networkPolicy:
  enabled: false
  # Both are lists like a policy's `from`. Pods of this namespace with the label NAME-client=true are always clients.
  clients: []
  monitors: []

# These objects need the Prometheus Operator.
prometheus:
  podMonitor: false
  # These are the rules of contrib/prometheus/alerts.yaml for this release. They need the labels `namespace` and `job`,
  # which the PodMonitor sets. QuorateNoLeader, QuorateMemberDown and QuorateReplicaDown also notice a missing pod.
  # The last two fire when fewer pods than you have configured have had a leader for 10 minutes.
  alerts: false
  # Prometheus may select both objects by these labels.
  labels: {}
