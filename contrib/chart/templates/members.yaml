{{- /* The voters and the read replicas each get these objects. Replicas never restore, so they cannot read the bucket. */}}
{{- range $i, $name := include "quorate.sets" . | splitList ", " }}
{{- with dict "isReplica" (gt $i 0) "Values" $.Values "Release" $.Release "Chart" $.Chart "Capabilities" $.Capabilities }}
{{- $size := .isReplica | ternary .Values.readReplicas .Values.replicas -}}
{{- $selector := printf "{ matchLabels: { app.kubernetes.io/name: %s } }" $name -}}
{{- $hasRules := or .Values.limits .Values.audit.enabled }}
{{- $isRestoring := eq (toString .Values.recovery) "restore" }}
{{- /* Only several voters have a quorum to lose. After --reuse-values from an earlier chart, the value is missing. */}}
{{- $wait := 0 }}
{{- if and (not .isReplica) (gt (int $size) 1) }}
  {{- $wait = hasKey .Values "minReadySeconds" | ternary .Values.minReadySeconds 30 | int }}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector: {{ $selector }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
  {{- if .isReplica }}
  # Unlike spec.replicas, this still counts the members that `kubectl scale` has stopped.
  annotations: { quorate/size: {{ quote $size }} }
  {{- else if .Values.auth.enabled }}
  annotations: { quorate/auth: "true" }
  {{- end }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $size }}
  # No member becomes ready alone.
  podManagementPolicy: Parallel
  selector: {{ $selector }}
  template:
    metadata:
      {{- include "quorate.labels" (list $ $name $.Values.podLabels) | nindent 6 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "quorate.podSettings" . | nindent 6 }}
      {{- if ne .Values.spread.nodes "none" }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {{ $selector }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {{ $selector }}
          {{- end }}
      {{- end }}
      {{- if ne .Values.spread.zones "none" }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          {{- if eq .Values.spread.zones "required" }}
          # With fewer than three zones, one of them has a majority.
          minDomains: {{ min 3 $size }}
          {{- end }}
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ $selector }}
      {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.containerSettings" . | nindent 10 }}
          args: {{- include "quorate.memberArgs" . | nindent 12 }}
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            {{- include "quorate.clientEnv" . | nindent 12 }}
            - name: ETCD_ALLOWED_HOSTS
              value: {{ include "quorate.allowedHosts" . | quote }}
            {{- if or .isReplica (gt (int $size) 1) }}
            # A removed member joins again only in a new pod.
            - name: ETCD_REJOIN_TOKEN
              valueFrom: { fieldRef: { fieldPath: metadata.uid } }
            {{- end }}
            {{- if not .isReplica }}
            {{- include "quorate.restoreEnv" . | trim | nindent 12 }}
            {{- end }}
            {{- range .Values.extraEnv }}
            {{- if not (and (gt $i 0) (hasPrefix "ETCD_RESTORE_" .name)) }}{{ list . | toYaml | nindent 12 }}{{ end }}
            {{- end }}
          envFrom:{{ if and .isReplica .Values.auth.enabled }} []{{ end }}
            {{- if not .Values.auth.enabled }}{{ include "quorate.passwordEnv" . | nindent 12 }}{{ end }}
            {{- if not .isReplica }}
            {{- include "quorate.bucketEnv" . | nindent 12 }}
            {{- end }}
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
          {{- include "quorate.livenessProbe" . | nindent 10 }}
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            {{- if $wait }}
            {{- /*
            A probe that required all peers would let one dead member take the others out of the Service.
            Kubernetes before 1.34 ignores the StatefulSet's field minReadySeconds for parallel pods. From 1.37, an
            upgrade deletes all old pods at once that are ready but not yet available, so with that field an upgrade
            right after `helm install --wait` would stop all voters.
            */}}
            # The next pod restarts only after DNS caches have dropped this one's old address.
            initialDelaySeconds: {{ $wait }}
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            {{- if not .isReplica }}
            - { name: identity, mountPath: /run/secrets/quorate, readOnly: true }
            {{- end }}
            {{- if .Values.tls.enabled }}
            - { name: member-tls, mountPath: /run/secrets/member-tls, readOnly: true }
            {{- include "quorate.rootMount" . | nindent 12 }}
            {{- end }}
            {{- if $isRestoring }}
            - { name: backup, mountPath: /run/backup-volume, readOnly: true }
            {{- end }}
            {{- if $hasRules }}
            - { name: rules, mountPath: /run/quorate, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:{{ if and .isReplica (not (or .Values.tls.enabled $hasRules .Values.extraVolumes)) }} []{{ end }}
        {{- if not .isReplica }}
        {{- include "quorate.identityVolume" . | nindent 8 }}
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: member-tls
          secret: { secretName: {{ include "quorate.memberSecret" . }} }
        {{- include "quorate.rootVolume" . | nindent 8 }}
        {{- end }}
        {{- if $isRestoring }}
        - name: backup
          persistentVolumeClaim: { claimName: {{ $name }}-backup }
        {{- end }}
        {{- if $hasRules }}
        - name: rules
          configMap: { name: {{ include "quorate.name" . }} }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec: {{- include "quorate.claimSpec" .Values.storage | nindent 8 }}
{{- end }}
{{- end }}
