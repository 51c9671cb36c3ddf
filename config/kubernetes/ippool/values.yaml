# helm install ippool config/kubernetes/ippool --set image.repository=registry.example.com/ippool
# docs/operate/kubernetes.md explains it. Refer to Secrets by name; never put a secret in this file.
# Values in comments have their defaults in the templates, because `helm upgrade --reuse-values` ignores this file.

image:
  repository: ippool
  tag: '' # the version of this chart
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

# Settings of docs/reference/settings.md by the names of their flags, such as `network: 10.1.0.0/16`.
settings: {}
# More variables, such as IPPOOL_OIDC_CLIENT_SECRET from a Secret.
env: []

# One node has its own volume. Several share etcd or PostgreSQL.
replicas: 1
volume:
  size: 1Gi
  storageClass: '' # the cluster's default; must be a block device, not NFS

adminToken: # the first token
  secret: ippool-admin
  key: token
tls: # a Secret of type kubernetes.io/tls; the port then accepts https only
  secret: ''

etcd:
  included: false # three members beside the nodes
  endpoints: [] # or an etcd that you run
  tls: '' # Secret with ca.crt, tls.crt, and tls.key; for the included members, the chart creates one unless you name yours
  # If true, the included members have no TLS, and admit every pod that reaches them.
  # insecure: false
  image: quay.io/coreos/etcd:v3.5.37
  initialState: new # `existing` while a member is replaced
  # etcd's quota, of which the history may take half. Keep the volume twice as large, for defragmentation.
  # quotaGiB: 4
  volume:
    size: 10Gi
    storageClass: ''
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 2Gi }
postgres:
  secret: '' # Secret with the URL of the database
  key: url

# If you list containers here, ippool runs as a sidecar in their pod, and only they can reach it, at http://127.0.0.1:8080.
hypervisor:
  containers: []
  volumes: []
# How long a pod may take to stop. For a sidecar: the time that the hypervisor needs to stop its VMs, and 10 more for ippool.
# terminationGracePeriodSeconds: 20

# If true, the pods run neither the server nor a hypervisor, so that you can restore a backup in them.
# maintenance: false

serviceAccount:
  annotations: {} # eks.amazonaws.com/role-arn, iam.gke.io/gcp-service-account
podLabels: {}
podAnnotations: {}
resources:
  requests: { cpu: 100m, memory: 256Mi }
  limits: { memory: 1Gi }

# For the Prometheus operator: a Secret with a viewer token under the key `token`, and the labels that the operator selects.
serviceMonitor:
  token: ''
  labels: {}
  # How Prometheus verifies the server; by default with ca.crt of tls.secret. With `settings.tls-auto`, name a copy of ippool's CA:
  # tlsConfig: { ca: { configMap: { name: ippool-ca, key: ca.pem } } }
service:
  type: ClusterIP
  annotations: {}
# `required`: never two nodes, or two members of etcd, on one machine. `preferred`: only if there is no other.
antiAffinity: required
nodeSelector: {}
tolerations: []
# Who may connect to ippool: a list of NetworkPolicyPeer. If it is empty, anyone may connect, but still needs a token.
clients: []
