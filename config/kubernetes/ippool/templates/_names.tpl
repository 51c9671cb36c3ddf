{{- define "ippool.labels" -}}
app.kubernetes.io/name: ippool
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "ippool.etcd.labels" -}}
app.kubernetes.io/name: ippool-etcd
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "ippool.etcd.member" -}}
{{ .Release.Name }}-etcd-{{ .number }}.{{ .Release.Name }}-etcd
{{- end }}

{{- /* Not empty if the chart's own etcd requires certificates. */ -}}
{{- define "ippool.etcd.hasTls" -}}
{{- if and .Values.etcd.included (not .Values.etcd.insecure) }}true{{ end }}
{{- end }}

{{- define "ippool.etcd.scheme" -}}
http{{ if include "ippool.etcd.hasTls" . }}s{{ end }}
{{- end }}

{{- /* The name of the Secret with the certificates for etcd, if there is one. */ -}}
{{- define "ippool.etcd.secret" -}}
{{- if include "ippool.etcd.hasTls" . }}{{ .Values.etcd.tls | default (printf "%s-etcd-tls" .Release.Name) }}
{{- else if not .Values.etcd.included }}{{ .Values.etcd.tls }}
{{- end }}
{{- end }}

{{- /*
A label for the selectors of both StatefulSets. Kubernetes refuses to change a selector, so even `kubectl apply` cannot turn TLS on or off
under running pods.
*/ -}}
{{- define "ippool.etcd.tlsLabel" -}}
{{- if include "ippool.etcd.hasTls" . }}
ippool/etcd: tls
{{- end }}
{{- end }}

{{- /* Where the data are: in a volume, in etcd, or in postgres. */ -}}
{{- define "ippool.store" -}}
{{- $places := list -}}
{{- if .Values.etcd.included }}{{ $places = append $places "etcd.included" }}{{ end -}}
{{- if .Values.etcd.endpoints }}{{ $places = append $places "etcd.endpoints" }}{{ end -}}
{{- if .Values.postgres.secret }}{{ $places = append $places "postgres.secret" }}{{ end -}}
{{- if gt (len $places) 1 }}{{ fail (printf "set only one of %s" (join ", " $places)) }}{{ end -}}
{{- if and (gt (int .Values.replicas) 1) (not $places) (not .Values.hypervisor.containers) -}}
{{- fail "several replicas need a database that they share: set etcd.included, etcd.endpoints, or postgres.secret" -}}
{{- end -}}
{{- first (append $places "volume") | splitList "." | first -}}
{{- end }}

{{- /* Not empty if other pods take over from one that stops. */ -}}
{{- define "ippool.isCluster" -}}
{{- if and (ne (include "ippool.store" .) "volume") (not .Values.hypervisor.containers) }}true{{ end }}
{{- end }}

{{- define "ippool.podSecurity" -}}
runAsNonRoot: true
runAsUser: 10001
runAsGroup: 10001
fsGroup: 10001
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "ippool.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{- define "ippool.antiAffinity" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (fromYaml .labels)) -}}
podAntiAffinity:
{{- if eq .kind "required" }}
  requiredDuringSchedulingIgnoredDuringExecution:
    {{- toYaml (list $term) | nindent 4 }}
{{- else }}
  preferredDuringSchedulingIgnoredDuringExecution:
    {{- toYaml (list (dict "weight" 100 "podAffinityTerm" $term)) | nindent 4 }}
{{- end }}
{{- end }}

{{- define "ippool.claim" -}}
metadata:
  name: data
spec:
  accessModes: [ReadWriteOnce]
  {{- with .storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .size }}
{{- end }}
