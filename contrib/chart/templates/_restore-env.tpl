{{/* These variables tell a voter what to restore if all are empty. Without a value, a Secret or extraEnv can say it. */}}
{{- define "quorate.restoreEnv" -}}
{{- $from := eq (toString .Values.recovery) "restore" | ternary "/run/backup-volume/backup" .Values.backup.url }}
{{- $extra := list }}
{{- range .Values.extraEnv }}{{ $extra = append $extra .name }}{{ end }}
{{- if $from }}
- { name: ETCD_RESTORE_FROM, value: {{ quote $from }} }
{{- else if not (has "ETCD_RESTORE_FROM" $extra) }}
- name: ETCD_RESTORE_FROM
  valueFrom: { secretKeyRef: { name: {{ include "quorate.bucketSecret" . }}, key: QUORATE_BACKUP_TO, optional: true } }
{{- end }}
{{- if and (not $from) .Values.backup.enabled }}
# Unless they have a backup to restore, empty members ask the backup's pod, and wait if its volume holds data.
- name: QUORATE_DEFAULT_RESTORE_FROM
  value: http://{{ include "quorate.name" . }}-backup.$(NAMESPACE).svc:2381
{{- end }}
{{- if and $from .Values.backup.identitySecret }}
- { name: ETCD_RESTORE_IDENTITY, value: /run/secrets/quorate/identity.txt }
{{- else if not (has "ETCD_RESTORE_IDENTITY" $extra) }}
- name: ETCD_RESTORE_IDENTITY
  valueFrom: { secretKeyRef: { name: {{ include "quorate.bucketSecret" . }}, key: QUORATE_BACKUP_IDENTITY, optional: true } }
{{- end }}
{{- end }}
