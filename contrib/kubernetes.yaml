# Three members and a continuous backup, without TLS. Build the repository's Dockerfile, push the image, put its name
# into both `image:` lines, and apply this file in any namespace. Clients connect to quorate-client:2379.
# docs/guides/kubernetes.md describes buckets, auth and scaling. `npm run chart` generates this file from contrib/chart.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: quorate } }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate-backup
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate-backup
data:
  QUORATE_BACKUP_TO: /var/lib/quorate/backup
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
data:
  # Without a StatefulSet, Helm compares new values with these, which describe the members' volumes.
  replicas: "3"
  peerScheme: http
  auth: "false"
  # The rule files always exist, because pods of the previous revision may still read them.
  limits.yaml: |
    rules: []
  audit-policy.yaml: |
    rules: []
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: quorate-backup
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate-backup
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 80Gi }
---
# Empty members ask here whether the backup holds data.
apiVersion: v1
kind: Service
metadata:
  name: quorate-backup
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate-backup
spec:
  selector: { app.kubernetes.io/name: quorate-backup }
  ports:
    - { name: metrics, port: 2381 }
---
apiVersion: v1
kind: Service
metadata:
  name: quorate
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate
spec:
  clusterIP: None
  # Members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: quorate }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
---
apiVersion: v1
kind: Service
metadata:
  name: quorate-client
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate
spec:
  selector: { app.kubernetes.io/name: quorate }
  ports:
    - { name: client, port: 2379 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorate-backup
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate-backup
spec:
  replicas: 1
  # Only one process may write to a backup.
  strategy: { type: Recreate }
  selector: { matchLabels: { app.kubernetes.io/name: quorate-backup } }
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: quorate
        app.kubernetes.io/name: quorate-backup
    spec:
      automountServiceAccountToken: false
      # A service named etcd would set ETCD_* variables.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: backup
          image: quorate:0.8.0
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          args:
            - backup
            - run
            - --listen-metrics=0.0.0.0:2381
            - --retention=7d
            - --wait-if-refused
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: DOMAIN
              value: quorate.$(NAMESPACE).svc
            - name: ETCDCTL_ENDPOINTS
              value: quorate-0.$(DOMAIN):2379,quorate-1.$(DOMAIN):2379,quorate-2.$(DOMAIN):2379
          envFrom:
            - secretRef: { name: quorate-root, optional: true }
            - configMapRef: { name: quorate-backup }
            # The later source wins.
            - secretRef: { name: "quorate-bucket", optional: true }
          ports:
            - { name: metrics, containerPort: 2381 }
          # On a busy node, its small share of the CPU can make even the start of the process slow.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - { name: backup, mountPath: /var/lib/quorate }
            # Only the scheduled verification and restores need the identity.
            - { name: identity, mountPath: /run/secrets/quorate, readOnly: true }
      volumes:
        - name: backup
          persistentVolumeClaim: { claimName: quorate-backup }
        - name: identity
          secret: { secretName: "quorate-identity", optional: true }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  labels:
    app.kubernetes.io/instance: quorate
    app.kubernetes.io/name: quorate
spec:
  serviceName: quorate
  replicas: 3
  # No member becomes ready alone.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app.kubernetes.io/name: quorate } }
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: quorate
        app.kubernetes.io/name: quorate
    spec:
      automountServiceAccountToken: false
      # A service named etcd would set ETCD_* variables.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: { app.kubernetes.io/name: quorate } }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: quorate } }
      containers:
        - name: quorate
          image: quorate:0.8.0
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          args:
            - --name=$(POD)
            - --data-dir=/var/lib/quorate/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls=http://$(POD).$(DOMAIN):2380
            - --initial-cluster=quorate-0=http://quorate-0.$(DOMAIN):2380,quorate-1=http://quorate-1.$(DOMAIN):2380,quorate-2=http://quorate-2.$(DOMAIN):2380
            - --join=quorate-0.$(DOMAIN):2379,quorate-1.$(DOMAIN):2379,quorate-2.$(DOMAIN):2379
            - --replace
            - --auto-compaction-retention=1h
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: DOMAIN
              value: quorate.$(NAMESPACE).svc
            - name: ETCDCTL_ENDPOINTS
              value: quorate-0.$(DOMAIN):2379,quorate-1.$(DOMAIN):2379,quorate-2.$(DOMAIN):2379
            - name: ETCD_ALLOWED_HOSTS
              value: "$(POD).quorate,quorate.$(NAMESPACE),quorate-client.$(NAMESPACE),$(POD).quorate.$(NAMESPACE),.svc.cluster.local"
            # A removed member joins again only in a new pod.
            - name: ETCD_REJOIN_TOKEN
              valueFrom: { fieldRef: { fieldPath: metadata.uid } }
            - name: ETCD_RESTORE_FROM
              valueFrom: { secretKeyRef: { name: "quorate-bucket", key: QUORATE_BACKUP_TO, optional: true } }
            # Unless they have a backup to restore, empty members ask the backup's pod, and wait if its volume holds data.
            - name: QUORATE_DEFAULT_RESTORE_FROM
              value: http://quorate-backup.$(NAMESPACE).svc:2381
            - name: ETCD_RESTORE_IDENTITY
              valueFrom: { secretKeyRef: { name: "quorate-bucket", key: QUORATE_BACKUP_IDENTITY, optional: true } }
          envFrom:
            - secretRef: { name: quorate-root, optional: true }
            - secretRef: { name: "quorate-bucket", optional: true }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # A member without data opens this port only after it has found its cluster, or restored it. Two hours
          # must be enough for a restore, which starts again if it is interrupted.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 1440
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            # The next pod restarts only after DNS caches have dropped this one's old address.
            initialDelaySeconds: 30
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 2Gi
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: identity, mountPath: /run/secrets/quorate, readOnly: true }
      volumes:
        - name: identity
          secret: { secretName: "quorate-identity", optional: true }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
