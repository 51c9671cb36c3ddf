// The test host can reach no registry. Docker builds ippool's image there, and stand-ins for the others, and a push hands an image to the
// kubelet's containerd.
import { parse } from 'yaml';
import { pageText, shellBlocks } from '../../support/page.ts';
import { KERNEL_FLAGS } from '../../support/programs/guest.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { makeImage } from '../docker/engine.ts';
import type { RealHost } from '../host.ts';
import { PAUSE_IMAGE } from './node.ts';

/** The tag of the image of the previous release. */
export const RELEASED_TAG = 'released';
/** The hook of the previous release, in the stand-in hypervisor. */
export const RELEASED_HOOK = 'released-hook.sh';
/** How long the stand-in hypervisor takes to stop its VM: longer than a pod without VMs may take. */
const STOP_SECONDS = 30;

const BUILD_MS = 10 * LIMIT_MS;
const CLONED = 'Dockerfile .dockerignore LICENSE tsconfig.json config scripts src';

const PUSH = `docker() {
  if [ "$1" = push ]; then
    command docker save "$2" | ctr --namespace k8s.io images import -
  else
    command docker "$@"
  fi
}`;

/**
 * Boots one emulated guest with the address from the hook, and forwards the pod's port 2323 to the guest's shell. It uses QEMU's
 * own network, because a tap needs a capability.
 */
const HYPERVISOR = String.raw`#!/bin/sh -e
hook=${'$'}{1:-vm-hook.sh}
settings=$($hook start guest)
eval "$settings"
qemu-system-x86_64 -nodefaults -display none -m 128 -serial null \
  -kernel /guest/vmlinuz -initrd /guest/initrd.cpio -append "${KERNEL_FLAGS} ip=$IP::$GATEWAY:255.255.255.0" \
  -netdev "user,id=lan,restrict=on,net=$NETWORK,host=$GATEWAY,hostfwd=tcp::2323-$IP:23" -device virtio-net-pci,netdev=lan,romfile= &
trap 'sleep ${STOP_SECONDS}; kill $!; $hook destroy guest "$IP"; exit' TERM
wait
`;

/** Makes a clone in the folder `ippool`, and pushes its image. The image of the previous release is the same, with that release's program. */
export async function pushIppool(host: RealHost): Promise<void> {
  const [[buildAndPush]] = shellBlocks('docs/operate/kubernetes.md', '## Start');
  const image = buildAndPush.split(' ').at(-1)!;
  const released = image.replace(/:.*/, `:${RELEASED_TAG}`);

  await host.run(
    `${PUSH}
    mkdir ippool; cd ippool; tar -c -C /srv/current ${CLONED} | tar -x; cp /srv/manifests/* .
    ${buildAndPush} || exit
    mkdir /mnt/released; cp -a /srv/released/dist /mnt/released
    printf 'FROM ${image}\\nCOPY dist /usr/lib/ippool/dist' | docker build --tag ${released} --file - /mnt/released
    docker push ${released}`,
    BUILD_MS,
  );
}

/** Pushes the images of etcd, of the sample's hypervisor, and of the process that keeps a pod's namespaces. */
export async function pushStandIns(host: RealHost): Promise<void> {
  const etcd = parse(pageText('config/kubernetes/ippool/values.yaml')).etcd.image;
  const releasedEtcd = parse(await host.run('cat /srv/released/config/kubernetes/ippool/values.yaml')).etcd.image;
  await makeImage(host, etcd, { programs: ['/srv/etcd/usr/bin/etcd', '/srv/etcd/usr/bin/etcdctl'] });
  await host.run(`docker tag ${etcd} ${releasedEtcd}`);

  await makeImage(host, PAUSE_IMAGE, { changes: ['CMD ["sleep", "infinity"]'] });

  const hypervisor = parse(pageText('config/kubernetes/values/sidecar.yaml')).hypervisor.containers[0].image;
  await host.write('/tmp/hypervisor', HYPERVISOR);
  await makeImage(host, hypervisor, {
    programs: ['/usr/bin/curl', '/usr/bin/qemu-system-x86_64'],
    lines: `install /tmp/hypervisor /srv/current/config/vm-hook.sh usr/bin
      install /srv/released/config/vm-hook.sh usr/bin/${RELEASED_HOOK}
      mkdir guest; install -m 644 /srv/guest/{vmlinuz,initrd.cpio} guest
      cp --recursive --parents /usr/share/{qemu,seabios} .`,
    changes: ['CMD ["hypervisor"]'],
  });

  const pushes = [etcd, releasedEtcd, PAUSE_IMAGE, hypervisor].map((image) => `docker push ${image}`);
  await host.run([PUSH, ...pushes].join('\n'), BUILD_MS);
}
