{{- $name := include "quorate.name" . -}}
{{- if .Values.prometheus.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name .Values.prometheus.labels) | nindent 2 }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [{{ include "quorate.sets" . }}, {{ $name }}-backup] }
  podMetricsEndpoints:
    - port: metrics
{{- end }}
{{- if .Values.prometheus.alerts }}
{{- $members := printf "{namespace=%q,job=%q}" .Release.Namespace $name }}
{{- $withReplicas := $members }}
{{- if .Values.readReplicas }}
  {{- $withReplicas = printf "{namespace=%q,job=~\"%s(-replica)?\"}" .Release.Namespace $name }}
{{- end }}
{{- $backup := printf "{namespace=%q,job=\"%s-backup\"}" .Release.Namespace $name }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name .Values.prometheus.labels) | nindent 2 }}
spec:
  groups:
    - name: quorate-cluster
      rules:
        - alert: QuorateNoLeader
          expr: absent(etcd_server_is_leader{{ $members }} == 1)
          for: 1m
          labels: { severity: critical, namespace: {{ quote .Release.Namespace }}, job: {{ $name }} }
          annotations:
            summary: No member reports that it is the leader. quorate status says what to do.
        - alert: QuorateMemberDown
          expr: sum by (namespace, job) (etcd_server_has_leader{{ $members }}) < {{ .Values.replicas }}
          for: 10m
          labels: { severity: warning }
          annotations:
            summary: A member is down or cut off. quorate status names it.
        {{- with .Values.readReplicas }}
        - alert: QuorateReplicaDown
          expr: (sum(etcd_server_has_leader{namespace={{ quote $.Release.Namespace }},job="{{ $name }}-replica"}) or vector(0)) < {{ . }}
          for: 10m
          labels: { severity: warning, namespace: {{ quote $.Release.Namespace }}, job: {{ $name }}-replica }
          annotations:
            summary: A read replica is down or cut off. quorate status names it.
        {{- end }}
    {{- range (.Files.Get "alerts.yaml" | fromYaml).groups }}
    {{- $isBackup := eq .name "quorate-backup" }}
    {{- /* The rules above replace the group quorate-targets, because a pod that does not exist is no target. */}}
    {{- if and (ne .name "quorate-targets") (or $.Values.backup.enabled (not $isBackup)) }}
    {{- /* Each series gets this release's labels, so that another release neither fires nor hides an alert. */}}
    {{- $scoped := print "${1}" (ternary $backup $withReplicas $isBackup) }}
    {{- range .rules }}
      {{- $_ := set . "expr" (regexReplaceAll "\\b((?:quorate|etcd)_\\w+|up)\\b" .expr $scoped | replace "}{" ",") }}
    {{- end }}
    {{- list . | toYaml | nindent 4 }}
    {{- end }}
    {{- end }}
{{- end }}
