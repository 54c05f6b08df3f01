{{- $name := printf "%s-backup" (include "quorate.name" .) -}}
{{- $backup := .Values.backup -}}
{{- if $backup.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
data:
  QUORATE_BACKUP_TO: /var/lib/quorate/backup
{{- if not $backup.url }}
---
# Empty members ask here whether the backup holds data.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: metrics, port: 2381 }
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  {{- /* During a restore a member mounts the volume, perhaps on another node. */}}
  replicas: {{ eq (toString .Values.recovery) "restore" | ternary 0 1 }}
  # Only one process may write to a backup.
  strategy: { type: Recreate }
  selector: { matchLabels: { app.kubernetes.io/name: {{ $name }} } }
  template:
    metadata:
      {{- include "quorate.labels" (list $ $name $.Values.podLabels) | nindent 6 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "quorate.podSettings" . | nindent 6 }}
      containers:
        - name: backup
          {{- include "quorate.containerSettings" . | nindent 10 }}
          args:
            - backup
            - run
            - --listen-metrics=0.0.0.0:2381
            - --retention={{ $backup.retention }}
            - --wait-if-refused
            {{- with $backup.takeOver }}
            - --take-over={{ . }}
            {{- end }}
            {{- range $backup.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- include "quorate.clientEnv" . | nindent 12 }}
            {{- with $backup.url }}
            - { name: QUORATE_BACKUP_TO, value: {{ quote . }} }
            {{- end }}
            {{- with $backup.encryptTo }}
            - { name: QUORATE_BACKUP_ENCRYPT_TO, value: {{ join "," . | quote }} }
            {{- end }}
            {{- if $backup.identitySecret }}
            - { name: QUORATE_BACKUP_IDENTITY, value: /run/secrets/quorate/identity.txt }
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          envFrom:
            {{- if not .Values.auth.enabled }}{{ include "quorate.passwordEnv" . | nindent 12 }}{{ end }}
            - configMapRef: { name: {{ $name }} }
            # The later source wins.
            {{- include "quorate.bucketEnv" . | nindent 12 }}
          ports:
            - { name: metrics, containerPort: 2381 }
          # On a busy node, its small share of the CPU can make even the start of the process slow.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          {{- include "quorate.livenessProbe" . | nindent 10 }}
          resources: {{- toYaml $backup.resources | nindent 12 }}
          volumeMounts:
            - { name: backup, mountPath: /var/lib/quorate }
            # Only the scheduled verification and restores need the identity.
            - { name: identity, mountPath: /run/secrets/quorate, readOnly: true }
            {{- if .Values.tls.enabled }}{{ include "quorate.rootMount" . | nindent 12 }}{{ end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: backup
          {{- if $backup.url }}
          # Snapshots pass through temporary files.
          emptyDir: {}
          {{- else }}
          persistentVolumeClaim: { claimName: {{ $name }} }
          {{- end }}
        {{- include "quorate.identityVolume" . | nindent 8 }}
        {{- if .Values.tls.enabled }}{{ include "quorate.rootVolume" . | nindent 8 }}{{ end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
