{{- if and .Values.serviceMonitor.token (not .Values.hypervisor.containers) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "ippool.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "ippool.labels" . | nindent 6 }}
  endpoints:
    - port: http
      authorization:
        credentials:
          name: {{ .Values.serviceMonitor.token }}
          key: token
      {{- if include "ippool.hasTls" . }}
      scheme: https
      {{- end }}
      {{- if .Values.serviceMonitor.tlsConfig }}
      tlsConfig:
        {{- toYaml .Values.serviceMonitor.tlsConfig | nindent 8 }}
      {{- else if .Values.tls.secret }}
      tlsConfig:
        # The certificate names the Service, not the address of each pod.
        serverName: {{ .Release.Name }}.{{ .Release.Namespace }}.svc
        ca:
          secret:
            name: {{ .Values.tls.secret }}
            key: ca.crt
      {{- end }}
{{- end }}
