// Turns a test host into a Kubernetes cluster of one machine, with containerd and runc. The host has no controllers for control
// groups, and runs neither kube-proxy nor a network plugin with policies, so limits, Service addresses, and NetworkPolicy have no effect.
import assert from 'node:assert/strict';
import { cached } from '../../support/programs/cache.ts';
import { quoted } from '../../support/programs/machine.ts';
import type { RealHost } from '../host.ts';

export const PAUSE_IMAGE = 'registry.example.com/pause:1';
/** The host's address on the bridge of the pods. */
const ADDRESS = '10.88.0.1';
const KUBECONFIG = '--kubeconfig=/root/.kube/config';
/** A volume is never used twice. */
const VOLUMES = 40;

/** The kubelet writes these below /proc/sys, unless they already have these values. */
const KERNEL_VALUES = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
};

const CONTAINERD = `version = 2
root = "/var/lib/docker/pods"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
disable_cgroup = true
disable_apparmor = true
disable_hugetlb_controller = true
restrict_oom_score_adj = true
cni = { bin_dir = "/srv/cni/usr/lib/cni", conf_dir = "/etc/cni/net.d" }
`;

const POD_NETWORK = {
  cniVersion: '1.0.0',
  name: 'pods',
  plugins: [{ type: 'bridge', bridge: 'pods', ipam: { type: 'host-local', subnet: '10.88.0.0/16' } }],
};

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  clusterDNS: [ADDRESS],
  clusterDomain: 'cluster.local',
  resolvConf: '',
  cgroupDriver: 'cgroupfs',
  cgroupsPerQOS: false,
  enforceNodeAllocatable: [],
  failSwapOn: false,
  localStorageCapacityIsolation: false,
  makeIPTablesUtilChains: false,
  oomScoreAdj: 0,
  evictionHard: { 'memory.available': '0%' },
  imageGCHighThresholdPercent: 100,
};

/** Stands in for CoreDNS: it writes the names of the pods to dnsmasq's folder. A Service's name has the addresses of its ready pods. */
const NAMES = String.raw`kubectl get endpointslices --all-namespaces --watch --output name | while read -r _; do
  kubectl get endpointslices --all-namespaces --output json | jq --raw-output '.items[]
    | "\(.metadata.labels."kubernetes.io/service-name").\(.metadata.namespace).svc.cluster.local" as $service
    | .endpoints[]? | select(.conditions.ready)
    | "\(.addresses[0]) \(.hostname // "pod").\($service) \($service)"' > /run/names/.new
  mv /run/names/.new /run/names/pods
done`;

/** What a host must have in /srv to become a node. */
export function nodeFiles(): Record<string, string> {
  return {
    kubernetes: cached('real-host-kubernetes'),
    helm: cached('helm'),
    cni: cached('cni-current'),
    etcd: cached('real-host-etcd'),
  };
}

/** Call it before Docker starts, because the two share containerd. */
export async function prepareNode(host: RealHost): Promise<void> {
  await hideKernelValues(host);
  await host.run(`mkdir -p /etc/cni/net.d /etc/kubernetes /run/names
    ln -s /srv/kubernetes/bin/kube* /srv/helm/bin/helm /usr/local/bin
    [ -e /dev/kmsg ] || ln -s /dev/null /dev/kmsg
    ip link add pods address 02:00:00:00:00:01 type bridge; ip address add ${ADDRESS}/16 dev pods; ip link set pods up`);
  await host.write('/etc/containerd/config.toml', CONTAINERD);
  await host.write('/etc/cni/net.d/pods.conflist', JSON.stringify(POD_NETWORK));
  await host.write('/etc/kubernetes/kubelet.json', JSON.stringify(KUBELET));
}

/** The host shares this machine's kernel, which the kubelet must not configure. It finds plain files with its values instead. */
async function hideKernelValues(host: RealHost): Promise<void> {
  for (const [name, value] of Object.entries(KERNEL_VALUES)) {
    const options = await host.run(`findmnt --noheadings --output VFS-OPTIONS --target /proc/sys/${name}`);
    assert.match(
      options,
      /^(?:ro\b.*\n)+$/,
      `/proc/sys/${name} is writable in the test host, so no kubelet may run there`,
    );
    await host.run(
      `file=$(mktemp -p /run); echo ${value} > $file; chmod 644 $file; mount --bind $file /proc/sys/${name}`,
    );
  }
}

/** Resolves when pods can be scheduled. */
export async function startNode(host: RealHost): Promise<void> {
  await startControlPlane(host);

  const kubelet = `kubelet ${KUBECONFIG} --config=/etc/kubernetes/kubelet.json --root-dir=/mnt/kubelet --node-ip=${ADDRESS}`;
  await startUnit(host, 'kubelet', kubelet);
  await startUnit(
    host,
    'dns',
    `dnsmasq --keep-in-foreground --bind-interfaces --listen-address=${ADDRESS} --no-resolv --no-hosts --local=/#/ --hostsdir=/run/names`,
  );
  await host.write('/etc/kubernetes/names.sh', NAMES);
  await startUnit(host, 'names', 'sh /etc/kubernetes/names.sh');
  await host.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n`);

  await addVolumes(host);
  await host.until(`kubectl wait --for=condition=Ready node/${host.name}`);
  // The sample sidecar asks for the device of KubeVirt's plugin. Its guest is emulated here, and needs none.
  const status = { capacity: { 'devices.kubevirt.io/kvm': '1' } };
  await host.run(`kubectl patch node ${host.name} --subresource=status --patch ${quoted(JSON.stringify({ status }))}`);
}

async function startControlPlane(host: RealHost): Promise<void> {
  await host.run(`cd /etc/kubernetes
    openssl genrsa -out accounts.key 2048
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" > tokens.csv
    kubectl config set-cluster test --server=https://${ADDRESS}:6443 --certificate-authority=$PWD/apiserver.crt
    kubectl config set-credentials admin --token=$token
    kubectl config set-context test --cluster=test --user=admin
    kubectl config use-context test`);

  await startUnit(host, 'etcd', '/srv/etcd/usr/bin/etcd --data-dir=/run/etcd --log-level=error');
  const apiServer = [
    'kube-apiserver --etcd-servers=http://127.0.0.1:2379 --service-cluster-ip-range=10.96.0.0/24',
    `--advertise-address=${ADDRESS} --kubelet-preferred-address-types=InternalIP`,
    '--cert-dir=/etc/kubernetes --token-auth-file=/etc/kubernetes/tokens.csv --service-account-issuer=https://kubernetes',
    '--service-account-key-file=/etc/kubernetes/accounts.key --service-account-signing-key-file=/etc/kubernetes/accounts.key',
  ];
  await startUnit(host, 'kube-apiserver', apiServer.join(' '));
  await host.until('kubectl get --raw /readyz');

  for (const program of ['kube-scheduler', 'kube-controller-manager']) {
    await startUnit(host, program, `${program} ${KUBECONFIG} --leader-elect=false --secure-port=0`);
  }
}

async function startUnit(host: RealHost, name: string, command: string): Promise<void> {
  await host.run(`systemd-run --unit=${name} --setenv=HOME=/root --property={Delegate=yes,Restart=always} ${command}`);
}

/** Folders stand in for disks. Like a new ext4, each belongs to root and has a lost+found. Kubernetes applies `fsGroup` to them. */
async function addVolumes(host: RealHost): Promise<void> {
  const onHost = { key: 'kubernetes.io/hostname', operator: 'In', values: [host.name] };
  const items = Array.from({ length: VOLUMES }, (_, index) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `volume-${index}` },
    spec: {
      capacity: { storage: '10Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: `/mnt/volumes/${index}` },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onHost] }] } },
    },
  }));
  await host.run(`mkdir -p -m 700 /mnt/volumes/{0..${VOLUMES - 1}}/lost+found
    echo ${quoted(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))} | kubectl create -f -`);
}
