{{/* The pods of the members, the backup and the hooks share these parts. */}}

{{- define "quorate.podSettings" -}}
automountServiceAccountToken: false
# A service named etcd would set ETCD_* variables.
enableServiceLinks: false
{{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
{{- $hasApi := .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- if kindIs "bool" .Values.openShift | ternary .Values.openShift $hasApi }}
  {{- /* OpenShift assigns these from the namespace's range. One that the user has changed stays. */}}
  {{- range list "runAsUser" "runAsGroup" "fsGroup" }}
    {{- if eq (get $context . | int) 1000 }}{{ $_ := unset $context . }}{{ end }}
  {{- end }}
{{- end }}
securityContext: {{- toYaml $context | nindent 2 }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- if $value }}
{{ toYaml (dict $key $value) }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "quorate.containerSettings" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* With these variables a command in any pod reaches the cluster as root. */}}
{{- define "quorate.clientEnv" -}}
- name: NAMESPACE
  valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
- name: DOMAIN
  value: {{ include "quorate.name" . }}.$(NAMESPACE).svc
- name: ETCDCTL_ENDPOINTS
  value: {{ include "quorate.endpoints" . }}
{{- if .Values.tls.enabled }}
- { name: ETCDCTL_CACERT, value: /run/secrets/root-tls/ca.crt }
- { name: ETCDCTL_CERT, value: /run/secrets/root-tls/tls.crt }
- { name: ETCDCTL_KEY, value: /run/secrets/root-tls/tls.key }
{{- end }}
{{- end }}

{{- define "quorate.rootMount" -}}
- { name: root-tls, mountPath: /run/secrets/root-tls, readOnly: true }
{{- end }}

{{- define "quorate.rootVolume" -}}
- name: root-tls
  secret: { secretName: {{ include "quorate.rootSecret" . }} }
{{- end }}

{{/* This Secret has root's password if auth was enabled by hand. */}}
{{- define "quorate.passwordEnv" -}}
- secretRef: { name: {{ include "quorate.name" . }}-root, optional: true }
{{- end }}

{{- define "quorate.bucketEnv" -}}
- secretRef: { name: {{ include "quorate.bucketSecret" . }}, optional: {{ not .Values.backup.credentialsSecret }} }
{{- end }}

{{- define "quorate.identityVolume" -}}
{{- $given := .Values.backup.identitySecret -}}
- name: identity
  secret: { secretName: {{ $given | default (printf "%s-identity" (include "quorate.name" .)) | quote }}, optional: {{ not $given }} }
{{- end }}

{{- define "quorate.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: { storage: {{ .size }} }
{{- end }}

{{- define "quorate.livenessProbe" -}}
livenessProbe:
  httpGet: { path: /livez, port: metrics }
  timeoutSeconds: 10
  failureThreshold: 6
{{- end }}
