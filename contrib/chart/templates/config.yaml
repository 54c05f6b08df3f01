apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}
  {{- include "quorate.labels" (list $ (include "quorate.name" .)) | nindent 2 }}
  {{- include "quorate.keep" . | nindent 2 }}
data:
  # Without a StatefulSet, Helm compares new values with these, which describe the members' volumes.
  replicas: {{ quote .Values.replicas }}
  peerScheme: {{ include "quorate.peerScheme" . }}
  auth: "{{ .Values.auth.enabled }}"
  # The rule files always exist, because pods of the previous revision may still read them.
  limits.yaml: |
    {{- merge (dict) (.Values.limits | default dict) (dict "rules" list) | toYaml | nindent 4 }}
  audit-policy.yaml: |
    {{- merge (dict) (.Values.audit.policy | default dict) (dict "rules" list) | toYaml | nindent 4 }}
