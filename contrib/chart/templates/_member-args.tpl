{{/* A member has the same flags for its first start, a restart and a lost volume. The context also has `isReplica`. */}}
{{- define "quorate.memberArgs" -}}
{{- $client := include "quorate.clientScheme" . -}}
{{- $peer := include "quorate.peerScheme" . -}}
{{- $domain := .isReplica | ternary (printf "%s-replica.$(NAMESPACE).svc" (include "quorate.name" .)) "$(DOMAIN)" -}}
- --name=$(POD)
- --data-dir=/var/lib/quorate/data
- --listen-client-urls={{ $client }}://0.0.0.0:2379
- --listen-peer-urls={{ $peer }}://0.0.0.0:2380
- --listen-metrics-urls=http://0.0.0.0:2381
- --advertise-client-urls={{ $client }}://$(POD).{{ $domain }}:2379
- --initial-advertise-peer-urls={{ $peer }}://$(POD).{{ $domain }}:2380
{{- if .isReplica }}
- --replica
{{- else }}
- --initial-cluster={{ include "quorate.initialCluster" . }}
{{- end }}
{{- if or .isReplica (gt (int .Values.replicas) 1) }}
- --join={{ include "quorate.endpoints" . }}
- --replace
{{- if .Values.tls.enabled }}
- --join-cacert=$(ETCDCTL_CACERT)
- --join-cert=$(ETCDCTL_CERT)
- --join-key=$(ETCDCTL_KEY)
{{- end }}
{{- end }}
{{- /* A number from a file is a float, which would be printed as 1e+06. */}}
{{- $retention := .Values.autoCompactionRetention }}
- --auto-compaction-retention={{ kindIs "string" $retention | ternary $retention (int64 $retention) }}
{{- if .Values.tls.enabled }}
- --cert-file=/run/secrets/member-tls/tls.crt
- --key-file=/run/secrets/member-tls/tls.key
- --trusted-ca-file=/run/secrets/member-tls/ca.crt
- --client-cert-auth
{{- end }}
{{- if eq $peer "https" }}
- --peer-cert-file=/run/secrets/member-tls/tls.crt
- --peer-key-file=/run/secrets/member-tls/tls.key
- --peer-trusted-ca-file=/run/secrets/member-tls/ca.crt
- --peer-client-cert-auth
# All members share one certificate. Its name tells them from clients, without waiting for DNS.
- --peer-cert-allowed-hostname={{ include "quorate.name" . }}-0.$(DOMAIN)
- --peer-skip-client-san-verification
{{- end }}
{{- if and (or .Values.backup.restoreRequired (eq (toString .Values.recovery) "restore")) (not .isReplica) }}
- --restore-required
{{- end }}
{{- if .Values.limits }}
- --limits=/run/quorate/limits.yaml
{{- end }}
{{- if .Values.audit.enabled }}
- --audit-log={{ eq .Values.audit.output "stdout" | ternary "-" "/var/lib/quorate/audit.log" }}
- --audit-policy=/run/quorate/audit-policy.yaml
{{- if .Values.audit.strict }}
- --audit-strict
{{- end }}
{{- end }}
{{- if eq (toString .Values.recovery) "force-new-cluster" }}
- --force-new-cluster
{{- end }}
{{- range .Values.extraArgs }}
{{- if not (and $.isReplica (hasPrefix "--restore-" .)) }}
- {{ quote . }}
{{- end }}
{{- end }}
{{- end }}
