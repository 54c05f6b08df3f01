{{- range $name := include "quorate.sets" . | splitList ", " }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  clusterIP: None
  # Members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-client
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: client, port: 2379 }
{{- end }}
