{{/*
Returns, as JSON, what the members' volumes hold. It is empty without volumes, and under `helm template`.
The manifest of 0.2.0 left no ConfigMap, and had no TLS.
*/}}
{{- define "quorate.installed" -}}
{{- $name := include "quorate.name" . }}
{{- $hasVolumes := false }}
{{- range until 7 }}
  {{- $hasVolumes = or $hasVolumes (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name .)) }}
{{- end }}
{{- $installed := dict }}
{{- if $hasVolumes }}
  {{- $installed = (lookup "v1" "ConfigMap" .Release.Namespace $name).data | default dict }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
    {{- $replicas := max .spec.replicas (int $installed.replicas) }}
    {{- $installed = merge (dict "hasSet" true "replicas" $replicas) $installed (dict "peerScheme" "http") }}
  {{- end }}
{{- end }}
{{- toJson $installed }}
{{- end }}
