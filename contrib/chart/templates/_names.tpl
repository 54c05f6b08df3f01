{{/* These templates give names and addresses. Members store them, so they must not change between releases. */}}

{{- define "quorate.name" -}}
{{ .Release.Name }}{{ if not (contains .Chart.Name .Release.Name) }}-{{ .Chart.Name }}{{ end }}
{{- end }}

{{/* Returns the names of the StatefulSets, with commas between them. Each is also its pods' label and their Service. */}}
{{- define "quorate.sets" -}}
{{ include "quorate.name" . }}{{ if .Values.readReplicas }}, {{ include "quorate.name" . }}-replica{{ end }}
{{- end }}

{{/* Returns the names of a member's Services that it does not know by itself, and those of `allowedHosts`. */}}
{{- define "quorate.allowedHosts" -}}
{{- $set := printf "%s%s" (include "quorate.name" .) (.isReplica | ternary "-replica" "") }}
{{- $names := list (printf "$(POD).%s" $set) }}
{{- range $service := list $set (printf "%s-client" $set) (printf "$(POD).%s" $set) }}
  {{- $names = append $names (printf "%s.$(NAMESPACE)" $service) }}
{{- end }}
{{- concat $names (list (printf ".svc.%s" .Values.clusterDomain)) (.Values.allowedHosts | default list) | join "," }}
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

{{/* Takes the root context, the value of the name label, and optionally more labels, which win. */}}
{{- define "quorate.labels" -}}
{{- $labels := dict "app.kubernetes.io/name" (index . 1) "app.kubernetes.io/instance" (first .).Release.Name }}
{{- range slice . 2 }}{{ $labels = merge (dict) (. | default dict) $labels }}{{ end -}}
labels: {{- toYaml $labels | nindent 2 }}
{{- end }}

{{/* Neither Helm nor Argo CD deletes an object with these annotations. */}}
{{- define "quorate.keep" -}}
annotations:
  helm.sh/resource-policy: keep
  argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}
