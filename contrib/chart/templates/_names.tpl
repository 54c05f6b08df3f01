{{/* These templates give names and addresses. Members store them, so they must not change between releases. */}}

{{- define "quorate.name" -}}
{{ .Release.Name }}{{ if not (contains .Chart.Name .Release.Name) }}-{{ .Chart.Name }}{{ end }}
{{- end }}

{{- define "quorate.clientScheme" -}}
http{{ if .Values.tls.enabled }}s{{ end }}
{{- end }}

{{- define "quorate.peerScheme" -}}
http{{ if and .Values.tls.enabled .Values.tls.peers }}s{{ end }}
{{- end }}

{{/* The kubelet replaces $(DOMAIN), so the rendered objects work in any namespace. */}}
{{- define "quorate.endpoints" -}}
{{- range $i := until (int .Values.replicas) -}}
{{ if $i }},{{ end }}{{ include "quorate.name" $ }}-{{ $i }}.$(DOMAIN):2379
{{- end }}
{{- end }}

{{- define "quorate.initialCluster" -}}
{{- range $i := until (int .Values.replicas) -}}
{{- $pod := printf "%s-%d" (include "quorate.name" $) $i -}}
{{ if $i }},{{ end }}{{ $pod }}={{ include "quorate.peerScheme" $ }}://{{ $pod }}.$(DOMAIN):2380
{{- end }}
{{- end }}

{{- define "quorate.memberSecret" -}}
{{ .Values.tls.memberSecret | default (printf "%s-member-tls" (include "quorate.name" .)) | quote }}
{{- end }}

{{- define "quorate.rootSecret" -}}
{{ .Values.tls.rootSecret | default (printf "%s-root-tls" (include "quorate.name" .)) | quote }}
{{- end }}

{{- define "quorate.bucketSecret" -}}
{{ .Values.backup.credentialsSecret | default (printf "%s-bucket" (include "quorate.name" .)) | quote }}
{{- end }}
