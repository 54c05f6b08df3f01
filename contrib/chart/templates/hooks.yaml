{{- /* Each hook is a Job with one command. A failed one stays, so that its log can be read. */}}
{{- $name := include "quorate.name" . }}

{{- /* The service leads to the surplus members even if those that stay are down. */}}
{{- $endpoints := printf "--endpoints=$(ETCDCTL_ENDPOINTS),%s-client.$(NAMESPACE).svc:2379" $name }}
{{- $shrink := list "member" "shrink" $name (toString .Values.replicas) "--yes" "--dial-timeout=10s" $endpoints }}
{{- /* The deadline is below Helm's default timeout, so that no member is removed after Helm has given up. */}}
{{- $once := dict "backoffLimit" 0 "activeDeadlineSeconds" 240 }}
{{- $hooks := dict "rollback" (dict "events" "pre-rollback" "args" (append $shrink "--if-available") "job" $once) }}
{{- if gt (int (include "quorate.installed" . | fromJson).replicas) (int .Values.replicas) }}
  {{- include "quorate.checkConflicts" (list $ $name) }}
  {{- $_ := set $hooks "shrink" (dict "events" "pre-upgrade" "args" $shrink "job" $once) }}
{{- end }}
{{- /* Helm runs hooks in the order of their names, so no replica is removed if the voters' hook fails. */}}
{{- $replicaSet := print $name "-replica" }}
{{- $kept := int .Values.readReplicas }}
{{- $shrinkReplicas := list "member" "shrink" $replicaSet (toString $kept) "--replicas" "--yes" "--dial-timeout=10s" $endpoints }}
{{- if $kept }}
  {{- $_ := set $hooks "rollback-replicas" (dict "events" "pre-rollback" "args" (append $shrinkReplicas "--if-available") "job" $once) }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $replicaSet }}
  {{- if gt (max .spec.replicas (dig "annotations" "quorate/size" 0 .metadata)) $kept }}
    {{- if $kept }}{{ include "quorate.checkConflicts" (list $ $replicaSet) }}{{ end }}
    {{- $_ := set $hooks "shrink-replicas" (dict "events" "pre-upgrade" "args" $shrinkReplicas "job" $once) }}
  {{- end }}
{{- end }}
{{- if .Values.auth.enabled }}
  {{- $args := list "auth" "enable" "--root-password-file=/run/secrets/password/password" "--dial-timeout=10m" "--command-timeout=1m" }}
  {{- $_ := set $hooks "auth" (dict "events" "post-install,post-upgrade" "args" $args "job" (dict "backoffLimit" 12)) }}
{{- end }}

{{- range $task, $hook := $hooks }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $task }}
  {{- include "quorate.labels" (list $ (print $name "-hook")) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $hook.events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- toYaml $hook.job | nindent 2 }}
  template:
    metadata:
      {{- include "quorate.labels" (list $ (print $name "-hook") $.Values.podLabels) | nindent 6 }}
      {{- with $.Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- include "quorate.podSettings" $ | nindent 6 }}
      containers:
        - name: {{ $task }}
          {{- include "quorate.containerSettings" $ | nindent 10 }}
          # Only user 1000 can enter the image's own working directory.
          workingDir: /
          args: {{- toYaml $hook.args | nindent 12 }}
          env: {{- include "quorate.clientEnv" $ | nindent 12 }}
          {{- if not $.Values.auth.enabled }}
          envFrom: {{- include "quorate.passwordEnv" $ | nindent 12 }}
          {{- end }}
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { cpu: "1", memory: 256Mi }
      {{- if $.Values.tls.enabled }}
          volumeMounts:
            {{- include "quorate.rootMount" $ | nindent 12 }}
            {{- if eq $task "auth" }}
            - { name: password, mountPath: /run/secrets/password, readOnly: true }
            {{- end }}
      volumes:
        {{- include "quorate.rootVolume" $ | nindent 8 }}
        {{- if eq $task "auth" }}
        - name: password
          secret: { secretName: {{ quote $.Values.auth.passwordSecret }} }
        {{- end }}
      {{- end }}
{{- end }}
