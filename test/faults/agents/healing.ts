// The end of a seed: the faults stop, the operator applies the remedies that ippool names, and everything must come right.
import { describe } from './checks.ts';
import { entryAt } from './guest.ts';
import { runHook } from './host/hook.ts';
import type { Machine } from './host/machine.ts';
import * as lifecycle from './libvirt/lifecycle.ts';
import { enteredIdOf, type Vm } from './profile.ts';
import type { Site, Spot } from './site.ts';
import { call, nicsOf } from './steps/operator.ts';
import { type Action, perform } from './steps/step.ts';
import { virsh } from './steps/users.ts';

/** Enough for a feed to time out, and for two full passes over the domains; milliseconds. */
const LIMIT_MS = 200_000;
/** How long the operator waits before each round of remedies; milliseconds. */
const PATIENCE_MS = 8000;

/** What is not right yet: the kind of failure, its description, and what it is about. */
type Flaw = readonly [kind: string, problem: string, ...about: string[]];

export async function heal(site: Site): Promise<void> {
  site.stage.note('fault', 'THE FAULTS STOP');
  await repair(site);
  await settle(site);
  await startFromCache(site);
  await clear(site);
  await settle(site);
  for (const vm of site.profile.vms) await startAnywhere(site, vm);
  await settle(site);
  await startFromCache(site);
  await reconnect(site);
}

async function repair(site: Site): Promise<void> {
  const { stage, service, machines, spots } = site;
  stage.repairs.isKilled = true;
  service.hasSlowReaders = false;
  await service.start();
  for (const machine of machines) {
    const { link, libvirt, run } = machine;
    link.weather = 'fine';
    link.deliverStuck();
    if (run) run.writesLeft = Infinity;
    if (machine.isClone) {
      site.exceptions.losesPower(machine);
      machine.powerOff();
      machine.isGone = true;
    }
    if ([...libvirt.domains.values()].some(({ hidden }) => hidden)) libvirt.crash();
    libvirt.mount();
    machine.boot();
  }
  await stage.until(() => spots.every(({ domain }) => domain.jobs === 0), LIMIT_MS);
  for (const { guest } of site.guests) guest.isPaused = false;
  for (const { host } of machines.filter(({ isGone, isClone }) => isGone && !isClone))
    await act(
      site,
      'remedy declare-dead',
      call(host, () => site.admin.hosts.declareDead(host, { force: true })),
    );
  // Of the guests of one VM, only that on the host which the pool names goes on.
  for (const spot of site.guests) {
    const { vm } = spot.domain;
    const isTwin = site.guests.filter(({ domain }) => domain.vm === vm).length > 1;
    if (isTwin && homeOf(site, vm) !== spot.machine) await act(site, 'stop', virsh(spot, lifecycle.stop));
  }
}

/** Waits until nothing is wrong, and applies remedies meanwhile. */
async function settle(site: Site): Promise<void> {
  const { stage } = site;
  for (const end = stage.time.now + LIMIT_MS; !stage.failure;) {
    if (await stage.until(() => flawOf(site) === undefined, PATIENCE_MS)) return;
    const flaw = flawOf(site);
    if (flaw && stage.time.now > end) stage.fail(...flaw);
    await applyRemedies(site);
  }
}

function flawOf(site: Site): Flaw | undefined {
  const { service, spots, guests } = site;
  const { awaited, holds, grants } = service.ledger;
  for (const { name, run, libvirt, link } of living(site)) {
    const { is_connected, problems } = run?.agent?.status() ?? { is_connected: false, problems: [] };
    const about = problems.join(' ').match(/10\.0\.\d+\.\d+|\b[\da-f-]{36}\b/g) ?? [];
    if (!is_connected || problems.length > 0)
      return ['not in step', `${name}: ${problems.join('. ')}`, ...about.map((each) => site.nameOf(each))];
    if (!libvirt.daemon?.isWatchedBy(run!.process)) return ['not in step', `${name} is not connected to libvirt`];
    if (link.isBusy) return ['not in step', `${name} is waiting for the service`];
  }
  if (awaited.length > 0) return ['not in step', `The restore still waits for ${awaited.join(' and ')}`];
  for (const { host, addresses } of living(site)) {
    const ip = addresses.find((each) => !service.ledger.hostsAt(each).includes(host));
    if (ip !== undefined) return ['address of a host', `${ip} of ${host} is not reserved`, ip];
  }
  for (const { ip, vmId, hosts } of holds) {
    const isNeeded = ({ machine, domain }: Spot) =>
      !machine.isGone &&
      domain.vm.uuid === vmId &&
      (domain.qemu ?? (domain.images.length > 0 || mayHaveFile({ machine, domain })));
    const name = site.nameOf(vmId);
    if (!spots.some(isNeeded))
      return ['needless hold', `${ip} is held for ${name} on ${hosts.join(' and ')}`, ip, name];
  }
  for (const { ip, vmId, migratingTo } of grants.values()) {
    const name = site.nameOf(vmId);
    if (migratingTo !== undefined) return ['endless migration', `${name} is migrating to ${migratingTo}`, ip, name];
    const home = living(site).find(({ host }) => host === grants.get(ip)!.host);
    if (home && !hasLearned(site, home, vmId, ip))
      return ['not in step', `${home.name} has not learned that ${name} has ${ip}`, ip, name];
    const spot = guests.find(({ domain, machine }) => domain.vm.uuid === vmId && machine.host === grants.get(ip)!.host);
    const nic = spot?.guest.nics.find(({ mac }) => mac === grants.get(ip)!.mac);
    // An import can give a NIC a second address, and DHCP serves only one.
    const served = spot && nic && grants.get(entryAt(spot.machine, nic)?.ip ?? '');
    if (spot && nic && (served?.vmId !== vmId || served.mac !== nic.mac))
      return ['cannot renew', `${describe(spot)} is not served its address ${ip}`, ip, name];
  }
  return wrongNameOf(site);
}

function wrongNameOf(site: Site): Flaw | undefined {
  const { grants, holds } = site.service.ledger;
  for (const machine of living(site)) {
    const names = new Map([...machine.dnsmasqs.values()].flatMap(({ names }) => [...names]));
    // A host serves no name for an address that the pool has taken from a guest which is still running there.
    const isTaken = (ip: string) =>
      !names.get(ip) && holds.some((hold) => hold.ip === ip && hold.hosts.includes(machine.host));
    const ip = [...names.keys(), ...grants.keys()].find(
      (each) => names.get(each) !== grants.get(each)?.name && !isTaken(each),
    );
    if (ip !== undefined)
      return [
        'wrong name',
        `${machine.name} has the name ${names.get(ip)} for ${ip} instead of ${grants.get(ip)?.name}`,
        ip,
      ];
  }
  return undefined;
}

/** Breaks the feeds of agents that are in step. They must not get any name again. */
async function reconnect(site: Site): Promise<void> {
  const { stage, service } = site;
  await settle(site);
  await stage.wait(2000);
  const machines = living(site).filter(({ link }) => !link.refusesDigests);
  const { length } = service.ledger.log;
  for (const { link } of machines) {
    link.sentNames = 0;
    link.closeFeeds();
  }
  await stage.wait(500);
  await settle(site);
  const machine = machines.find(({ link }) => link.sentNames > 0);
  if (machine && service.ledger.log.length === length)
    stage.fail('needless names', `${machine.name} got names that it had`);
}

function hasLearned({ guests }: Site, { host, run }: Machine, vmId: string, ip: string): boolean {
  const vm = run?.agent?.get(vmId)?.vm;
  // If a user has assigned a running VM to another host, the service names the host of its guest.
  const hosts = [host, ...guests.filter(({ domain }) => domain.vm.uuid === vmId).map(({ machine }) => machine.host)];
  return (
    vm?.migrating_to === null &&
    hosts.includes(vm.host ?? '') &&
    vm.nics.some(({ addresses }) => addresses.some((address) => address.ip === ip))
  );
}

async function applyRemedies(site: Site): Promise<void> {
  const { admin } = site;
  for (const machine of living(site)) {
    const { host, run } = machine;
    const shown = await admin.hosts.get(host);
    if (run?.agent?.status().problems.some((problem) => problem.includes('host replace')))
      await act(
        site,
        'remedy host replace',
        call(host, () => admin.hosts.replace(host, { force: true }), 'invalid_request'),
      );
    for (const { vm_id, remedy } of shown.missing_vms ?? []) {
      if (machine.libvirt.domains.get(vm_id)?.file) continue;
      if (remedy.includes(' forget ')) await forget(site, machine, vm_id);
      else await deleteVm(site, vm_id);
    }
    for (const problem of shown.problems) await endDispute(site, machine, problem);
  }
}

/** Follows the advice about an address that the pool does not accept from a host after a restore. */
async function endDispute(site: Site, machine: Machine, problem: string): Promise<unknown> {
  const { admin, service, spots } = site;
  const { grants, holds } = service.ledger;
  const [, id, ip = ''] = /VM ([\w-]+)(?: has|:) (10\.\S+) /.exec(problem) ?? [];
  if (id === undefined) return;
  const [, moved, host = ''] = /ippool vm move (\S+) --to (\S+) --force/.exec(problem) ?? [];
  if (moved !== undefined)
    return act(
      site,
      'remedy vm move',
      call(site.nameOf(moved), () => admin.vms.move(moved, { host, force: true })),
    );
  const guest = site.guests.find((each) => each.machine === machine && each.domain.vm.uuid === id);
  if (guest && problem.endsWith(`stop it on ${machine.host}`))
    return act(site, 'remedy stop', virsh(guest, lifecycle.stop));
  const held = holds.find((hold) => hold.ip === ip && hold.vmId !== id);
  if (held)
    return Promise.all(spots.filter(({ domain }) => domain.vm.uuid === held.vmId).map((spot) => clearSpot(site, spot)));
  // The backup has another owner for the address, or another address for the NIC.
  const [, other = ''] = /(?:: release |already used by \S+ \()(10[\d.]+)/.exec(problem) ?? [];
  const sameMac = [...grants.values()].find(({ mac }) => problem.includes(`ippool search ${mac}`));
  return deleteVm(site, (sameMac ?? grants.get(other) ?? grants.get(ip))?.vmId ?? id);
}

function deleteVm(site: Site, id: string): Promise<string> {
  return act(
    site,
    'remedy vm delete',
    call(site.nameOf(id), () => site.admin.vms.delete(id)),
  );
}

/** Restarts the VMs that run where the pool has them, while the service is down. */
async function startFromCache(site: Site): Promise<void> {
  const { stage, service } = site;
  const isKnown = ({ machine, domain: { vm, persistent, snapshots } }: Spot) => {
    const grants = service.ledger.grantsOf(vm.uuid).filter(({ host }) => host === machine.host);
    return snapshots.length === 0 && persistent?.every(({ mac }) => grants.some((grant) => grant.mac === mac));
  };
  // An agent may still repeat the request of a hook that was interrupted.
  await stage.wait(1000);
  await settle(site);
  const known = site.guests.filter(isKnown);
  if (known.length === 0 || stage.failure) return;
  await act(site, 'crash the service', { text: '', run: () => service.crash() });
  const restart = async (spot: Spot) => {
    await act(site, 'stop', virsh(spot, lifecycle.stop));
    const outcome = await act(site, 'start from the cache', virsh(spot, lifecycle.start));
    if (outcome !== 'done') stage.fail('no start from the cache', `${describe(spot)}: ${outcome}`, spot.domain.vm.name);
  };
  await Promise.all(known.map(restart));
  await service.start();
}

/** Stops all guests, deletes all images, and frees replaced addresses and those of outsiders. */
async function clear(site: Site): Promise<void> {
  const { service, admin } = site;
  await Promise.all(site.spots.map((spot) => clearSpot(site, spot)));
  for (const { name } of site.profile.networks)
    for (const { id, range, reason } of await admin.networks.reservations(name))
      if (reason.startsWith('Former address'))
        await act(
          site,
          'remove a reservation',
          call(range, () => admin.networks.unreserve(name, id)),
        );
  const outsiders = [...service.ledger.grants.values()]
    .map(({ vmId }) => vmId)
    .filter((id) => id.startsWith('outsider'));
  for (const id of new Set(outsiders))
    await act(
      site,
      'release',
      call(id, () => admin.vms.delete(id)),
    );
}

async function clearSpot(site: Site, spot: Spot): Promise<void> {
  const { machine, domain } = spot;
  if (machine.isGone) return;
  if (domain.qemu) await act(site, 'stop', virsh(spot, lifecycle.stop));
  if (domain.images.length > 0) site.stage.note('step', `the images of ${describe(spot)} are deleted`);
  Object.assign(domain, { managed: undefined, file: undefined, snapshots: [] });
  // ippool assumes that a save file exists until its domain runs again or is deleted.
  if (mayHaveFile(spot) && domain.persistent) await act(site, 'undefine', virsh(spot, lifecycle.undefine));
  else if (mayHaveFile(spot)) await forget(site, machine, domain.vm.uuid);
  domain.wasSaved = false;
}

/** On the host that the pool names, or on any if there is none. */
async function startAnywhere(site: Site, vm: Vm): Promise<void> {
  const { stage } = site;
  let outcome = '';
  const attempt = async () => {
    const machine = homeOf(site, vm) ?? stage.random.pick(living(site));
    const spot = { machine, domain: machine.libvirt.domainOf(vm) };
    if (!vm.isTransient && !spot.domain.persistent) lifecycle.define(machine.libvirt.daemon!, spot.domain, vm.nics);
    outcome = await act(site, 'start', virsh(spot, lifecycle.start));
    // The definition on this host has none of the MACs that the VM has in the pool.
    if (outcome.includes(`assign the VM to ${machine.host}`))
      await act(
        site,
        'remedy assign',
        call(vm.name, () => site.admin.vms.set(vm.uuid, { nics: nicsOf(vm), host: machine.host, force: true })),
      );
    // The sheet names another host, or was imported after the domain had run under its UUID.
    if (/if it is this domain, run|remove the second entry/.test(outcome)) await deleteVm(site, enteredIdOf(vm));
    return outcome === 'done';
  };
  if (!stage.failure && !(await stage.until(attempt, 70_000, 5000)))
    stage.fail('cannot start', `${vm.name}: ${outcome}`, vm.name);
}

/** Nobody can tell that a save file has been deleted. It counts until the agent sees the domain run again, which a crash can prevent. */
function mayHaveFile({ machine, domain }: Spot): boolean {
  const isRemembered = machine.cache.recordOf(domain.vm.uuid)?.images.some(({ kind }) => kind === 'file') ?? false;
  return domain.wasSaved || (domain.wasEverSaved && isRemembered);
}

function forget(site: Site, machine: Machine, uuid: string): Promise<string> {
  const run = async () => ((await runHook(machine, 'forget', uuid)).isOk ? 'done' : 'refused');
  return act(site, 'remedy forget', { text: `${site.nameOf(uuid)} on ${machine.name}`, run });
}

function homeOf(site: Site, { uuid }: Vm): Machine | undefined {
  const hosts = site.service.ledger.grantsOf(uuid).map(({ host }) => host);
  return living(site).find(({ host }) => hosts.includes(host));
}

function living({ machines }: Site): Machine[] {
  return machines.filter(({ isGone }) => !isGone);
}

function act(site: Site, name: string, action: Action): Promise<string> {
  if (name.startsWith('remedy ')) site.stage.count(name.replace(' ', ': '));
  return perform(site, 'step', `healing, ${name}`, action);
}
