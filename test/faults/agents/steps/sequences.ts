// Cases that need so many steps in one order that chance alone would hardly ever reach them. The other steps go on meanwhile.
import { describe } from '../checks.ts';
import { CATCH_UP_MS } from '../contact.ts';
import { runForce } from '../host/hook.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import { enteredIdOf } from '../profile.ts';
import type { Site, Spot } from '../site.ts';
import { replaceHost, replaceToken, restore } from './faults.ts';
import { force } from './force.ts';
import { allocate, call, replaceAddress } from './operator.ts';
import { type Action, perform, type Step, step } from './step.ts';
import { isIdle, isStartable, launch, virsh } from './users.ts';

/** An agent reports this often; milliseconds. */
const REPORT_MS = 30_000;

/** A part of a sequence. Its action is undefined if it is not possible any more. */
type Part = readonly [name: string, draw: () => Action | false | undefined];

/** Performs the parts in order, until one does not succeed or the healing begins. */
async function inOrder(site: Site, parts: readonly Part[]): Promise<string> {
  for (const [name, draw] of parts) {
    const action = !site.stage.repairs.isKilled && draw();
    if (!action || (await perform(site, 'step', name, action)) !== 'done') return 'overtaken';
    await site.stage.wait(site.stage.between(1, 500));
  }
  return 'done';
}

function start(site: Site, spot: Spot): Action | false {
  return isIdle(spot) && isStartable(spot.domain) && launch(site, spot, lifecycle.start);
}

function stop(spot: Spot): Action | false | undefined {
  return isIdle(spot) && spot.domain.qemu && virsh(spot, lifecycle.stop);
}

function waitFor({ stage }: Site, text: string, isTrue: () => boolean): Action {
  return { text, run: async () => ((await stage.until(isTrue, 2 * CATCH_UP_MS)) ? 'done' : 'in vain') };
}

/** A host fails, and its VM is forced to start elsewhere. The old address stays held for the silent host, but must block no start. */
function failOverByForce(target: Spot, site: Site): Action | undefined {
  const { stage, service, exceptions, guests } = site;
  const { vm } = target.domain;
  const former = guests.find(({ domain }) => domain.vm === vm)?.machine;
  if (!former) return undefined;
  const run = async () => {
    exceptions.losesPower(former);
    former.powerOff();
    if (!isStartable(target.domain)) lifecycle.define(target.machine.libvirt.daemon!, target.domain, vm.nics);
    const outcome = await inOrder(site, [
      ['force a start', () => force(site, target)],
      ['replace an address', () => service.ledger.grantsOf(vm.uuid).length > 0 && replaceAddress(vm, site)],
      ['stop', () => stop(target)],
      ['start', () => start(site, target)],
    ]);
    stage.note('fault', `${former.name} boots`);
    former.boot();
    return outcome;
  };
  return { text: `${describe(target)}, while ${former.name} is off`, run };
}

/** The hook uses a permit without the agent, which has heard of that permit. It must not force the next start too. */
function forceUnheard(spot: Spot, site: Site): Action | undefined {
  const { stage, guests } = site;
  const { machine, domain } = spot;
  const { run: agentRun } = machine;
  if (!agentRun?.routes || !isStartable(domain) || guests.some((each) => each.domain.vm === domain.vm)) {
    return undefined;
  }
  const run = async () => {
    await runForce(machine, domain.vm.uuid);
    agentRun.isDeaf = true;
    const outcome = await inOrder(site, [
      ['start', () => start(site, spot)],
      ['stop', () => stop(spot)],
    ]);
    agentRun.isDeaf = false;
    if (outcome === 'done' && agentRun.agent?.gate.isForced(domain.vm.uuid)) {
      stage.fail('forced twice', `${describe(spot)} still has a permit`, domain.vm.name);
    }
    return outcome;
  };
  return { text: describe(spot), run: () => stage.alone(run) };
}

/** A backup gives a guest's address to a former owner. Once that allocation is released, only the dispute protects the address. */
function dispute(spot: Spot, site: Site): Action {
  const { stage, service, admin } = site;
  const { name, uuid, nics } = spot.domain.vm;
  const network = nics[0]!.network.name;
  const release = () => call('former', () => admin.vms.delete('former'));
  let ip: string | undefined;
  const isDisputed = () => {
    ip = service.ledger.disputes.find(({ vmId }) => vmId === uuid)?.ip;
    return ip !== undefined && service.ledger.awaited.length === 0;
  };
  const allocateAny = async () => {
    const outcome = String(await allocate(network, site).run());
    if (outcome.startsWith('address_reserved')) stage.fail('needless refusal', outcome, name);
  };
  const parts: Part[] = [
    ['allocate', () => call('former', () => admin.allocations.create({ network, vm_id: 'former' }))],
    ['back up', () => service.run && { text: '', run: () => void (site.backup = service.backUp()) }],
    ['release', release],
    ['start', () => start(site, spot)],
    ['restore a backup', () => service.run && restore(site)],
    ['wait', () => waitFor(site, `for a dispute of ${name}`, isDisputed)],
    ['release', release],
    ['allocate beside a dispute', () => ({ text: network, run: allocateAny })],
    ['allocate a disputed address', () => allocate(network, site, ip)],
  ];
  return {
    text: describe(spot),
    run: () => inOrder(site, parts).then(() => (ip === undefined ? 'overtaken' : 'done')),
  };
}

/** The service starts on a copy of its folder that lacks a guest, and another new VM starts at once. */
function useOldCopy(spot: Spot, site: Site): Action | undefined {
  const { stage, service, contact, machines } = site;
  // An agent that is cut off, or that cannot save its note, may know of nothing that the copy lacks.
  const areInTouch = () =>
    machines.every(
      (each) => each.isGone || (!each.cache.isFull && contact.hasCaughtUp(each, stage.time.now - 2 * CATCH_UP_MS)),
    );
  if (!service.run || service.ledger.awaited.length > 0) return undefined;

  const run = async () => {
    const copy = service.backUp();
    const { length } = service.ledger.log;
    const isOld = () => service.ledger.log.slice(length).some(({ type }) => type === 'ip_allocated');
    const startAnother = () => {
      const other = stage.any(newVms(site).filter(({ domain }) => domain.vm !== spot.domain.vm));
      return other && start(site, other);
    };
    const goBack = () => isOld() && areInTouch() && service.run && restore(site, () => service.useOldCopy(copy));
    const outcome = await inOrder(site, [
      ['start', () => start(site, spot)],
      ['wait', () => ({ text: 'for the reports', run: () => stage.wait(REPORT_MS + CATCH_UP_MS) })],
      ['go back to the copy', goBack],
    ]);
    if (outcome !== 'done') return outcome;

    await inOrder(site, [['start', startAnother]]);
    return waitFor(site, 'for a note', () => !service.ledger.hasUnnoticedLoss).run();
  };
  return { text: describe(spot), run: () => stage.alone(run) };
}

/** A restore brings back the former token of a host. Its known VMs must still start. */
function loseToken(spot: Spot, site: Site): Action | undefined {
  if (spot.machine.token === undefined) return undefined;
  const parts: Part[] = [['replace a token', () => replaceToken(spot.machine, site)], ...restoreAndRestart(spot, site)];
  return { text: describe(spot), run: () => inOrder(site, parts) };
}

/** The same for its former hardware. Other faults would keep the agent from learning that its new hardware is accepted. */
function loseReplacement(spot: Spot, site: Site): Action | undefined {
  const { stage, exceptions, contact, service } = site;
  const { machine } = spot;
  if (contact.isCutOff(machine)) return undefined;
  const replaceHardware = async () => {
    exceptions.losesPower(machine);
    machine.powerOff();
    machine.replaceHardware();
    machine.boot();
    await stage.wait(1000);
  };
  const began = stage.time.now;
  const parts: Part[] = [
    ['replace the hardware', () => ({ text: machine.name, run: replaceHardware })],
    ['host replace', () => service.run && replaceHost(machine, site)],
    ['wait', () => waitFor(site, `for ${machine.name}`, () => contact.hasCaughtUp(machine, began))],
    ['start', () => start(site, spot)],
    ...restoreAndRestart(spot, site),
  ];
  return { text: describe(spot), run: () => stage.alone(() => inOrder(site, parts)) };
}

function restoreAndRestart(spot: Spot, site: Site): Part[] {
  return [
    ['restore a backup', () => site.service.run && restore(site)],
    ['stop', () => stop(spot)],
    ['start', () => start(site, spot)],
  ];
}

/** A start fails after the hooks, while the service is unreachable and the agent is not following libvirt, or has just crashed. */
function failUnwatched(spot: Spot, site: Site): Action | undefined {
  const { stage } = site;
  const { machine, domain } = spot;
  const { link, libvirt } = machine;
  if (link.weather !== 'fine') return undefined;
  const disconnect = () => {
    link.weather = 'refusing';
    if (stage.chance(0.5)) libvirt.crash();
    else stage.time.after(stage.repairs, stage.between(1, 300), () => machine.crashAgent());
    libvirt.start();
    return launch(site, spot, lifecycle.failToStart).run();
  };
  const canStart = () => isIdle(spot) && isStartable(domain) && !domain.managed;
  const parts: Part[] = [
    ['stop', () => stop(spot)],
    ['wait', () => ({ text: 'for the event', run: () => stage.wait(1000) })],
    ['start with a failing qemu', () => canStart() && { text: describe(spot), run: disconnect }],
    ['start the agent', () => ({ text: machine.name, run: () => machine.startAgent() })],
    ['start', () => start(site, spot)],
  ];
  const run = async () => {
    const outcome = await inOrder(site, parts);
    link.weather = 'fine';
    machine.startAgent();
    return outcome;
  };
  return { text: describe(spot), run: () => stage.alone(run) };
}

/** Starts every VM that runs nowhere, each on one of the hosts that can start it. */
function startMany(_: Spot, site: Site): Action {
  const { stage, profile, spots } = site;
  const chosen = profile.vms.flatMap((vm) => {
    if (spots.some(({ domain }) => domain.vm === vm && domain.qemu)) return [];
    return stage.any(stopped(site).filter(({ domain }) => domain.vm === vm && isStartable(domain))) ?? [];
  });
  const run = () =>
    Promise.all(chosen.map((spot) => perform(site, 'step', 'start', launch(site, spot, lifecycle.start))));
  return { text: chosen.map(describe).join(', '), run };
}

const running = ({ guests }: Site) => guests.filter(({ machine, domain }) => !machine.isClone && domain.persistent);
const stopped = ({ spots }: Site) =>
  spots.filter((spot) => !spot.machine.isClone && isIdle(spot) && !spot.domain.qemu && !spot.domain.managed);

function newVms(site: Site): Spot[] {
  const { ledger } = site.service;
  const isNew = ({ domain: { vm } }: Spot) => [vm.uuid, enteredIdOf(vm)].every((id) => !ledger.grantsOf(id).length);
  return stopped(site).filter((spot) => isStartable(spot.domain) && isNew(spot));
}

export const SEQUENCES: readonly Step[] = [
  step('fail over by force', 1, stopped, failOverByForce),
  step('force a start that the agent misses', 0.7, stopped, forceUnheard),
  step('fail a start unwatched', 1, running, failUnwatched),
  step('start many', 1.5, stopped, startMany),
  step('dispute an address', 2, newVms, dispute),
  step('start on an old copy', 3, newVms, useOldCopy),
  step('restore an older token', 0.7, running, loseToken),
  step('restore older hardware', 0.5, running, loseReplacement),
];
