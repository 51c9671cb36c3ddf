{{- /* Not empty if the port accepts only https. */ -}}
{{- define "ippool.hasTls" -}}
{{- $isAuto := has (toString (get .Values.settings "tls-auto")) (list "true" "1" "yes") -}}
{{- if or .Values.tls.secret $isAuto }}true{{ end }}
{{- end }}

{{- /* A probe. A sidecar listens on loopback, where the kubelet does not reach it. The image's wget supports few ciphers. */ -}}
{{- define "ippool.probe" -}}
{{- if and .Values.hypervisor.containers (include "ippool.hasTls" .) -}}
exec:
  command:
    - node
    - --eval
    - >-
      https.get('https://127.0.0.1:8080{{ .path }}', { agent: false, rejectUnauthorized: false },
      ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1))
{{- else if .Values.hypervisor.containers -}}
exec:
  command: [wget, -q, -O, /dev/null, 'http://127.0.0.1:8080{{ .path }}']
{{- else -}}
httpGet:
  path: {{ .path }}
  port: http
  {{- if include "ippool.hasTls" . }}
  scheme: HTTPS
  {{- end }}
{{- end }}
{{- end }}

{{- /* The settings for TLS and etcd that follow from the chart's values, by the names of their flags. */ -}}
{{- define "ippool.connections" -}}
{{- if .Values.tls.secret }}
tls-cert: /run/secrets/tls/tls.crt
tls-key: /run/secrets/tls/tls.key
{{- end }}
{{- if .Values.etcd.included }}
{{- $members := list }}
{{- range until 3 }}
{{- $members = append $members (printf "%s://%s:2379" (include "ippool.etcd.scheme" $) (include "ippool.etcd.member" (merge (dict "number" .) $))) }}
{{- end }}
etcd: {{ join "," $members }}
{{- else if .Values.etcd.endpoints }}
etcd: {{ join "," .Values.etcd.endpoints | quote }}
{{- end }}
{{- if include "ippool.etcd.secret" . }}
etcd-ca: /run/secrets/etcd/ca.crt
etcd-cert: /run/secrets/etcd/tls.crt
etcd-key: /run/secrets/etcd/tls.key
{{- end }}
{{- end }}

{{- /*
A command in `kubectl exec` does not see the server's flags. These variables repeat the flags with which it finds the server and the
data.
*/ -}}
{{- define "ippool.commandVariables" -}}
{{- $settings := pick .Values.settings "data" "etcd" "etcd-ca" "etcd-cert" "etcd-key" "etcd-prefix" "postgres-schema" "tls-auto" "tls-cert" "tls-dir" "tls-key" }}
{{- range $name, $value := merge $settings (include "ippool.connections" . | fromYaml) }}
IPPOOL_{{ $name | upper | replace "-" "_" }}: {{ $value | quote }}
{{- end }}
{{- end }}

{{- /* The fields of the container that start, watch, and stop the server. */ -}}
{{- define "ippool.server" -}}
{{- $isCluster := include "ippool.isCluster" . -}}
{{- if .Values.hypervisor.containers -}}
restartPolicy: Always
{{ end -}}
args:
  - serve
  {{- if .Values.hypervisor.containers }}
  - --host=127.0.0.1
  {{- else }}
  - --admin-token-file=/run/secrets/ippool/{{ .Values.adminToken.key }}
  {{- end }}
  {{- range $name, $value := include "ippool.connections" . | fromYaml }}
  - {{ printf "--%s=%s" $name $value | quote }}
  {{- end }}
  {{- if $isCluster }}
  - --node-id=$(POD_NAME)
  - --advertise-url=http{{ if include "ippool.hasTls" . }}s{{ end }}://$(POD_NAME).{{ .Release.Name }}-nodes.$(NAMESPACE).svc:8080
  {{- end }}
  {{- range $name, $value := .Values.settings }}
  {{- /* Helm reads a number in a values file as a float, which %v prints with an exponent. */}}
  - {{ printf "--%s=%s" $name (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
  {{- end }}
# It listens before it has read its data, and is alive from then on. An exhausted network changes neither probe.
startupProbe:
  {{- include "ippool.probe" (merge (dict "path" "/livez") .) | nindent 2 }}
  periodSeconds: 1
  timeoutSeconds: 2
  failureThreshold: 60
livenessProbe:
  {{- include "ippool.probe" (merge (dict "path" "/livez") .) | nindent 2 }}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  {{- include "ippool.probe" (merge (dict "path" "/readyz") .) | nindent 2 }}
  periodSeconds: 5
  timeoutSeconds: 3
  failureThreshold: 2
{{- if $isCluster }}
lifecycle:
  preStop:
    # Until no new connections arrive: the others serve them.
    exec:
      command: [sleep, '5']
{{- end }}
{{- end }}

{{- define "ippool.container" -}}
{{- $store := include "ippool.store" . -}}
{{- $isCluster := include "ippool.isCluster" . -}}
name: ippool
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- if .Values.maintenance }}
# It has the server's volumes and variables, and only waits for `kubectl exec`. Without the trap, process 1 would ignore SIGTERM.
command: [sh, -c, 'trap exit TERM; while :; do sleep 3600 & wait; done']
{{- else }}
{{ include "ippool.server" . }}
{{- end }}
env:
  # The image of release 1.2.0 sets it to true.
  - name: IPPOOL_INSECURE_NO_AUTH
    value: 'false'
  {{- if $isCluster }}
  - name: POD_NAME
    valueFrom: { fieldRef: { fieldPath: metadata.name } }
  - name: NAMESPACE
    valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
  {{- end }}
  {{- if .Values.postgres.secret }}
  - name: IPPOOL_POSTGRES
    valueFrom: { secretKeyRef: { name: {{ .Values.postgres.secret }}, key: {{ .Values.postgres.key }} } }
  {{- end }}
  {{- $commandVariables := include "ippool.commandVariables" . | fromYaml }}
  {{- /* Kubernetes refuses a name that appears twice. The flag's value wins, as it does in the server. */}}
  {{- range .Values.env }}
  {{- if not (hasKey $commandVariables .name) }}
  {{- list . | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- with $commandVariables }}
  # For commands in `kubectl exec`.
  {{- range $name, $value := . }}
  - name: {{ $name }}
    value: {{ $value | quote }}
  {{- end }}
  {{- end }}
{{- if not .Values.hypervisor.containers }}
ports:
  - name: http
    containerPort: 8080
{{- end }}
securityContext:
  {{- include "ippool.containerSecurity" . | nindent 2 }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  {{- if eq $store "volume" }}
  - name: data
    mountPath: /var/lib/ippool
  {{- end }}
  {{- if not .Values.hypervisor.containers }}
  - name: admin-token
    mountPath: /run/secrets/ippool
    readOnly: true
  {{- end }}
  {{- if .Values.tls.secret }}
  - name: tls
    mountPath: /run/secrets/tls
    readOnly: true
  {{- end }}
  {{- if include "ippool.etcd.secret" . }}
  - name: etcd-tls
    mountPath: /run/secrets/etcd
    readOnly: true
  {{- end }}
{{- end }}
