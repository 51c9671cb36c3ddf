import { ippool } from '../cli.ts';
import { UUID_PREFIX } from '../profile.ts';
import type { Routes } from '../service/routes.ts';
import type { Stage } from '../stage.ts';
import { Cluster, STEADY_MS, type Vm } from './cluster.ts';
import { STEPS } from './steps.ts';

/** Plays one seed with a Proxmox cluster. */
export async function playProxmox(stage: Stage, routes: Routes): Promise<void> {
  const cluster = new Cluster(stage, routes);
  const { service, admin, nodes, vms } = cluster;
  await stage.wait(1);
  await service.start();
  const settings = { strategy: 'lowest', sticky_seconds: 0, cooldown_seconds: 0, unique_mac: true } as const;
  await admin.networks.add({ name: 'lan', cidr: '10.0.0.0/26', gateway: '10.0.0.1', ...settings });
  for (const node of nodes) node.boot();
  service.onCommit = () => cluster.check();
  stage.spawn(keepChecking(cluster));
  await stage.wait(2000);
  for (const vm of vms) await cluster.start(vm);
  await stage.wait(STEADY_MS);
  cluster.backup = service.backUp();
  const mix = STEPS.flatMap((step) => Array.from({ length: step[1] * stage.random.pick([0, 1, 1, 2]) }, () => step));
  for (let left = 50; left > 0; left--) {
    const [name, , step] = stage.any(mix) ?? STEPS[0]!;
    const vm = stage.random.pick(vms);
    const node = stage.random.pick(nodes);
    stage.note('fault', `${name.toUpperCase()} (${vm.name} of ${vm.node.name}; ${node.name})`);
    stage.spawn(Promise.resolve(step(cluster, vm, node)));
    cluster.check();
    await stage.wait(stage.between(2, stage.random.pick([30, 1500, 5000])));
  }
  await heal(cluster);
  await destroyUnanswered(cluster);
  await configureClone(cluster);
  service.checkReplay();
}

async function keepChecking(cluster: Cluster): Promise<void> {
  for (;;) {
    await cluster.stage.wait(250);
    cluster.check();
  }
}

/**
 * Releases the outdated allocations that the nodes name, and stops or moves the guests that they name.
 *
 * @returns whether no restore is under way
 */
async function endRestore(cluster: Cluster): Promise<boolean> {
  const { stage, service, admin, nodes, vms } = cluster;
  const { ledger } = service;
  if (ledger.awaited.length + ledger.disputes.length === 0) return true;
  const problems = (await admin.hosts.list()).flatMap((host) => host.problems);
  // A problem may name an address twice. A second release could take it from the VM that has just recovered it.
  const addressesIn = (problem: string) => [...new Set(problem.match(/(?<=\brelease )(?:\d+\.){3}\d+/g))];
  for (const ip of problems.flatMap(addressesIn)) {
    stage.note('fault', `RELEASE ${ip}`);
    await ippool({ admin }, `release ${ip}`);
  }
  // The healing starts every VM later, which completes the restart.
  for (const vm of vms.filter(({ uuid }) => problems.some((problem) => problem.includes(`Restart VM ${uuid}`)))) {
    stage.note('fault', `STOP ${vm.name}`);
    vm.ip = vm.run = undefined;
  }
  for (const vm of vms) {
    const advice = problems.find((problem) => problem.includes(`held for VM ${vm.uuid}`));
    const target = nodes.find(({ name }) => advice?.includes(`move it to ${name}`));
    if (!target) continue;
    stage.note('fault', `MOVE ${vm.name} to ${target.name}`);
    vm.ip = vm.run = undefined;
    cluster.move(vm, target);
  }
  return false;
}

/** The faults end by themselves. Then every VM must start, and no hold or claim may be left. */
async function heal(cluster: Cluster): Promise<void> {
  const { stage, service, admin, nodes, vms, history } = cluster;
  await stage.wait(2 * STEADY_MS);
  for (const { link } of nodes) link.deliverStuck();
  const wasRestoring = service.ledger.awaited.length + service.ledger.disputes.length > 0;
  for (const { name, isGone } of nodes) if (isGone) await admin.hosts.declareDead(name, { force: true });
  await stage.wait(1000);
  if (!(await stage.until(() => endRestore(cluster), 4 * STEADY_MS, 5000))) {
    stage.fail('not in step', `The restore has not ended: ${JSON.stringify(service.ledger.disputes)}`);
  }
  for (const vm of vms) {
    vm.ip = vm.run = undefined;
    cluster.move(vm, stage.random.pick(nodes.filter(({ isOn }) => isOn)));
  }
  // A node pauses before it repeats a request that a restore has refused. The former node keeps a guest's holds until then, and a guest
  // that starts earlier rightly inherits them.
  await stage.wait(5000 + (wasRestoring ? STEADY_MS : 0));
  for (const vm of vms) {
    stage.spawn(cluster.start(vm));
    if (!(await stage.until(() => vm.ip !== undefined, STEADY_MS))) {
      stage.fail('needless refusal', `${vm.name} has no address`, vm.name);
    }
  }
  const left = () => [
    ...service.ledger.holds.map(({ ip }) => ip),
    ...[...history.at(-1)!.files.keys()].filter((path) => path.includes('/claim/')),
  ];
  if (!(await stage.until(() => left().length === 0, 60_000))) {
    stage.fail('needless hold', left().join(', '), ...left());
  }
}

/** A new guest is destroyed after the service has stored its start, but before its node has learned that. Its address must not leak. */
async function destroyUnanswered(cluster: Cluster): Promise<void> {
  const { stage, service, nodes, vms } = cluster;
  const node = stage.random.pick(nodes.filter(({ isOn }) => isOn));
  const uuid = `${UUID_PREFIX}4`;
  const mac = '52:54:00:00:04:00';
  const hasHook = !cluster.servesAll;
  const vm: Vm = { name: 'vm4', vmid: '104', kind: 'VM', uuid, mac, hasHook, node };
  const isStored = () => service.ledger.grantsOf(uuid).length > 0;
  node.link.unanswered = uuid;
  vms.push(vm);
  cluster.move(vm, node);
  if (hasHook) await node.start(vm).catch(() => undefined);
  if (await stage.until(isStored, STEADY_MS)) stage.count('destroyed without an answer');
  if (stage.chance(0.5)) node.crashAgent();
  node.replica.write(`${vm.vmid}.conf`, undefined);
  await stage.wait(stage.between(1, 5000));
  node.link.unanswered = undefined;
  node.boot();
  if (!(await stage.until(() => !isStored(), STEADY_MS))) stage.fail('leaked address', `${vm.name} is gone`, vm.name);
}

/** A tool clones a guest, and gives it the MAC or the address of a declared VM, while the agent may crash or lose the service. */
async function configureClone(cluster: Cluster): Promise<void> {
  const { stage, service, admin, nodes, vms } = cluster;
  const node = stage.random.pick(nodes.filter(({ isOn }) => isOn));
  const name = 'vm5';
  const uuid = `${UUID_PREFIX}5`;
  const ip = '10.0.0.50';
  const { nics } = await admin.vms.set(name, { nics: [{ name: 'eth0', networks: ['lan'], mac: 'auto', ips: [ip] }] });
  const vm: Vm = { name, vmid: '105', kind: 'VM', uuid, mac: '52:54:00:00:05:00', hasHook: !cluster.servesAll, node };
  const addresses = () => service.ledger.grantsOf(uuid).map((grant) => grant.ip);
  const pause = () => stage.wait(stage.between(1, stage.random.pick([30, 3000])));
  vms.push(vm);
  node.replica.write('105.ipconfig', `name: ${name}`);
  cluster.move(vm, node);
  await pause();
  if (addresses().length > 0) stage.count('clone: served before its change');
  if (stage.chance(0.3)) node.link.weather = 'flaky';
  const hasStatic = stage.chance(0.5);
  if (hasStatic) node.replica.write('105.ipconfig', `name: ${name}\nipconfig0: ip=${ip}/26`);
  vm.mac = stage.random.pick(hasStatic ? [vm.mac, '52:54:00:00:05:01', nics[0].mac!] : [nics[0].mac!]);
  await pause();
  if (stage.chance(0.3)) node.crashAgent();
  await pause();
  node.link.weather = 'fine';
  node.link.deliverStuck();
  node.boot();
  await stage.wait(2 * STEADY_MS);
  await cluster.start(vm);
  if (vm.ip !== ip) stage.fail('needless refusal', `${name} has ${vm.ip} instead of ${ip}`, name);
  const left = () => [...addresses().filter((each) => each !== ip), ...service.ledger.holds.map((hold) => hold.ip)];
  if (!(await stage.until(() => left().length === 0, STEADY_MS))) stage.fail('leaked address', left().join(), name);
}
