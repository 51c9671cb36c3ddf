# ippool beside a hypervisor, which asks it for the addresses of its VMs at http://127.0.0.1:8080.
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
  # Gives each pod its name. ippool listens inside of the pod only.
  clusterIP: None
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
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # With `restartPolicy: Always`, it starts before the other containers and stops after them.
      initContainers:
        - name: ippool
          image: ippool:3.0.0
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          args:
            - serve
            - --host=127.0.0.1
          # It listens before it has read its data, and is alive from then on. An exhausted network changes neither probe.
          startupProbe:
            exec:
              command: [wget, -q, -O, /dev/null, 'http://127.0.0.1:8080/livez']
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 60
          livenessProbe:
            exec:
              command: [wget, -q, -O, /dev/null, 'http://127.0.0.1:8080/livez']
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [wget, -q, -O, /dev/null, 'http://127.0.0.1:8080/readyz']
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          env:
            # The image of release 1.2.0 sets it to true.
            - name: IPPOOL_INSECURE_NO_AUTH
              value: 'false'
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
      containers:
        - env:
            - name: IPPOOL_URL
              value: http://127.0.0.1:8080
          image: registry.example.com/hypervisor:1
          name: hypervisor
          resources:
            limits:
              devices.kubevirt.io/kvm: '1'
              memory: 2Gi
            requests:
              cpu: '1'
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - mountPath: /tmp
              name: tmp
      volumes:
        - emptyDir: {}
          name: tmp
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
