{{/* Refuses limits and audit rules with which a member would not start. The schema checks each value alone. */}}
{{- define "quorate.checkRules" -}}
{{- $names := list }}
{{- range $rule := (.Values.limits).rules }}
  {{- if has .name $names }}{{ fail (printf "limits has two rules named %v" .name) }}{{ end }}
  {{- $names = append $names .name }}
  {{- /* A member ignores a blank amount. */}}
  {{- $given := dict }}
  {{- range $key, $value := $rule }}
    {{- if not (has (toJson $value) (list "null" `""`)) }}{{ $_ := set $given $key true }}{{ end }}
  {{- end }}
  {{- $rate := pick $given "calls-per-second" "bytes-per-second" }}
  {{- $quota := pick $given "max-keys" "max-bytes" }}
  {{- if not (or $rate $quota) }}
    {{- fail (printf "the rule %v limits nothing: give it a rate or a quota" .name) }}
  {{- end }}
  {{- range $key, $_ := pick $given "per" "burst" "max-queued-calls" "max-queued-bytes" }}
    {{- if not $rate }}{{ fail (printf "%s in the rule %v needs a rate" $key $rule.name) }}{{ end }}
  {{- end }}
  {{- $hasOnePrefix := hasKey . "prefix" }}
  {{- if kindIs "slice" .prefix }}{{ $hasOnePrefix = eq (len .prefix) 1 }}{{ end }}
  {{- if and $quota (or (not $hasOnePrefix) (pick . "user" "address" "only")) }}
    {{- fail (printf "the quota of the rule %v needs exactly one prefix, and no user, address or only" .name) }}
  {{- end }}
{{- end }}

{{- $known := list "*" }}
{{- range (.Files.Get "accepted.yaml" | fromYaml).methods }}
  {{- $parts := split "." . }}
  {{- $known = concat $known (list . $parts._1 (print $parts._0 ".*")) }}
{{- end }}
{{- range (.Values.audit.policy).rules }}
  {{- range regexFindAll `[^\s,]+` (join "," .method) -1 }}
    {{- /* A gRPC path, such as /etcdserverpb.KV/Put, names a method too. */}}
    {{- if not (has (regexReplaceAll `^/?(\w+\.)*(\w+)/` . "${2}." | lower) $known) }}
      {{- fail (printf "audit.policy: there is no method %s; write a name such as Put, KV.DeleteRange or KV.*" .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
