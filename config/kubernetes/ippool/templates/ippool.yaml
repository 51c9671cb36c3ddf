{{- $store := include "ippool.store" . }}
{{- $isCluster := include "ippool.isCluster" . }}
{{- $labels := include "ippool.labels" . }}
{{- $podLabels := print $labels (include "ippool.etcd.tlsLabel" .) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}{{ if $isCluster }}-nodes{{ end }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- $podLabels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $podLabels | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      # ippool does not call Kubernetes. Clouds add the tokens of their own to the pod.
      automountServiceAccountToken: false
      enableServiceLinks: false
      # ippool stops within 8 s. As a sidecar, it gets what the hypervisor has left of this time.
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 20 | int }}
      securityContext:
        {{- include "ippool.podSecurity" . | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      {{- if $isCluster }}
      affinity:
        {{- include "ippool.antiAffinity" (dict "kind" .Values.antiAffinity "labels" $labels) | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if and .Values.hypervisor.containers (not .Values.maintenance) }}
      # With `restartPolicy: Always`, it starts before the other containers and stops after them.
      initContainers:
        - {{ include "ippool.container" . | nindent 10 | trim }}
      containers:
        {{- toYaml .Values.hypervisor.containers | nindent 8 }}
      {{- else }}
      containers:
        - {{ include "ippool.container" . | nindent 10 | trim }}
      {{- end }}
      {{- $secrets := dict "tls" .Values.tls.secret "etcd-tls" (include "ippool.etcd.secret" .) }}
      {{- if not .Values.hypervisor.containers }}{{ $_ := set $secrets "admin-token" .Values.adminToken.secret }}{{ end }}
      {{- $volumes := .Values.hypervisor.volumes }}
      {{- range $name, $secret := $secrets }}
      {{- if $secret }}
      {{- $volumes = append $volumes (dict "name" $name "secret" (dict "secretName" $secret "defaultMode" 288)) }}
      {{- end }}
      {{- end }}
      {{- with $volumes }}
      volumes:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- if eq $store "volume" }}
  volumeClaimTemplates:
    - {{ include "ippool.claim" .Values.volume | nindent 6 | trim }}
  {{- end }}
{{- if $isCluster }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- $labels | nindent 6 }}
{{- end }}
{{- if .Values.clients }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- $labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        {{- toYaml .Values.clients | nindent 8 }}
      ports:
        - port: http
{{- end }}
