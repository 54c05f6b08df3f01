{{- /*
The backup's claim stays in the release for as long as it exists, also if the backup no longer uses it. Helm 3 cannot
roll back to an object that exists, but is not in the current revision.
*/}}
{{- $name := printf "%s-backup" (include "quorate.name" .) }}
{{- $storage := dict }}
{{- if and .Values.backup.enabled (not .Values.backup.url) }}
  {{- $storage = .Values.backup.storage }}
{{- else }}
  {{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name }}
  {{- $isOurs := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $claim) .Release.Name }}
  {{- if and $isOurs (not ($claim.metadata).deletionTimestamp) }}
    {{- $storage = dict "size" $claim.spec.resources.requests.storage }}
    {{- /* A class that Kubernetes has filled in is left out, or a rollback would try to remove it. */}}
    {{- range $claim.metadata.managedFields }}
      {{- if and (ne .manager "kube-controller-manager") (hasKey (dig "fieldsV1" "f:spec" (dict) .) "f:storageClassName") }}
        {{- $_ := set $storage "className" $claim.spec.storageClassName }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with $storage }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  {{- include "quorate.labels" (list $ $name) | nindent 2 }}
  {{- include "quorate.keep" $ | nindent 2 }}
spec: {{- include "quorate.claimSpec" . | nindent 2 }}
{{- end }}
