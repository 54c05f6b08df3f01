# Three members and a continuous backup. Build the repository's Dockerfile, push the image, put its name into both
# `image:` lines, and apply this file in any namespace. Clients connect to quorate-client:2379.
#
# The same flags serve the first start, a restart and a lost volume. To replace a member, delete its claim and its pod.
# Traffic is not encrypted. Before you enable auth, create the secret that joins and the backup need, and restart the
# pods. Its keys are ETCD_JOIN_USER (root), ETCD_JOIN_PASSWORD, and ETCDCTL_USER (root:PASSWORD):
#
#     kubectl create secret generic quorate-root --from-env-file=FILE
#
# The backup goes to a volume. With these two secrets it goes to a bucket instead, encrypted, and if all members lose
# their volumes they restore it by themselves. Keep a copy of identity.txt outside the cluster.
#
#     age-keygen --output identity.txt
#     kubectl create secret generic quorate-identity --from-file=identity.txt
#     kubectl create secret generic quorate-bucket --from-env-file=FILE
#
# FILE has these lines, and AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and AWS_REGION or AWS_ENDPOINT_URL:
#
#     QUORATE_BACKUP_TO=s3://BUCKET/PREFIX
#     QUORATE_BACKUP_ENCRYPT_TO=age1...
#     QUORATE_BACKUP_IDENTITY=/run/secrets/quorate/identity.txt
#
# To grow, raise `replicas` and extend --initial-cluster and --join. To shrink, run `quorate member remove` first,
# and delete the claim afterwards.
#
# To put deleted keys back (with a bucket, give its URL in place of the second `backup`):
#
#     kubectl exec -it deployment/quorate-backup -- \
#       quorate backup restore backup --endpoints=quorate-client:2379 --time="10m ago" --prefix=PREFIX
apiVersion: v1
kind: Service
metadata:
  name: quorate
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
spec:
  selector: { app.kubernetes.io/name: quorate }
  ports:
    - { name: client, port: 2379 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: quorate }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  serviceName: quorate
  replicas: 3
  # No member becomes ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: quorate }
  template:
    metadata:
      labels: { app.kubernetes.io/name: quorate }
    spec:
      automountServiceAccountToken: false
      # A service named etcd would set ETCD_* variables.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: quorate }
      containers:
        - name: quorate
          image: quorate:0.2.0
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
            - name: ETCD_RESTORE_FROM
              valueFrom: { secretKeyRef: { name: quorate-bucket, key: QUORATE_BACKUP_TO, optional: true } }
            - name: ETCD_RESTORE_IDENTITY
              valueFrom: { secretKeyRef: { name: quorate-bucket, key: QUORATE_BACKUP_IDENTITY, optional: true } }
          envFrom:
            - secretRef: { name: quorate-root, optional: true }
            - secretRef: { name: quorate-bucket, optional: true }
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
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: identity, mountPath: /run/secrets/quorate, readOnly: true }
      volumes:
        - name: identity
          secret: { secretName: quorate-identity, optional: true }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: quorate-backup
spec:
  accessModes: [ReadWriteOnce]
  resources:
    # A week of snapshots, four a day, at the default quota, and the changes between them.
    requests: { storage: 80Gi }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate-backup
data:
  QUORATE_BACKUP_TO: /var/lib/quorate/backup
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorate-backup
spec:
  replicas: 1
  # Only one process may write to a backup.
  strategy: { type: Recreate }
  selector:
    matchLabels: { app.kubernetes.io/name: quorate-backup }
  template:
    metadata:
      labels: { app.kubernetes.io/name: quorate-backup }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: backup
          image: quorate:0.2.0
          args:
            - backup
            - run
            - --endpoints=quorate-0.$(DOMAIN):2379,quorate-1.$(DOMAIN):2379,quorate-2.$(DOMAIN):2379
            - --listen-metrics=0.0.0.0:2381
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: DOMAIN
              value: quorate.$(NAMESPACE).svc
          envFrom:
            - secretRef: { name: quorate-root, optional: true }
            - configMapRef: { name: quorate-backup }
            # The later source wins.
            - secretRef: { name: quorate-bucket, optional: true }
          ports:
            - { name: metrics, containerPort: 2381 }
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: backup, mountPath: /var/lib/quorate }
            # Only for the scheduled verification and for restores.
            - { name: identity, mountPath: /run/secrets/quorate, readOnly: true }
      volumes:
        - name: backup
          persistentVolumeClaim: { claimName: quorate-backup }
        - name: identity
          secret: { secretName: quorate-identity, optional: true }
