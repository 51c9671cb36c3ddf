# Every setting that adds something to what the chart renders.
image: { pullSecrets: [registry] }
settings: { network: 10.1.0.0/16, require-existing: false, compact-bytes: 33554432 }
env:
  - name: IPPOOL_OIDC_CLIENT_SECRET
    valueFrom: { secretKeyRef: { name: oidc, key: secret } }
replicas: 3
tls: { secret: certificate }
etcd: { endpoints: ['https://etcd:2379'], tls: etcd-client }
serviceAccount:
  annotations: { eks.amazonaws.com/role-arn: 'arn:aws:iam::111122223333:role/ippool' }
podLabels: { azure.workload.identity/use: 'true' }
podAnnotations: { example.com/a: b }
service: { type: LoadBalancer, annotations: { example.com/a: b } }
serviceMonitor: { token: ippool-viewer, labels: { release: prometheus } }
antiAffinity: preferred
nodeSelector: { disk: ssd }
tolerations: [{ key: vms, operator: Exists }]
clients: [{ podSelector: { matchLabels: { role: hypervisor } } }]
