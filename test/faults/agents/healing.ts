// The end of a seed: the faults stop, the operator applies the remedies that ippool names, and everything must come right.
import { describe } from './checks.ts';
import { entryAt } from './guest.ts';
import type { Machine } from './host/machine.ts';
import { findLeak } from './leaks.ts';
import * as lifecycle from './libvirt/lifecycle.ts';
import { UNBOUND, type Vm } from './profile.ts';
import { attendToAlarms, attendToHosts, follow, isStranded } from './remedies.ts';
import type { Weather } from './service/link.ts';
import type { Site, Spot } from './site.ts';
import { alarmsIn, falseAlarmsIn, type Flaw, flawOfStatus } from './status.ts';
import { HARMLESS } from './steps/harmless.ts';
import { type Action, perform } from './steps/step.ts';
import { launch, virsh } from './steps/users.ts';

/** Enough for a feed to time out, and for two full passes over the domains; milliseconds. */
const LIMIT_MS = 200_000;
/** How long the operator waits before each round of remedies; milliseconds. */
const PATIENCE_MS = 8000;

export async function heal(site: Site): Promise<void> {
  site.stage.note('fault', 'THE FAULTS STOP');
  await repair(site);
  await judgeStatus(site);
  await stopTwins(site);
  await settle(site);
  await startFromCache(site);
  await startAll(site);
  await shutDown(site);
  await settle(site);
  await startAll(site);
  await startFromCache(site, 'foreign');
  await reconnect(site);
  await endAlarms(site);
  // A guest with an address on its disk misbehaves after almost any change.
  if (site.disks.size === 0) await changeHarmlessly(site);
}

async function repair(site: Site): Promise<void> {
  const { stage, service, machines, spots } = site;
  stage.repairs.isKilled = true;
  service.hasSlowReaders = false;
  await service.start();
  for (const machine of machines) {
    const { link, libvirt, run } = machine;
    link.weather = 'fine';
    machine.cache.isFull = false;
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
}

/** Judges `status` before the operator acts. It may be wrong only while the agents are catching up. */
async function judgeStatus(site: Site): Promise<void> {
  const { stage } = site;
  const isQuiet = ({ run, link }: Machine) =>
    link.isRefused || (run?.agent && !run.agent.reconciler.isBusy && !link.isBusy);
  await stage.wait(3000);
  await stage.until(() => living(site).every(isQuiet), PATIENCE_MS);
  let flaw: Flaw | undefined;
  await stage.until(async () => (flaw = await flawOfStatus(site)) === undefined, 2 * PATIENCE_MS, 4000);
  if (flaw) stage.fail(...flaw);
}

/** Follows the advice of `ippool status --check` until it passes. */
async function endAlarms(site: Site): Promise<void> {
  const { stage } = site;
  for (const end = stage.time.now + LIMIT_MS; !stage.failure; await stage.wait(2000)) {
    const alarms = await alarmsIn(site);
    if (alarms.length === 0) return;
    // An alarm may be about an expired lease. A real service releases that within a second, but most seeds have no such timer.
    const { ledger, run } = site.service;
    const stored = ledger.log.length;
    await run!.releaseExpired();
    if (ledger.log.slice(stored).some(({ type }) => type === 'ip_released')) continue;
    if (stage.time.now > end) {
      stage.fail('endless alarm', alarms[0].problem, ...(alarms[0].subjects ?? []).map((id) => site.nameOf(id)));
    }
    await attendToAlarms(site, alarms);
  }
}

async function changeHarmlessly(site: Site): Promise<void> {
  const { stage } = site;
  // A host that is gone, but was not missed so far, would raise an alarm in the meantime.
  if (site.machines.some(({ isGone, isClone, host }) => isGone && !isClone && !site.service.ledger.isDead(host))) {
    return;
  }
  for (let round = 0; round < 3 && !stage.failure; round++) {
    const { name, draw } = stage.random.pick(HARMLESS);
    const action = draw(site);
    if (!action) continue;
    await perform(site, 'step', `harmless, ${name}`, action);
    await stage.wait(2000);
    const [alarm] = await falseAlarmsIn(site);
    if (alarm) {
      stage.fail(
        'false alarm',
        `After "${name} ${action.text}": ${alarm.problem}`,
        ...(alarm.subjects ?? []).map((id) => site.nameOf(id)),
      );
    }
  }
}

/** Of the guests of one VM, only that on the host which the pool names goes on. */
async function stopTwins(site: Site): Promise<void> {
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
    await attendToHosts(site);
    // Their former hosts can forget them only after they have moved.
    for (const vm of site.profile.vms) if (isStranded(site, vm)) await start(site, vm);
  }
}

function flawOf(site: Site): Flaw | undefined {
  const { service, spots, guests } = site;
  const { awaited, holds, grants } = service.ledger;
  for (const { name, run, libvirt, link } of living(site)) {
    const { is_connected, problems } = run?.agent?.status() ?? { is_connected: false, problems: [] };
    const about = problems.join(' ').match(/10\.0\.\d+\.\d+|\b[\da-f-]{36}\b/g) ?? [];
    if (!is_connected || problems.length > 0) {
      return ['not in step', `${name}: ${problems.join('. ')}`, ...about.map((each) => site.nameOf(each))];
    }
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
    if (!spots.some(isNeeded)) {
      return ['needless hold', `${ip} is held for ${name} on ${hosts.join(' and ')}`, ip, name];
    }
  }
  for (const { ip, vmId, migratingTo } of grants.values()) {
    const name = site.nameOf(vmId);
    if (migratingTo !== undefined) return ['endless migration', `${name} is migrating to ${migratingTo}`, ip, name];
    const home = living(site).find(({ host }) => host === grants.get(ip)!.host);
    if (home && !hasLearned(site, home, vmId, ip)) {
      return ['not in step', `${home.name} has not learned that ${name} has ${ip}`, ip, name];
    }
    const spot = guests.find(({ domain, machine }) => domain.vm.uuid === vmId && machine.host === grants.get(ip)!.host);
    const nic = spot?.guest.nics.find(({ mac, network }) => mac === grants.get(ip)!.mac && network !== UNBOUND);
    // An import can give a NIC a second address, and DHCP serves only one.
    const served = spot && nic && grants.get(entryAt(spot.machine, nic)?.ip ?? '');
    if (spot && nic && (served?.vmId !== vmId || served.mac !== nic.mac)) {
      return ['cannot renew', `${describe(spot)} is not served its address ${ip}`, ip, name];
    }
  }
  const leak = findLeak(site);
  if (leak) {
    const name = site.nameOf(leak.vmId);
    return ['leaked address', `${name} keeps ${leak.ip}, but ${leak.host} has no such domain`, leak.ip, name];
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
    if (ip !== undefined) {
      return [
        'wrong name',
        `${machine.name} has the name ${names.get(ip)} for ${ip} instead of ${grants.get(ip)?.name}`,
        ip,
      ];
    }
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
  if (machine && service.ledger.log.length === length) {
    stage.fail('needless names', `${machine.name} got names that it had`);
  }
}

function hasLearned({ guests }: Site, { host, run }: Machine, vmId: string, ip: string): boolean {
  const vm = run?.agent?.vms.get(vmId)?.vm;
  // If a user has assigned a running VM to another host, the service names the host of its guest.
  const hosts = [host, ...guests.filter(({ domain }) => domain.vm.uuid === vmId).map(({ machine }) => machine.host)];
  return (
    vm?.migrating_to === null &&
    hosts.includes(vm.host ?? '') &&
    vm.nics.some(({ addresses }) => addresses.some((address) => address.ip === ip))
  );
}

/** Restarts the VMs that run where the pool has them, while the service is down. A proxy may answer in its place. */
async function startFromCache(site: Site, weather: Weather = 'fine'): Promise<void> {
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
  for (const { link } of site.machines) link.weather = weather;
  const restart = async (spot: Spot) => {
    await act(site, 'stop', virsh(spot, lifecycle.stop));
    const outcome = await act(site, 'start from the cache', virsh(spot, lifecycle.start));
    if (outcome !== 'done') stage.fail('no start from the cache', `${describe(spot)}: ${outcome}`, spot.domain.vm.name);
  };
  await Promise.all(known.map(restart));
  for (const { link } of site.machines) link.weather = 'fine';
  await service.start();
}

/** The users stop their guests and discard their images, after which no hold has a reason left. */
async function shutDown(site: Site): Promise<void> {
  const end = async (spot: Spot) => {
    const { domain } = spot;
    if (domain.qemu) await act(site, 'stop', virsh(spot, lifecycle.stop));
    if (domain.images.length > 0) site.stage.note('step', `the images of ${describe(spot)} are deleted`);
    Object.assign(domain, { managed: undefined, file: undefined, snapshots: [] });
  };
  await Promise.all(site.spots.filter(({ machine }) => !machine.isGone).map(end));
}

async function startAll(site: Site): Promise<void> {
  for (const vm of site.profile.vms) await start(site, vm);
  await settle(site);
}

/** Starts a VM unless it runs, and follows the advice of each refusal. */
async function start(site: Site, vm: Vm): Promise<void> {
  if (site.stage.failure || site.guests.some(({ guest }) => guest.vm === vm)) return;
  const spot = placeOf(site, vm);
  const { machine, domain } = spot;
  if (!vm.isTransient && !domain.persistent) lifecycle.define(machine.libvirt.daemon!, domain, vm.nics);
  let outcome = '';
  const attempt = async () => {
    outcome = await act(site, 'start', launch(site, spot, lifecycle.start));
    if (outcome !== 'done') await follow(site, machine, outcome);
    return domain.qemu?.guest !== undefined;
  };
  if (!(await site.stage.until(attempt, 30_000, 5000))) {
    site.stage.fail('cannot start', `${vm.name}: ${outcome}`, vm.name);
  }
}

/** A host that has the VM's definition, or else any; preferably the one that the pool names. */
function placeOf(site: Site, vm: Vm): Spot {
  const all = site.spots.filter(({ machine, domain }) => domain.vm === vm && !machine.isGone);
  const defined = all.filter(({ domain }) => domain.persistent);
  const spots = defined.length > 0 ? defined : all;
  return spots.find(({ machine }) => machine === homeOf(site, vm)) ?? site.stage.random.pick(spots);
}

/** Nobody can tell that a save file has been deleted. It counts until the agent sees the domain run again, which a crash can prevent. */
function mayHaveFile({ machine, domain }: Spot): boolean {
  const isRemembered = machine.cache.recordOf(domain.vm.uuid)?.images.some(({ kind }) => kind === 'file') ?? false;
  return domain.wasSaved || (domain.wasEverSaved && isRemembered);
}

function homeOf(site: Site, { uuid }: Vm): Machine | undefined {
  const hosts = site.service.ledger.grantsOf(uuid).map(({ host }) => host);
  return living(site).find(({ host }) => hosts.includes(host));
}

function living({ machines }: Site): Machine[] {
  return machines.filter(({ isGone }) => !isGone);
}

function act(site: Site, name: string, action: Action): Promise<string> {
  return perform(site, 'step', `healing, ${name}`, action);
}
