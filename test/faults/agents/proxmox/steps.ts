import type { Cluster, Vm } from './cluster.ts';
import type { Node } from './node.ts';

/** A step gets a random VM and a random node, and does nothing if they do not suit it. */
type Step = (cluster: Cluster, vm: Vm, node: Node) => unknown;

const isStopped = ({ run, isStarting }: Vm) => !run && !isStarting;
const isReady = ({ hooks, isOn, replica }: Node, { hasHook }: Vm) =>
  (hasHook ? hooks !== undefined : isOn) && replica.isQuorate;
/** The service may be down, or refuse. */
const attempt = (request: Promise<unknown>) => request.catch(() => undefined);

function later({ stage }: Cluster, text: string, repair: () => unknown): void {
  stage.time.after(undefined, stage.between(10, stage.random.pick([5000, 30_000])), () => {
    stage.note('fault', text);
    stage.spawn(Promise.resolve(repair()));
  });
}

const moveAndStart: Step = (cluster, vm, node) => {
  if (!isStopped(vm) || !isReady(node, vm) || (vm.node.isOn && !vm.node.replica.isQuorate)) return undefined;
  cluster.move(vm, node);
  return cluster.start(vm);
};

const migrateUnseen: Step = (cluster, vm, node) => {
  if (!vm.hasHook && isReady(vm.node, vm) && isReady(node, vm) && (vm.kind === 'VM' || !vm.run)) cluster.move(vm, node);
};

/** The guest goes on using DHCP, so the address that this replaces must stay protected. */
const setIpconfig: Step = ({ stage }, vm) => {
  if (vm.hasHook || vm.kind !== 'VM' || !isReady(vm.node, vm)) return;
  const ip = stage.random.pick(['dhcp', '10.0.0.40/26', '10.0.0.41/26']);
  // Proxmox notes the change for a running guest, unless the user regenerates its cloud-init drive.
  const pending = vm.run && stage.chance(0.5) ? '\n[special:cloudinit]\nipconfig0: ip=dhcp' : '';
  vm.node.replica.write(`${vm.vmid}.ipconfig`, `ipconfig0: ip=${ip}${pending}`);
};

const stopService: Step = async (cluster) => {
  await cluster.service.crash();
  later(cluster, 'the service starts', () => cluster.service.start());
};

const failOver: Step = async (cluster, vm, target) => {
  const { node } = vm;
  node.powerOff();
  later(cluster, `${node.name} boots`, () => node.boot());
  if (cluster.stage.chance(0.3)) await stopService(cluster, vm, node);
  await moveAndStart(cluster, vm, target);
};

const partition: Step = (cluster, _vm, { link, name }) => {
  link.weather = cluster.stage.random.pick(['refusing', 'foreign', 'silent', 'flaky'] as const);
  later(cluster, `${name} reaches the service again`, () => (link.weather = 'fine'));
};

const crashAgent: Step = (cluster, _vm, node) => {
  node.crashAgent();
  later(cluster, `the agent of ${node.name} starts`, () => node.boot());
};

const loseQuorum: Step = (cluster, _vm, { replica, name }) => {
  replica.isQuorate = false;
  later(cluster, `${name} has quorum again`, () => (replica.isQuorate = true));
};

const declareDead: Step = ({ nodes, admin }, _vm, node) => {
  if (nodes.some(({ isGone }) => isGone)) return undefined;
  node.powerOff();
  node.isGone = true;
  return attempt(admin.hosts.declareDead(node.name, { force: true }));
};

const replace: Step = ({ admin, stage }, { uuid, mac }) => {
  const nics = [{ name: 'eth0', mac, networks: ['lan'], ips: [`10.0.0.${stage.between(2, 30)}`] }];
  return attempt(admin.vms.set(uuid, { nics, replace: true }));
};

const backUp: Step = (cluster) => {
  if (cluster.service.run) cluster.backup = cluster.service.backUp();
};

const restore: Step = async ({ stage, service, backup }) => {
  if (!service.run) return;
  await service.crash();
  if (service.run) return; // another step has started it again
  service.restore(backup!);
  stage.count('restore: done');
  await service.start();
};

export const STEPS: readonly (readonly [name: string, weight: number, Step])[] = [
  ['start', 4, (cluster, vm) => moveAndStart(cluster, vm, vm.node)],
  ['stop', 6, (_cluster, vm) => (vm.ip = vm.run = undefined)],
  ['move and start', 8, moveAndStart],
  ['migrate without a hook', 4, migrateUnseen],
  ['set ipconfig', 3, setIpconfig],
  ['fail over', 4, failOver],
  ['partition', 5, partition],
  ['stop the service', 1, stopService],
  ['crash the agent', 1, crashAgent],
  ['lose quorum', 1, loseQuorum],
  ['declare dead', 1, declareDead],
  ['vm delete', 3, ({ admin }, { uuid }) => attempt(admin.vms.delete(uuid))],
  ['replace', 2, replace],
  ['back up', 1, backUp],
  ['restore', 1, restore],
];
