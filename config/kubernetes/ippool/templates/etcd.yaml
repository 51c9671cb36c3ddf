{{- if .Values.etcd.included }}
{{- $name := printf "%s-etcd" .Release.Name }}
{{- $labels := include "ippool.etcd.labels" . }}
{{- $podLabels := print $labels (include "ippool.etcd.tlsLabel" .) }}
{{- $secret := include "ippool.etcd.secret" . }}
{{- $scheme := include "ippool.etcd.scheme" . }}
{{- $members := list }}
{{- range until 3 }}
{{- $host := include "ippool.etcd.member" (merge (dict "number" .) $) }}
{{- $members = append $members (printf "%s-%d=%s://%s:2380" $name . $scheme $host) }}
{{- end }}
# A member reads this when it starts with an empty volume. In the pod template, a change would restart the healthy members too.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
data:
  initialState: {{ .Values.etcd.initialState }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  replicas: 3
  serviceName: {{ $name }}
  # The members wait for each other.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- $podLabels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $podLabels | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        {{- include "ippool.podSecurity" . | nindent 8 }}
      affinity:
        {{- include "ippool.antiAffinity" (dict "kind" .Values.antiAffinity "labels" $labels) | nindent 8 }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: etcd
          image: {{ .Values.etcd.image }}
          command: [etcd]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --advertise-client-urls={{ $scheme }}://$(POD_NAME).{{ $name }}:2379
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --initial-advertise-peer-urls={{ $scheme }}://$(POD_NAME).{{ $name }}:2380
            - --initial-cluster={{ join "," $members }}
            - --initial-cluster-state=$(INITIAL_STATE)
            - --initial-cluster-token={{ .Release.Name }}
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --auto-compaction-mode=periodic
            - --auto-compaction-retention=5m
            - --quota-backend-bytes={{ mul (.Values.etcd.quotaGiB | default 4) 1073741824 }}
            - --log-level=warn
            {{- if $secret }}
            {{- range list "" "peer-" }}
            - --{{ . }}cert-file=/run/secrets/etcd/tls.crt
            - --{{ . }}key-file=/run/secrets/etcd/tls.key
            - --{{ . }}trusted-ca-file=/run/secrets/etcd/ca.crt
            - --{{ . }}client-cert-auth
            {{- end }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: INITIAL_STATE
              valueFrom: { configMapKeyRef: { name: {{ $name }}, key: initialState } }
            {{- if $secret }}
            # The certificate suffices. Otherwise, a member would refuse a new pod until DNS has its address. etcd 3.6 renames the setting.
            - { name: ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION, value: 'true' }
            # For etcdctl in `kubectl exec`.
            - { name: ETCDCTL_ENDPOINTS, value: 'https://localhost:2379' }
            - { name: ETCDCTL_CACERT, value: /run/secrets/etcd/ca.crt }
            - { name: ETCDCTL_CERT, value: /run/secrets/etcd/tls.crt }
            - { name: ETCDCTL_KEY, value: /run/secrets/etcd/tls.key }
            {{- end }}
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          # `serializable`: a member without a quorum is alive, and a restart would not help it.
          startupProbe:
            httpGet:
              path: /health?serializable=true
              port: metrics
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /health?serializable=true
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            {{- include "ippool.containerSecurity" . | nindent 12 }}
          resources:
            {{- toYaml .Values.etcd.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/etcd
      {{- if $secret }}
            - name: etcd-tls
              mountPath: /run/secrets/etcd
              readOnly: true
      volumes:
        - name: etcd-tls
          secret: { secretName: {{ $secret }}, defaultMode: 288 }
      {{- end }}
  volumeClaimTemplates:
    - {{ include "ippool.claim" .Values.etcd.volume | nindent 6 | trim }}
---
# Gives each member its name, before it is ready: the members look for each other first.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- $labels | nindent 4 }}
  ports:
    - name: client
      port: 2379
    - name: peer
      port: 2380
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $labels | nindent 6 }}
---
# Only ippool and the other members may connect.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- $labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "ippool.labels" . | nindent 14 }}
      ports:
        - port: client
    - from:
        - podSelector:
            matchLabels:
              {{- $labels | nindent 14 }}
      ports:
        - port: client
        - port: peer
{{- end }}
