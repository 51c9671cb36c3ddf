// What goes wrong. Most faults end by themselves after a while.
import { runNewHardware } from '../host/hook.ts';
import type { Machine } from '../host/machine.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import type { Weather } from '../service/link.ts';
import type { Site, Spot } from '../site.ts';
import { call, evacuate } from './operator.ts';
import { type Action, perform, type Step, step } from './step.ts';
import { isIdle, isStartable, launch } from './users.ts';

const machines = (test: (machine: Machine) => unknown) => (site: Site) => site.machines.filter(test);
const on = machines(({ isOn }) => isOn);
const originals = machines(({ isOn, isClone }) => isOn && !isClone);
const service = (site: Site) => (site.service.run ? [site.service] : []);
const hasClone = ({ host }: Machine, site: Site) => site.machines.some((each) => each.isClone && each.host === host);

/** A fault that is repaired later, unless the healing comes first. */
function outage({ stage }: Site, text: string, begin: () => unknown, repair: string, end: () => unknown): Action {
  const run = async () => {
    await begin();
    const ms = stage.between(1, stage.random.pick([1000, 5000, 15_000, 40_000]));
    stage.time.after(stage.repairs, ms, () => {
      stage.note('fault', repair);
      stage.spawn(Promise.resolve(end()));
    });
  };
  return { text, run };
}

/** Gives a host a secondary address, which a VM may have already, or takes it away. */
function readdress(machine: Machine, { stage, profile }: Site): Action {
  const addresses = stage.chance(0.25) ? [] : [`${stage.random.pick(profile.networks).prefix}${stage.between(2, 5)}`];
  return { text: `${machine.name} has ${addresses[0] ?? 'none'}`, run: () => void (machine.addresses = addresses) };
}

function weather(name: string, weight: number, kind: Weather): Step {
  return step(
    name,
    weight,
    machines(({ isOn, link }) => isOn && link.weather === 'fine'),
    ({ link, name: text }, site) =>
      outage(
        site,
        text,
        () => (link.weather = kind),
        `${text}: the network works again`,
        () => (link.weather = 'fine'),
      ),
  );
}

function agentOutage(machine: Machine, site: Site, begin: () => unknown): Action {
  return outage(site, machine.name, begin, `${machine.name}: the agent starts, if it is down`, () =>
    machine.startAgent(),
  );
}

/** Starts a domain whose disk may be late. After a failure, a user tries again. */
async function autostart(spot: Spot, site: Site): Promise<void> {
  const { stage } = site;
  const { domain } = spot;
  const attempt = async (name: string, work: typeof lifecycle.start) => {
    if (isIdle(spot) && isStartable(domain) && !domain.managed) {
      await perform(site, 'step', name, launch(site, spot, work));
    }
  };
  if (stage.chance(0.5)) {
    await attempt('autostart with a late disk', lifecycle.failToStart);
    await stage.wait(stage.between(1, 8000), stage.repairs);
  }
  await attempt('autostart', lifecycle.start);
}

/** libvirtd starts its autostart domains before the agent follows it, and sometimes before the agent runs. */
async function boot(machine: Machine, site: Site, autostarts: readonly Spot[]): Promise<void> {
  const { stage } = site;
  const wasOn = machine.isOn;
  machine.boot();
  if (wasOn || autostarts.length === 0) return;
  if (stage.chance(0.2)) {
    machine.crashAgent();
    stage.time.after(stage.repairs, stage.between(4000, 8000), () => machine.startAgent());
  } else {
    machine.libvirt.crash();
    await stage.wait(stage.between(300, 2000), stage.repairs);
    machine.libvirt.start();
  }
  await Promise.all(autostarts.map((spot) => autostart(spot, site)));
}

function powerCut(machine: Machine, site: Site, whileOff?: () => void): Action {
  const autostarts = site.guests.filter(
    (spot) => spot.machine === machine && spot.domain.persistent && site.stage.chance(0.5),
  );
  const cut = () => {
    site.exceptions.losesPower(machine);
    machine.powerOff();
    whileOff?.();
  };
  return outage(site, machine.name, cut, `${machine.name} boots`, () => boot(machine, site, autostarts));
}

/** The hosts and the service return in any order. */
function blackout(service: Site['service'], site: Site): Action {
  const crash = outage(
    site,
    '',
    () => service.crash(),
    'the service starts',
    () => service.start(),
  );
  const cuts = on(site).map((machine) => powerCut(machine, site));
  return { text: '', run: () => Promise.all([crash, ...cuts].map(({ run }) => run())) };
}

function slowDown(service: Site['service'], { stage }: Site): Action {
  const writeMs = stage.random.pick([300, 1000, 2000]);
  const ms = stage.random.pick([5000, 15_000, 40_000]);
  const run = () => void (service.slowness = { until: stage.time.now + ms, writeMs });
  return { text: `of ${writeMs} ms, for ${ms / 1000} s`, run };
}

/** The DMI UUID stays. When the agent is up again, the operator accepts the hardware on the host, and not in the service. */
function replaceNetworkCard(machine: Machine, site: Site): Action {
  const { text, run } = powerCut(machine, site, () => machine.replaceNetworkCard());
  const accept = async () => {
    await site.stage.until(() => machine.run?.routes !== undefined, 45_000);
    if (!machine.isOn) return;
    const answer = await runNewHardware(machine);
    if (answer.isOk) site.contact.vouchFor(machine);
    site.stage.note('step', `${machine.name}: ippool force --new-hardware: ${answer.text}`);
  };
  return {
    text,
    run: async () => {
      await run();
      site.stage.spawn(accept());
    },
  };
}

function loseCache(machine: Machine, site: Site): Action {
  return agentOutage(machine, site, () => {
    machine.crashAgent();
    machine.loseCache();
    site.exceptions.cacheLost(machine);
  });
}

function fillDisk({ cache, name }: Machine, site: Site): Action {
  return outage(
    site,
    name,
    () => (cache.isFull = true),
    `${name}: the disk has space again`,
    () => (cache.isFull = false),
  );
}

function unmount(machine: Machine, site: Site): Action {
  const { libvirt, name } = machine;
  const restartWith = (change: () => void) => () => {
    libvirt.crash();
    change();
    site.stage.time.after(undefined, site.stage.between(1, 500), () => libvirt.start());
  };
  const hide = () => {
    libvirt.unmount();
    site.exceptions.unmounted(machine);
  };
  return outage(
    site,
    name,
    restartWith(hide),
    `${name}: libvirtd restarts with its definitions`,
    restartWith(() => libvirt.mount()),
  );
}

/** The copy has the name, the token, the cache, the files of dnsmasq, and the definitions. */
function clone(original: Machine, site: Site): Action | undefined {
  if (hasClone(original, site)) return undefined;
  const run = () => {
    const copy = site.add(original.host, `${original.name}-clone`, original.token);
    copy.cache = original.cache.copy();
    for (const [network, { entries }] of original.dnsmasqs) copy.dnsmasqs.get(network)!.entries = entries;
    for (const { vm, persistent } of original.libvirt.domains.values()) {
      copy.libvirt.domainOf(vm).persistent = persistent;
    }
    site.exceptions.cloned(original, copy);
    copy.boot();
  };
  return { text: original.name, run };
}

function declareDead(machine: Machine, site: Site): Action | undefined {
  if (originals(site).length < 2 || hasClone(machine, site)) return undefined;
  return call(machine.name, async () => {
    machine.powerOff();
    machine.isGone = true;
    await site.admin.hosts.declareDead(machine.host, { force: true });
    if (site.stage.chance(0.7)) await evacuate(machine.host, site).run();
    else if (site.stage.chance(0.5)) await site.admin.hosts.remove(machine.host);
  });
}

export function restore(site: Site, goBack = () => site.service.restore(site.backup!)): Action {
  const begin = async () => {
    await site.service.crash();
    if (site.service.run) return; // another step has started it again
    site.exceptions.restores();
    site.noteHomes();
    goBack();
    await site.service.start();
  };
  return { text: '', run: begin };
}

/** The agent gets the new token at once, but a backup may still have the old one. */
export function replaceToken(machine: Machine, { admin }: Site): Action {
  return call(machine.name, async () => {
    machine.token = (await admin.tokens.rotate(machine.host)).secret;
    machine.crashAgent();
    machine.startAgent();
  });
}

/** The service would accept a clone instead, if that was refused last. */
export function replaceHost(machine: Machine, site: Site): Action | undefined {
  if (!site.contact.isStranger(machine) || hasClone(machine, site)) return undefined;
  return call(machine.name, () => site.admin.hosts.replace(machine.host, { force: true }), 'invalid_request');
}

function moveClock(clock: { skewMs: number; name?: string }, { stage }: Site): Action {
  const ms = stage.random.pick([-1, 1]) * stage.random.pick([5, 90, 7200, 200_000]) * 1000;
  return { text: `of ${clock.name ?? 'the service'} by ${ms / 1000} s`, run: () => void (clock.skewMs += ms) };
}

export const SLOW_WRITES = step('slow writes', 1.5, service, slowDown);

export const FAULTS: readonly Step[] = [
  weather('flaky network', 5, 'flaky'),
  weather('partition that refuses', 3, 'refusing'),
  weather('partition that is silent', 1.5, 'silent'),
  weather('foreign answers', 2, 'foreign'),
  // An agent that cannot write its first file does not start.
  step(
    'fill the disk',
    2.5,
    machines(({ isOn, cache, run }) => isOn && !cache.isFull && run?.agent?.book.isComplete),
    fillDisk,
  ),
  step(
    'deliver late requests',
    2,
    machines(({ link }) => link.hasStuck),
    ({ link, name }) => ({ text: name, run: () => link.deliverStuck() }),
  ),
  step(
    'crash the agent',
    2.5,
    machines(({ run }) => run),
    (machine, site) => agentOutage(machine, site, () => machine.crashAgent()),
  ),
  step(
    'crash the agent soon',
    2,
    machines(({ run }) => run),
    (machine, site) => agentOutage(machine, site, () => (machine.run!.writesLeft = site.stage.between(1, 5))),
  ),
  step('crash libvirtd', 1.5, on, ({ libvirt, name }, site) =>
    outage(
      site,
      name,
      () => libvirt.crash(),
      `${name}: libvirtd starts`,
      () => libvirt.start(),
    ),
  ),
  step('crash the service', 2, service, (chosen, site) =>
    outage(
      site,
      '',
      () => chosen.crash(),
      'the service starts',
      () => chosen.start(),
    ),
  ),
  step('power cut', 1.5, on, (machine, site) => powerCut(machine, site)),
  step('blackout', 1.5, service, blackout),
  SLOW_WRITES,
  step('replace the hardware', 0.2, originals, (machine, site) =>
    powerCut(machine, site, () => machine.replaceHardware()),
  ),
  step('replace the network card', 0.5, originals, replaceNetworkCard),
  step('host replace', 8, originals, replaceHost),
  step(
    'replace a token',
    1.5,
    machines(({ isOn, isClone, token }) => isOn && !isClone && token),
    replaceToken,
  ),
  step('lose the cache', 1.2, on, loseCache),
  step('unmount the definitions', 1, on, unmount),
  step('clone', 0.6, originals, clone),
  step('declare dead', 0.8, originals, declareDead),
  step('back up', 1.5, service, (chosen, site) => ({ text: '', run: () => void (site.backup = chosen.backUp()) })),
  step('restore a backup', 1, service, (_, site) => restore(site)),
  step('change an address of a host', 2, originals, readdress),
  step('move the clock', 1.5, (site) => [...on(site), site.service], moveClock),
];
