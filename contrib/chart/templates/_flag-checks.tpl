{{/* These templates refuse flags and variables with which a program would exit. accepted.yaml describes the flags. */}}

{{/* Takes a flag's description, its value, and how it was written. Only the kubelet knows the value of $(NAME). */}}
{{- define "quorate.checkValue" -}}
{{- $value := index . 1 | trim | trimAll `"'` }}
{{- if not (or (contains "$(" $value) (regexMatch (printf "(?is)^(%s)$" (first .).pattern) $value)) }}
  {{- fail (printf "%s has the invalid value %q: see docs/reference" (last .) $value) }}
{{- end }}
{{- end }}

{{/* Takes `args`, the `known` flags and the `program`. Returns the value of each given flag, as JSON. */}}
{{- define "quorate.parseArgs" -}}
{{- $given := dict }}
{{- range $arg := .args }}
  {{- $parts := splitn "=" 2 $arg }}
  {{- $flag := get $.known (trimPrefix "--" $parts._0) }}
  {{- if not $flag }}
    {{- fail (printf "%s has no flag %q: write each of extraArgs as --NAME=VALUE" $.program $parts._0) }}
  {{- end }}
  {{- if not (or $flag.isSwitch (contains "=" $arg)) }}
    {{- fail (printf "%s needs a value: write %s=VALUE" $arg $arg) }}
  {{- end }}
  {{- $value := contains "=" $arg | ternary $parts._1 "true" }}
  {{- include "quorate.checkValue" (list $flag $value $parts._0) }}
  {{- $_ := set $given $flag.name $value }}
{{- end }}
{{- toJson $given }}
{{- end }}

{{/* Takes the values of a member's flags. A member refuses a restriction of certificates that would have no effect. */}}
{{- define "quorate.checkRestrictions" -}}
{{- $tls := `(?i)(https|unixs):|\$\(` }}
{{- $clientUrls := print (get . "listen-client-urls") (get . "listen-client-http-urls") (get . "listen-metrics-urls") }}
{{- range $flag, $value := . }}
  {{- if regexMatch `(?i)^(|0|f|false|\$\(.*)$` $value }}
  {{- else if regexMatch "^client-(cert-auth|crl-file|cert-allowed-(cn|hostname))$|^peer-client-cert-auth$" $flag }}
    {{- $prefix := regexFind "^peer-" $flag }}
    {{- if not (get $ (print $prefix "trusted-ca-file")) }}
      {{- fail (printf "--%s needs --%strusted-ca-file: enable TLS in the values under tls, or remove the flag" $flag $prefix) }}
    {{- end }}
    {{- if not (regexMatch $tls (empty $prefix | ternary $clientUrls (get $ "listen-peer-urls"))) }}
      {{- fail (printf "--%s needs an https URL to listen on: enable TLS in the values under tls, or remove the flag" $flag) }}
    {{- end }}
  {{- else if regexMatch "^peer-(crl-file|cert-allowed-(cn|hostname))$" $flag }}
    {{- if not (or (get $ "peer-cert-file") (get $ "peer-client-cert-file") (get $ "peer-trusted-ca-file")) }}
      {{- fail (printf "--%s needs TLS for peers: enable it in the values under tls, or remove the flag" $flag) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes a member's rendered `container`, and the `known` flags. */}}
{{- define "quorate.checkMemberFlags" -}}
{{- $given := include "quorate.parseArgs" (dict "args" .container.args "known" .known "program" "a member") | fromJson }}
{{- range .container.env }}
  {{- $flag := get $.known (trimPrefix "ETCD_" .name | lower | replace "_" "-") }}
  {{- /* A member ignores an empty variable, and an optional one may be missing. */}}
  {{- if and (hasPrefix "ETCD_" .name) $flag (or .value .valueFrom) }}
    {{- if and (hasKey $given $flag.name) (not ((.valueFrom).secretKeyRef).optional) }}
      {{- fail (printf "%s conflicts with --%s, and a member refuses to start with both: remove yours from extraEnv or extraArgs, and use the chart's value if there is one" .name $flag.name) }}
    {{- end }}
    {{- $value := .value | default "$(unknown)" }}
    {{- include "quorate.checkValue" (list $flag $value .name) }}
    {{- $_ := set $given $flag.name $value }}
  {{- end }}
{{- end }}

{{- range $flag, $needed := dict
  "audit-policy" "audit-log" "audit-strict" "audit-log" "replace" "join" "rejoin-token" "join"
  "enable-log-rotation" "log-outputs" "join-cert" "join-key" "join-key" "join-cert"
  "peer-cert-file" "peer-key-file" "peer-key-file" "peer-cert-file" }}
  {{- if not (or (regexMatch "(?i)^(|0|f|false)$" (get $given $flag)) (get $given $needed)) }}
    {{- fail (printf "--%s needs --%s" $flag $needed) }}
  {{- end }}
{{- end }}
{{- if and (get $given "peer-cert-allowed-cn") (get $given "peer-cert-allowed-hostname") }}
  {{- fail "--peer-cert-allowed-cn conflicts with --peer-cert-allowed-hostname, which the chart sets for peer TLS" }}
{{- end }}
{{- include "quorate.checkRestrictions" $given }}
{{- range $flag, $port := dict "listen-client-urls" ":2379" "listen-peer-urls" ":2380" "listen-metrics-urls" ":2381" }}
  {{- if not (regexMatch (print $port `\b|\$\(`) (get $given $flag)) }}
    {{- fail (printf "--%s must include port %s, which the services and probes use" $flag (trimPrefix ":" $port)) }}
  {{- end }}
{{- end }}
{{- /* A member would start, but never compact. */}}
{{- if and (eq (get $given "auto-compaction-mode") "revision") (regexMatch "[hms]$" (get $given "auto-compaction-retention")) }}
  {{- fail "--auto-compaction-mode=revision needs a number of revisions in autoCompactionRetention, such as 10000" }}
{{- end }}
{{- $heartbeat := get $given "heartbeat-interval" | default "100" }}
{{- $election := get $given "election-timeout" | default "1000" }}
{{- if regexMatch "^[0-9]+$" (print $heartbeat $election) }}
  {{- if or (eq (int $heartbeat) 0) (gt (mul 5 $heartbeat) (int $election)) (gt (int $election) 50000) }}
    {{- fail "--election-timeout must be at least five times a --heartbeat-interval above 0, and at most 50000" }}
  {{- end }}
{{- end }}
{{- end }}
