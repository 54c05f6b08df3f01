{{/*
Takes the root context, and the name of a StatefulSet that is about to shrink. Helm 4 fails on a field that another tool
has changed, but only after the hook has removed the members. So this refuses before. A template cannot see
--force-conflicts, so a value confirms it. That names the revision, because --reuse-values keeps values but not flags.
*/}}
{{- define "quorate.checkConflicts" -}}
{{- $root := first . }}
{{- $isServerSide := false }}
{{- $others := list }}
{{- range ((lookup "apps/v1" "StatefulSet" $root.Release.Namespace (last .)).metadata).managedFields }}
  {{- $spec := dig "fieldsV1" "f:spec" (dict) . }}
  {{- if eq .manager "helm" }}
    {{- $isServerSide = or $isServerSide (eq .operation "Apply") }}
  {{- /* `kubectl rollout restart` only adds an annotation to the pods, which conflicts with nothing. */}}
  {{- else if or (omit $spec "f:template") (dig "f:template" "f:spec" "" $spec) }}
    {{- $others = append $others .manager }}
  {{- end }}
{{- end }}
{{- $isForced := eq (int $root.Values.forceConflictsIn) $root.Release.Revision }}
{{- if and $others $isServerSide (not $isForced) (not (hasPrefix "v3." $root.Capabilities.HelmVersion.Version)) }}
  {{- fail (printf "%s has changed the StatefulSet %s, so Helm could fail on a conflict after it has removed members: add `--force-conflicts --set forceConflictsIn=%d`" (first $others) (last .) $root.Release.Revision) }}
{{- end }}
{{- end }}
