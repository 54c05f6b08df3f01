{{- /* This file refuses values that would do harm, before Helm has changed anything. It renders no object. */}}
{{- $name := include "quorate.name" . }}
{{- $sets := include "quorate.sets" . | splitList ", " }}
{{- range $sets }}
  {{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" .) }}
    {{- fail (printf "%s must start with a letter, and have no dot and at most 52 characters: choose another release name" .) }}
  {{- end }}
{{- end }}
{{- with .Values }}
  {{- if and (or .tls.certManager.enabled .tls.memberSecret .tls.rootSecret) (not .tls.enabled) }}
    {{- fail "certificates are configured, but tls.enabled is not set" }}
  {{- end }}
  {{- if and .tls.certManager.enabled (eq (include "quorate.memberSecret" $) (include "quorate.rootSecret" $)) }}
    {{- fail "tls.memberSecret and tls.rootSecret must differ, because cert-manager writes a certificate to each" }}
  {{- end }}
  {{- if and .auth.enabled (not (and .tls.enabled .auth.passwordSecret)) }}
    {{- fail "auth.enabled needs tls.enabled and auth.passwordSecret" }}
  {{- end }}
  {{- if and .backup.url .backup.encryptTo (not .backup.identitySecret) }}
    {{- fail "backup.encryptTo needs backup.identitySecret, or the members could not restore the bucket" }}
  {{- end }}
  {{- if and .backup.enabled .backup.identitySecret (not .backup.encryptTo) }}
    {{- fail "backup.identitySecret does not encrypt the backup: put its public key into backup.encryptTo" }}
  {{- end }}
  {{- if and .backup.restoreRequired (not .backup.url) }}
    {{- fail "backup.restoreRequired needs backup.url" }}
  {{- end }}
  {{- if and .networkPolicy.enabled .prometheus.podMonitor (not .networkPolicy.monitors) }}
    {{- fail "the network policy would block Prometheus: list it in networkPolicy.monitors" }}
  {{- end }}
  {{- range $path, $resources := dict "resources" .resources "backup.resources" .backup.resources }}
    {{- range $kind, $limit := ($resources).limits }}
      {{- $request := get ($resources.requests | default dict) $kind | default 0 }}
      {{- if and $limit (gt (include "quorate.quantity" $request | float64) (include "quorate.quantity" $limit | float64)) }}
        {{- fail (printf "%s.requests.%s is %v, which is above its limit of %v" $path $kind $request $limit) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- range $key, $_ := pick (.podLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
    {{- fail (printf "podLabels must not have %s: the chart sets it" $key) }}
  {{- end }}
  {{- if and .readReplicas (list .recovery .extraArgs .extraEnv | toJson | regexMatch "force-new-cluster|ETCD_FORCE_NEW_CLUSTER") }}
    {{- fail "--force-new-cluster would make each read replica a cluster of its own: set readReplicas=0" }}
  {{- end }}
  {{- if list .extraArgs .extraEnv | toJson | regexMatch `"(--replica|ETCD_REPLICA)["=]` }}
    {{- fail "--replica would leave the cluster without voters: use readReplicas" }}
  {{- end }}
  {{- if eq (toString .recovery) "restore" }}
    {{- if include "quorate.installed" $ | fromJson }}
      {{- fail (printf "recovery=restore needs empty members: uninstall, and delete the claims data-%s-N. If the restore is done, upgrade with --reset-values and your saved values instead" $name) }}
    {{- end }}
    {{- if or (gt (int .replicas) 1) .readReplicas }}
      {{- fail "only one pod can mount the backup's volume: set replicas=1,readReplicas=0 with recovery=restore" }}
    {{- end }}
    {{- if or .backup.url (not .backup.enabled) }}
      {{- fail "recovery=restore is for a backup on a volume. Empty members restore backup.url without it" }}
    {{- end }}
    {{- if and .backup.encryptTo (not .backup.identitySecret) }}
      {{- fail "recovery=restore needs backup.identitySecret to decrypt the backup" }}
    {{- end }}
  {{- end }}
  {{- if and .recovery (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) }}
    {{- fail "recovery is only for an installation: uninstall first. If the recovery is done, upgrade with --reset-values and your saved values instead" }}
  {{- end }}
  {{- $reserved := "name|data-dir|wal-dir|config-file|initial-cluster|initial-advertise-peer-urls|discovery-(srv|token|endpoints)" }}
  {{- range .extraEnv }}
    {{- if regexMatch (printf "^ETCD_(%s)$" (upper $reserved | replace "-" "_")) .name }}
      {{- fail (printf "extraEnv must not have %s: the chart sets the members' identities and directories" .name) }}
    {{- end }}
    {{- if has .name (list "POD" "NAMESPACE" "DOMAIN") }}
      {{- fail (printf "extraEnv must not have %s: the members' addresses contain it" .name) }}
    {{- end }}
  {{- end }}
  {{- range .extraArgs }}
    {{- if regexMatch (printf "^--(%s)(=|$)" $reserved) . }}
      {{- fail (printf "extraArgs must not have %s: the chart sets the members' identities and directories" .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- include "quorate.checkPods" . }}
{{- include "quorate.checkRules" . }}

{{- with include "quorate.installed" . | fromJson }}
  {{- $anew := printf "To give up their volumes instead, uninstall, and delete the claims data-%s-N. Empty members then restore the backup, or wait for it" $name }}
  {{- if ne .peerScheme (include "quorate.peerScheme" $) }}
    {{- $advice := eq .peerScheme "http" | ternary "set tls.peers=false" "set tls.enabled and tls.peers" }}
    {{- fail (printf "the existing members know each other by %s URLs, and would lose contact: %s. %s" .peerScheme $advice $anew) }}
  {{- end }}
  {{- if and $.Release.IsInstall (gt (int .replicas) (int $.Values.replicas)) }}
    {{- fail (printf "the existing volumes belong to %v members: install with that many replicas, and then upgrade to fewer. %s" .replicas $anew) }}
  {{- end }}
  {{- if and (eq (toString .auth) "true") (not $.Values.tls.enabled) }}
    {{- fail "joins and the backup log in by certificate: run `quorate auth disable`, and upgrade with auth.enabled=false before you turn off TLS" }}
  {{- end }}
{{- end }}

{{- range $set := $sets }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace $set }}
  {{- $claim := (first .spec.volumeClaimTemplates).spec }}
  {{- $size := $claim.resources.requests.storage }}
  {{- $class := $claim.storageClassName | default "" }}
  {{- $isSameSize := eq (include "quorate.quantity" $size) (include "quorate.quantity" $.Values.storage.size) }}
  {{- if not (and $isSameSize (eq $class ($.Values.storage.className | default ""))) }}
    {{- fail (printf "storage has size %s and className %q, which a StatefulSet cannot change: first run `kubectl delete statefulset %s --cascade=orphan`" $size $class $set) }}
  {{- end }}
{{- end }}
{{- end }}
