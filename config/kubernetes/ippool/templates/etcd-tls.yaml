{{- if .Values.etcd.included }}
{{- $name := printf "%s-etcd" .Release.Name }}
{{- /*
A member's volume has the URLs of all members, and members with and without TLS cannot talk to each other. So a change must not begin
before those URLs are updated. A volume that the StatefulSet has created has the labels of its selector.
*/}}
{{- range until 3 }}
{{- $claim := printf "data-%s-%d" $name . }}
{{- $labels := dig "metadata" "labels" dict (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim) }}
{{- if eq (get $labels "app.kubernetes.io/name") "ippool-etcd" }}
{{- $hasTls := eq (get $labels "ippool/etcd") "tls" }}
{{- if and $hasTls $.Values.etcd.insecure }}
{{- fail (printf "Nothing was changed. The etcd of the volume %s uses TLS, so remove the value etcd.insecure" $claim) }}
{{- else if not (or $hasTls $.Values.etcd.insecure) }}
{{- fail (printf "Nothing was changed. The etcd of the volume %s has no TLS, and cannot get it one member at a time. Follow \"Give etcd certificates\" in docs/operate/kubernetes.md, which restarts all pods at once. To upgrade without that for now, add --set etcd.insecure=true" $claim) }}
{{- end }}
{{- end }}
{{- end }}
{{- if not (or .Values.etcd.tls .Values.etcd.insecure) }}
{{- $secret := include "ippool.etcd.secret" . }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $secret).data }}
{{- if not $data }}
{{- $names := list $name "localhost" }}
{{- range until 3 }}
{{- $names = append $names (include "ippool.etcd.member" (merge (dict "number" .) $)) }}
{{- end }}
{{- /* The CA's key is discarded, so nothing else is ever signed with it, and nothing can be renewed. */}}
{{- $ca := genCA (printf "%s CA" $name) 36500 }}
{{- $certificate := genSignedCert $name nil $names 36500 $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $certificate.Cert) "tls.key" (b64enc $certificate.Key) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels:
    {{- include "ippool.etcd.labels" . | nindent 4 }}
type: kubernetes.io/tls
# `helm template` cannot read the Secret, and makes another CA each time. Applying that one would split the cluster.
immutable: true
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
