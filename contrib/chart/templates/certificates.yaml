{{- $name := include "quorate.name" . -}}
{{- $manager := .Values.tls.certManager -}}
{{- if $manager.enabled }}
{{- $issuer := $manager.issuerRef | default (dict "name" $name) | toJson }}
{{- if not $manager.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  secretName: {{ $name }}-ca
  issuerRef: { name: {{ $name }}-self-signed }
  isCA: true
  commonName: {{ $name }}-ca
  duration: 87600h
  # With the same key, a renewed CA accepts the certificates from before.
  privateKey: { algorithm: ECDSA, rotationPolicy: Never }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  ca: { secretName: {{ $name }}-ca }
---
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-member
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  secretName: {{ include "quorate.memberSecret" . }}
  issuerRef: {{ $issuer }}
  commonName: {{ $name }}-member
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  # `kubectl port-forward` needs the loopback address and localhost.
  ipAddresses: [127.0.0.1]
  dnsNames:
    - localhost
    {{- range $set := include "quorate.sets" . | splitList ", " }}
    - {{ $set }}-client
    {{- range list (printf "*.%s" $set) (printf "%s-client" $set) }}
    - "{{ . }}.{{ $.Release.Namespace }}"
    - "{{ . }}.{{ $.Release.Namespace }}.svc"
    - "{{ . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}"
    {{- end }}
    {{- end }}
    {{- range $manager.extraDnsNames }}
    - {{ quote . }}
    {{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-root
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
spec:
  secretName: {{ include "quorate.rootSecret" . }}
  issuerRef: {{ $issuer }}
  commonName: root
  usages: [digital signature, client auth]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
{{- end }}
