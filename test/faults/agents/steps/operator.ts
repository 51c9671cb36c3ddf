// What an operator does through the API.
import { ApiError, Unreachable } from '../../../../src/client/client.ts';
import { enteredIdOf, type Network, type Vm } from '../profile.ts';
import type { Site } from '../site.ts';
import { type Action, type Step, step } from './step.ts';

/** An action whose outcome is the code of a refusal, if there is one. A 400 is an error unless its code is expected. */
export function call(text: string, send: () => Promise<unknown>, expected?: string): Action {
  const run = () =>
    send().then(
      () => 'done',
      (error: unknown) => {
        if (error instanceof ApiError && (error.status !== 400 || error.code === expected)) {
          return `${error.code}: ${error.message}`;
        }
        if (error instanceof Unreachable) return 'unreachable';
        throw error;
      },
    );
  return { text, run };
}

const vmsInPool = ({ profile, service }: Site) =>
  service.run ? profile.vms.filter(({ uuid }) => service.ledger.grantsOf(uuid).length > 0) : [];
const unlinkedVms = ({ profile, service }: Site) =>
  service.run ? profile.vms.filter((vm) => service.ledger.grantsOf(enteredIdOf(vm)).length > 0) : [];
const networks = ({ profile, service }: Site) => (service.run ? profile.networks : []);

export function nicsOf({ nics }: Vm) {
  return nics.map(({ mac, network }, index) => ({ name: `eth${index}`, mac, networks: [network.name] }));
}

/** Releases the addresses of a VM, and declares it with others or with the same ones. */
function readdress(vm: Vm, { stage, service, admin, profile, homes }: Site): Action {
  const current = service.ledger.grantsOf(vm.uuid)[0]?.host;
  const host = stage.any([current, current, current, undefined, stage.random.pick(profile.hosts)]);
  const isSame = stage.chance(0.25);
  const nics = nicsOf(vm).map((nic, index) => ({
    ...nic,
    ips: isSame ? null : [`${vm.nics[index]!.network.prefix}${stage.between(2, 7) + 6 * index}`],
  }));
  const ips = isSame ? 'any address' : nics.map((nic) => nic.ips).join(' and ');
  return call(`${vm.name} with ${ips} on ${host ?? 'no host'}`, async () => {
    await admin.vms.delete(vm.uuid);
    await stage.wait(stage.between(1, 1500));
    homes.delete(vm);
    await admin.vms.set(vm.uuid, { nics, ...(host !== undefined && service.ledger.hosts.includes(host) && { host }) });
  });
}

function move(vm: Vm, { stage, admin, service, exceptions, homes }: Site): Action {
  const host = stage.random.pick(service.ledger.hosts);
  return call(`${vm.name} to ${host}`, () => {
    exceptions.movedByForce(vm);
    homes.delete(vm);
    const moved = stage.chance(0.5)
      ? admin.vms.move(vm.uuid, { host, force: true })
      : admin.vms.set(vm.uuid, { nics: nicsOf(vm), host, force: true });
    return moved.finally(() => exceptions.movedByForce(vm));
  });
}

/** Nothing excuses a move without force, so the service must refuse it for a host that is alive. */
export function evacuate(from: string, { stage, admin, profile }: Site): Action {
  const host = stage.random.pick(profile.hosts.filter((each) => each !== from));
  return call(`${from} to ${host}`, async () => {
    const { moved } = await admin.vms.moveAll({ from, host });
    if (moved.length > 0) stage.count('evacuate: moved');
  });
}

export function replaceAddress(vm: Vm, { stage, service, admin }: Site): Action {
  const { ip: old, mac = null } = stage.random.pick(service.ledger.grantsOf(vm.uuid));
  const ip = old.replace(/\d+$/, String(stage.between(2, 14)));
  // The NIC may be gone when the request arrives.
  return call(
    `${old} of ${vm.name} with ${ip}`,
    () => admin.vms.replaceAddresses(vm.uuid, { ips: [ip], nic: mac }),
    'invalid_request',
  );
}

/** Records a device for a minute, and moves it to an address that may be a guest's, held, or reserved for a host. */
function moveDevice({ name, prefix }: Network, { stage, admin, outsiders }: Site): Action {
  const ip = `${prefix}${stage.between(2, 14)}`;
  const move = async () => {
    const { id } = await admin.allocations.create({ network: name, ttl: 60 });
    await admin.allocations.replaceAddress(id, { ip, in_reservation: true });
    outsiders.set(ip, '');
  };
  return call(`to ${ip}`, move);
}

/** The IDs of the outsiders that are VMs, and not devices. */
const outsideVms = ({ outsiders }: Site) => [...outsiders.values()].filter((id) => id !== '');

/** Undoes an earlier deletion, or else one that it makes itself. */
function undoDeletion(vm: Vm, { stage, service, admin, homes }: Site): Action {
  return call(vm.name, async () => {
    if (service.ledger.grantsOf(vm.uuid).length > 0) await admin.vms.delete(vm.uuid);
    await stage.wait(stage.between(1, 5000));
    homes.delete(vm);
    await admin.vms.restore(stage.chance(0.8) ? vm.uuid : enteredIdOf(vm));
  });
}

/** Declares a VM with only its last NIC, and then brings back what that has released. */
function undoOmission(vm: Vm, { stage, admin, homes }: Site): Action {
  return call(vm.name, async () => {
    const { released } = await admin.vms.set(vm.uuid, { nics: nicsOf(vm).slice(-1) });
    await stage.wait(stage.between(1, 5000));
    homes.delete(vm);
    if (released.length > 0) await admin.vms.restore(vm.uuid, { ips: released.map(({ ip }) => ip) });
  });
}

/** Twice, with a list that has only the guests that run. */
function reconcile(network: string, site: Site): Action {
  const { guests, admin } = site;
  const live = ['nobody', ...guests.map(({ domain }) => domain.vm.uuid), ...outsideVms(site)];
  const request = { network, live, grace_seconds: 0, dry_run: false, force: true };
  return call(network, () => admin.reconcile(request).then(() => admin.reconcile(request)));
}

/** Twice, like the timer of a script that shares its host name with the agent, and runs no VM. */
function cleanUp(host: string, { admin }: Site): Action {
  const request = { host, live: [], complete: true, allow_empty: true, grace_seconds: 0, dry_run: false };
  return call(host, () => admin.reconcile(request).then(() => admin.reconcile(request)));
}

/** Gives a second VM the name of one, as a test of a restore does. */
function addNamesake({ name, nics }: Vm, { admin, outsiders }: Site): Action {
  const vm_id = `copy-of-${name}`;
  return call(name, async () => {
    const { ip } = await admin.allocations.create({ network: nics[0]!.network.name, vm_id, hostname: name });
    outsiders.set(ip, vm_id);
  });
}

export function allocate(network: string, site: Site, wanted?: string): Action {
  const { stage, admin, outsiders, service, exceptions } = site;
  const vm_id = `outsider${stage.between(1, 3)}`;
  return call(`${vm_id} in ${network}`, async () => {
    const request = wanted === undefined ? { nic: network } : { nic: 'wanted', ip: wanted };
    const recorded = service.ledger.awaited.length > 0 ? service.ledger.grantsOf(vm_id) : [];
    const { ip } = await admin.allocations.create({ network, vm_id, hostname: vm_id, ...request });
    if (recorded.some((grant) => grant.ip === ip)) exceptions.repeatedDuringRestore(ip);
    stage.note('step', `${vm_id} gets ${ip}`);
    outsiders.set(ip, vm_id);
  });
}

/** A new MTU ends all feeds, and a new description ends none. */
function edit(network: string, { stage, admin }: Site): Action {
  const value = stage.between(1300, 1500);
  const change = stage.chance(0.5) ? { mtu: value } : { description: String(value) };
  return call(`${network} with ${JSON.stringify(change)}`, () => admin.networks.update(network, change));
}

export const OPERATOR: readonly Step[] = [
  step('vm delete', 6, vmsInPool, ({ name, uuid }, { admin }) => call(name, () => admin.vms.delete(uuid))),
  step('change addresses', 4, vmsInPool, readdress),
  step(
    'import',
    3,
    ({ profile }) => profile.vms,
    (vm, site) => {
      const host = site.stage.any([undefined, undefined, ...site.service.ledger.hosts]);
      return call(`${vm.name} on ${host ?? 'no host'}`, () => site.enter(vm, host));
    },
  ),
  step('delete an unlinked vm', 3, unlinkedVms, (vm, { admin }) =>
    call(vm.name, () => admin.vms.delete(enteredIdOf(vm))),
  ),
  step('move by api', 1, vmsInPool, move),
  step('evacuate', 2, ({ profile }) => profile.hosts, evacuate),
  step('replace an address', 5, vmsInPool, replaceAddress),
  step('vm restore', 4, ({ profile }) => profile.vms, undoDeletion),
  step('omit a NIC and undo', 4, (site) => vmsInPool(site).filter(({ nics }) => nics.length > 1), undoOmission),
  step('reconcile', 2, networks, ({ name }, site) => reconcile(name, site)),
  step('clean up', 1, ({ profile }) => profile.hosts, cleanUp),
  step('add a namesake', 1, vmsInPool, addNamesake),
  step('edit a network', 2, networks, ({ name }, site) => edit(name, site)),
  step('allocate', 7, networks, ({ name }, site) => allocate(name, site)),
  step('move a device', 2, networks, moveDevice),
  step('release', 3, outsideVms, (id, { admin }) => call(id, () => admin.vms.delete(id))),
];
