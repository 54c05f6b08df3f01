{{/*
Returns, as JSON, what the members' volumes hold. It is empty without volumes, and under `helm template`.
A failed upgrade changes the ConfigMap too, so that counts only if there is no StatefulSet.
*/}}
{{- define "quorate.installed" -}}
{{- $name := include "quorate.name" . }}
{{- /* This becomes the smallest size of a cluster that has all existing claims. */}}
{{- $claimed := 0 }}
{{- range $i, $size := list 1 3 3 5 5 7 7 }}
  {{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $i) }}
    {{- $claimed = $size }}
  {{- end }}
{{- end }}
{{- $installed := dict }}
{{- if $claimed }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
    {{- /* The flag still lists the members that `kubectl scale` has stopped. */}}
    {{- $peers := (first .spec.template.spec.containers).args | join " " | regexFind `--initial-cluster=\S+` }}
    {{- $installed = dict
      "replicas" (max .spec.replicas (len (splitList "," $peers)))
      "peerScheme" (contains "=https:" $peers | ternary "https" "http")
      "auth" (dig "annotations" "quorate/auth" "false" .metadata) }}
  {{- else }}
    {{- with (lookup "v1" "ConfigMap" .Release.Namespace $name).data }}
      {{- $installed = set . "replicas" (min (int .replicas) $claimed) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $installed }}
{{- end }}
