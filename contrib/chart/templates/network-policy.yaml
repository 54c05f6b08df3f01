{{- $name := include "quorate.name" . -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  podSelector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [{{ include "quorate.sets" . }}, {{ $name }}-backup] }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2380 }]
      from:
        {{- range include "quorate.sets" . | splitList ", " }}
        - podSelector: { matchLabels: { app.kubernetes.io/name: {{ . }} } }
        {{- end }}
    - ports: [{ port: 2379 }]
      from:
        - podSelector:
            matchExpressions:
              - { key: app.kubernetes.io/name, operator: In, values: [{{ include "quorate.sets" . }}, {{ $name }}-backup, {{ $name }}-hook] }
        - podSelector: { matchLabels: { {{ $name }}-client: "true" } }
        {{- with .Values.networkPolicy.clients }}{{ toYaml . | nindent 8 }}{{ end }}
    - ports: [{ port: 2381 }]
      from:
        # Empty voters ask the backup whether it holds data.
        - podSelector: { matchLabels: { app.kubernetes.io/name: {{ $name }} } }
        {{- with .Values.networkPolicy.monitors }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
