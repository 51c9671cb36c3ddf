# Three nodes, and three members of etcd.
# docs/operate/kubernetes.md says how to use it. `npm run manifests` writes it, from the chart.
---
# Only ippool and the other members may connect.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ippool-etcd
  labels:
    app.kubernetes.io/name: ippool-etcd
    app.kubernetes.io/instance: ippool
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: ippool-etcd
      app.kubernetes.io/instance: ippool
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: ippool
              app.kubernetes.io/instance: ippool
      ports:
        - port: client
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: ippool-etcd
              app.kubernetes.io/instance: ippool
      ports:
        - port: client
        - port: peer
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ippool-etcd
  labels:
    app.kubernetes.io/name: ippool-etcd
    app.kubernetes.io/instance: ippool
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ippool-etcd
      app.kubernetes.io/instance: ippool
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ippool
  labels:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: ippool
      app.kubernetes.io/instance: ippool
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ippool
  labels:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
automountServiceAccountToken: false
---
# A member reads this when it starts with an empty volume. In the pod template, a change would restart the healthy members too.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ippool-etcd
  labels:
    app.kubernetes.io/name: ippool-etcd
    app.kubernetes.io/instance: ippool
data:
  initialState: new
---
# Gives each member its name, before it is ready: the members look for each other first.
apiVersion: v1
kind: Service
metadata:
  name: ippool-etcd
  labels:
    app.kubernetes.io/name: ippool-etcd
    app.kubernetes.io/instance: ippool
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: ippool-etcd
    app.kubernetes.io/instance: ippool
  ports:
    - name: client
      port: 2379
    - name: peer
      port: 2380
---
apiVersion: v1
kind: Service
metadata:
  name: ippool
  labels:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
spec:
  selector:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
  type: ClusterIP
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Gives each node its name.
apiVersion: v1
kind: Service
metadata:
  name: ippool-nodes
  labels:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ippool-etcd
  labels:
    app.kubernetes.io/name: ippool-etcd
    app.kubernetes.io/instance: ippool
spec:
  replicas: 3
  serviceName: ippool-etcd
  # The members wait for each other.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: ippool-etcd
      app.kubernetes.io/instance: ippool
      ippool/etcd: tls
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ippool-etcd
        app.kubernetes.io/instance: ippool
        ippool/etcd: tls
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: ippool
                  app.kubernetes.io/name: ippool-etcd
              topologyKey: kubernetes.io/hostname
      containers:
        - name: etcd
          image: quay.io/coreos/etcd:v3.5.37
          command: [etcd]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(POD_NAME).ippool-etcd:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(POD_NAME).ippool-etcd:2380
            - --initial-cluster=ippool-etcd-0=https://ippool-etcd-0.ippool-etcd:2380,ippool-etcd-1=https://ippool-etcd-1.ippool-etcd:2380,ippool-etcd-2=https://ippool-etcd-2.ippool-etcd:2380
            - --initial-cluster-state=$(INITIAL_STATE)
            - --initial-cluster-token=ippool
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --auto-compaction-mode=periodic
            - --auto-compaction-retention=5m
            - --quota-backend-bytes=4294967296
            - --log-level=warn
            - --cert-file=/run/secrets/etcd/tls.crt
            - --key-file=/run/secrets/etcd/tls.key
            - --trusted-ca-file=/run/secrets/etcd/ca.crt
            - --client-cert-auth
            - --peer-cert-file=/run/secrets/etcd/tls.crt
            - --peer-key-file=/run/secrets/etcd/tls.key
            - --peer-trusted-ca-file=/run/secrets/etcd/ca.crt
            - --peer-client-cert-auth
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: INITIAL_STATE
              valueFrom: { configMapKeyRef: { name: ippool-etcd, key: initialState } }
            # The certificate suffices. Otherwise, a member would refuse a new pod until DNS has its address. etcd 3.6 renames the setting.
            - { name: ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION, value: 'true' }
            # For etcdctl in `kubectl exec`.
            - { name: ETCDCTL_ENDPOINTS, value: 'https://localhost:2379' }
            - { name: ETCDCTL_CACERT, value: /run/secrets/etcd/ca.crt }
            - { name: ETCDCTL_CERT, value: /run/secrets/etcd/tls.crt }
            - { name: ETCDCTL_KEY, value: /run/secrets/etcd/tls.key }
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
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/etcd
            - name: etcd-tls
              mountPath: /run/secrets/etcd
              readOnly: true
      volumes:
        - name: etcd-tls
          secret: { secretName: ippool-etcd-tls, defaultMode: 288 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ippool
  labels:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
spec:
  replicas: 3
  serviceName: ippool-nodes
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: ippool
      app.kubernetes.io/instance: ippool
      ippool/etcd: tls
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ippool
        app.kubernetes.io/instance: ippool
        ippool/etcd: tls
    spec:
      serviceAccountName: ippool
      # ippool does not call Kubernetes. Clouds add the tokens of their own to the pod.
      automountServiceAccountToken: false
      enableServiceLinks: false
      # ippool stops within 8 s. As a sidecar, it gets what the hypervisor has left of this time.
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: ippool
                  app.kubernetes.io/name: ippool
              topologyKey: kubernetes.io/hostname
      containers:
        - name: ippool
          image: ippool:3.0.0
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --admin-token-file=/run/secrets/ippool/token
            - '--etcd=https://ippool-etcd-0.ippool-etcd:2379,https://ippool-etcd-1.ippool-etcd:2379,https://ippool-etcd-2.ippool-etcd:2379'
            - '--etcd-ca=/run/secrets/etcd/ca.crt'
            - '--etcd-cert=/run/secrets/etcd/tls.crt'
            - '--etcd-key=/run/secrets/etcd/tls.key'
            - --node-id=$(POD_NAME)
            - --advertise-url=http://$(POD_NAME).ippool-nodes.$(NAMESPACE).svc:8080
          # It listens before it has read its data, and is alive from then on. An exhausted network changes neither probe.
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          lifecycle:
            preStop:
              # Until no new connections arrive: the others serve them.
              exec:
                command: [sleep, '5']
          env:
            # The image of release 1.2.0 sets it to true.
            - name: IPPOOL_INSECURE_NO_AUTH
              value: 'false'
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # For commands in `kubectl exec`.
            - name: IPPOOL_ETCD
              value: 'https://ippool-etcd-0.ippool-etcd:2379,https://ippool-etcd-1.ippool-etcd:2379,https://ippool-etcd-2.ippool-etcd:2379'
            - name: IPPOOL_ETCD_CA
              value: '/run/secrets/etcd/ca.crt'
            - name: IPPOOL_ETCD_CERT
              value: '/run/secrets/etcd/tls.crt'
            - name: IPPOOL_ETCD_KEY
              value: '/run/secrets/etcd/tls.key'
          ports:
            - name: http
              containerPort: 8080
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - name: admin-token
              mountPath: /run/secrets/ippool
              readOnly: true
            - name: etcd-tls
              mountPath: /run/secrets/etcd
              readOnly: true
      volumes:
        - name: admin-token
          secret:
            defaultMode: 288
            secretName: ippool-admin
        - name: etcd-tls
          secret:
            defaultMode: 288
            secretName: ippool-etcd-tls
