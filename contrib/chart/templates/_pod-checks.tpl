{{/* Refuses values with which a pod could not start. It reads the rendered pods, which mix our settings with the user's. */}}
{{- define "quorate.checkPods" -}}
{{- $accepted := .Files.Get "accepted.yaml" | fromYaml }}
{{- $rendered := print (include (print .Template.BasePath "/members.yaml") .) "\n---\n" (include (print .Template.BasePath "/backup.yaml") .) }}
{{- range regexSplit `(?m)^---\s*$` $rendered -1 }}
{{- with (((fromYaml .).spec).template).spec }}
  {{- $container := first .containers }}
  {{- include "quorate.checkUnique" (list "extraEnv" $container.env "name") }}
  {{- include "quorate.checkUnique" (list "extraVolumeMounts" $container.volumeMounts "mountPath") }}
  {{- $volumes := .volumes }}
  {{- if eq $container.name "backup" }}
    {{- $_ := include "quorate.parseArgs" (dict "args" (slice $container.args 2) "known" $accepted.backup "program" "`backup run`") }}
  {{- else }}
    {{- include "quorate.checkMemberFlags" (dict "container" $container "known" $accepted.member) }}
    {{- $volumes = append $volumes (dict "name" "data") }}
  {{- end }}
  {{- include "quorate.checkUnique" (list "extraVolumes" $volumes "name") }}
  {{- $names := list }}
  {{- range $volumes }}{{ $names = append $names .name }}{{ end }}
  {{- range $container.volumeMounts }}
    {{- if not (has .name $names) }}
      {{- fail (printf "extraVolumes has no volume %s, which extraVolumeMounts names" .name) }}
    {{- end }}
  {{- end }}
  {{- if and (.securityContext).runAsNonRoot (eq (toString (.securityContext).runAsUser) "0") }}
    {{- fail "podSecurityContext.runAsUser=0 needs runAsNonRoot=false" }}
  {{- end }}
{{- end }}
{{- end }}
{{- range $path, $size := dict
  "storage.size" .Values.storage.size
  "resources.limits.memory" ((.Values.resources).limits).memory
  "backup.resources.limits.memory" ((.Values.backup.resources).limits).memory }}
  {{- if and $size (lt (include "quorate.quantity" $size | float64) 64e6) }}
    {{- fail (printf "%s is %v, which is too little to start: check its unit, such as Gi" $path $size) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes the name of a value, a pod's list that includes it, and the key that must differ between the items. */}}
{{- define "quorate.checkUnique" -}}
{{- $seen := list }}
{{- range $item := index . 1 }}
  {{- $key := get $item (last $) }}
  {{- if has $key $seen }}
    {{- fail (printf "a pod would have %s twice, perhaps once from the chart: remove it from %s" $key (first $)) }}
  {{- end }}
  {{- $seen = append $seen $key }}
{{- end }}
{{- end }}
