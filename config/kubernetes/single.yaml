# One node with a volume.
# docs/operate/kubernetes.md says how to use it. `npm run manifests` writes it, from the chart.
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
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ippool
  labels:
    app.kubernetes.io/name: ippool
    app.kubernetes.io/instance: ippool
spec:
  replicas: 1
  serviceName: ippool
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: ippool
      app.kubernetes.io/instance: ippool
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ippool
        app.kubernetes.io/instance: ippool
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
      containers:
        - name: ippool
          image: ippool:3.0.0
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --admin-token-file=/run/secrets/ippool/token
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
          env:
            # The image of release 1.2.0 sets it to true.
            - name: IPPOOL_INSECURE_NO_AUTH
              value: 'false'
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
            - name: data
              mountPath: /var/lib/ippool
            - name: admin-token
              mountPath: /run/secrets/ippool
              readOnly: true
      volumes:
        - name: admin-token
          secret:
            defaultMode: 288
            secretName: ippool-admin
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
