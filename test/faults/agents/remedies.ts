// What the operator does about a message of ippool. Each remedy must be named by the message, and none deletes a user's VM.
import type { Attention } from '../../../src/client/attention.ts';
import { ippool } from './cli.ts';
import { runHook } from './host/hook.ts';
import type { Machine } from './host/machine.ts';
import * as lifecycle from './libvirt/lifecycle.ts';
import { enteredIdOf, type Vm } from './profile.ts';
import type { Site, Spot } from './site.ts';
import { replaceToken } from './steps/faults.ts';
import { force } from './steps/force.ts';
import { type Action, perform } from './steps/step.ts';
import { virsh } from './steps/users.ts';

interface Remedy {
  readonly name: string;
  /** The words that name it. */
  readonly words: RegExp;
  /** Undefined if the operator knows that the advice does not apply. @param groups those of `words` */
  readonly act: (site: Site, machine: Machine, groups: string[]) => Action | undefined;
}

/** If a message names several, the operator takes the first that applies. */
const REMEDIES: readonly Remedy[] = [
  {
    name: 'host declare-dead',
    words: /ippool (host declare-dead \w+)/,
    act: (site, { isGone }, [line]) => (isGone ? command(site, line!) : undefined),
  },
  {
    name: 'host replace',
    words: /ippool (host replace \w+)/,
    act: (site, machine, [line]) => (site.contact.isStranger(machine) ? command(site, line!) : undefined),
  },
  {
    name: 'vm move',
    words: /ippool (vm move (\S+) --to \w+(?: --force)?)/,
    act: moveHere,
  },
  {
    name: 'release an outdated address',
    words: /\b(release ((?:\d+\.){3}\d+))/,
    act: (site, _, [line, ip]) => (isInUse(site, ip!) ? undefined : command(site, line!)),
  },
  {
    name: 'release the outdated address of a MAC',
    words: /ippool search (\S+), and release that address/,
    act: releaseByMac,
  },
  { name: 'stop using an address', words: /release (\S+) once the guest has stopped using it/, act: stopUserOf },
  { name: 'stop the guest', words: /VM ([\da-f-]{36})\b.*\bstop it on/, act: stop },
  { name: 'restart the guest', words: /[Rr]estart VM ([\da-f-]{36})/, act: stop },
  { name: 'delete a snapshot', words: /Delete the snapshot "(\w+)" of VM ([\da-f-]{36})/, act: deleteSnapshot },
  {
    name: 'give up a save file',
    words: /cannot register .* which is missing .*ippool forget ([\da-f-]{36})/,
    act: giveUpSaveFile,
  },
  { name: 'forget a deleted domain', words: /ippool forget ([\da-f-]{36})/, act: forget },
  { name: 'release a deleted domain', words: /ippool (vm delete ([\da-f-]{36}))/, act: releaseDeleted },
  {
    name: 'let a bridge grow',
    words: /grown to (\S+\.)0\/(\d+), but the bridge/,
    act: ({ profile }, { name, dnsmasqs }, [prefix, length]) => {
      const dnsmasq = dnsmasqs.get(profile.networks.find((each) => each.prefix === prefix)!)!;
      return { text: name, run: () => void (dnsmasq.prefixLength = Number(length)) };
    },
  },
  {
    name: 'free the address of a host',
    words: /\bip (\S+) is reserved: .* ippool (reservation delete \S+ --network [\w-]+)/,
    act: freeHostAddress,
  },
  {
    name: 'remove an address from a host',
    words: /remove the address from the host/,
    act: (_, machine) => ({ text: machine.name, run: () => void (machine.addresses = []) }),
  },
  {
    name: 'force',
    words: /ippool force ([\da-f-]{36})/,
    act: (site, machine, [uuid]) => force(site, spotOf(machine, uuid!)),
  },
];

/** Follows the advice of `ippool status` about tokens, and that of `ippool host show` for every host. */
export async function attendToHosts(site: Site): Promise<void> {
  for (const machine of site.machines.filter(({ isGone, link }) => !isGone && link.isRefused)) {
    if (!(await site.admin.summary()).refused_hosts?.includes(machine.host)) continue;
    site.stage.count('remedy: a new token');
    await perform(site, 'step', 'healing, a new token', replaceToken(machine, site));
  }
  for (const machine of site.machines.filter(({ isClone }) => !isClone)) {
    const { text } = await ippool(site, `host show ${machine.host}`);
    // The problems of a host that is gone are those of its last report.
    for (const message of machine.isGone ? [text.trim().split('\n').at(-1)!] : text.split('\n')) {
      await follow(site, machine, message);
    }
  }
}

/** Follows the advice of `ippool status --check`. */
export async function attendToAlarms(site: Site, alarms: readonly Attention[]): Promise<void> {
  await attendToHosts(site);
  for (const alarm of alarms) {
    const action = actionFor(site, alarm);
    if (!action) continue;
    site.stage.count(`remedy: ${alarm.kind}`);
    await perform(site, 'step', `healing, ${alarm.kind}`, action);
  }
}

function actionFor(site: Site, { kind, command: advised, remedy = '', subjects = [] }: Attention): Action | undefined {
  const living = site.machines.find(({ isGone }) => !isGone)!;
  if (kind === 'vms_on_dead_host') return command(site, advised.replace('ippool ', '').replace('HOST', living.host));
  const renaming = /ippool (allocation edit \S+ --hostname) NAME/.exec(remedy)?.[1];
  if (renaming !== undefined) return command(site, `${renaming} renamed${site.stage.between(1, 1e6)}`);
  const vm = site.profile.vms.find((each) => subjects[0] === each.uuid || subjects[0] === enteredIdOf(each));
  if (!vm || !/Remove (?:that address|it) in the guest/.test(remedy)) return undefined;
  return { text: vm.name, run: () => vm.nics.map((nic) => site.disks.delete(nic)) };
}

/** @param machine the one that the message is about */
export async function follow(site: Site, machine: Machine, message: string): Promise<void> {
  for (const { name, words, act } of REMEDIES) {
    const groups = words.exec(message)?.slice(1);
    const action = groups && act(site, machine, groups);
    if (!action) continue;
    site.stage.count(`remedy: ${name}`);
    await perform(site, 'step', `healing, ${name}`, action);
    return;
  }
}

function command(site: Site, line: string): Action {
  const run = async () => {
    let result = await ippool(site, line);
    if (!result.isOk && result.text.includes('--force')) result = await ippool(site, `${line} --force`);
    return result.isOk ? 'done' : `refused: ${result.text.trim()}`;
  };
  return { text: `(ippool ${line})`, run };
}

/** The operator tries the deletion again if the host renews the reservation before it has noticed the change. */
function freeHostAddress(site: Site, _: Machine, [ip, line]: string[]): Action {
  const { text, run } = command(site, line);
  return {
    text,
    run: () => {
      for (const machine of site.machines) machine.addresses = machine.addresses.filter((each) => each !== ip);
      return run();
    },
  };
}

/** A guest may still use the address. The pool must then hold it, as after any other release. */
function releaseByMac(site: Site, _: Machine, [mac]: string[]): Action | undefined {
  const outdated = [...site.service.ledger.grants.values()].find((grant) => grant.mac === mac);
  return outdated && command(site, `release ${outdated.ip}`);
}

function moveHere(site: Site, machine: Machine, [line, id]: string[]): Action | undefined {
  const runsElsewhere = site.guests.some((each) => each.machine !== machine && each.domain.vm.uuid === id);
  return runsElsewhere ? undefined : command(site, line!);
}

/** The healing starts every stopped VM later. */
function stop(_: Site, machine: Machine, [uuid]: string[]): Action | undefined {
  const spot = spotOf(machine, uuid!);
  return spot.domain.qemu && virsh(spot, lifecycle.stop);
}

function deleteSnapshot(_: Site, machine: Machine, [name, uuid]: string[]): Action | undefined {
  const spot = spotOf(machine, uuid!);
  if (!spot.domain.snapshots.some((each) => each.name === name)) return undefined;
  return virsh(spot, (_, domain) => {
    domain.snapshots = domain.snapshots.filter((each) => each.name !== name);
    return 'done';
  });
}

function stopUserOf({ guests, outsiders }: Site, _: Machine, [ip]: string[]): Action | undefined {
  if (outsiders.has(ip!)) return { text: ip!, run: () => void outsiders.delete(ip!) };

  const spot = guests.find(({ guest }) => guest.addresses.includes(ip!));
  return spot && virsh(spot, lifecycle.stop);
}

/** Whether the pool assigns a VM to a host that has lost its domain, while another host has the domain or its save file. */
export function isStranded(site: Site, { uuid }: Vm): boolean {
  const hosts = hostsWith(site, uuid);
  const grants = site.service.ledger.grantsOf(uuid);
  return hosts.length > 0 && grants.some(({ host }) => host !== undefined && !hosts.includes(host));
}

/** It must not release the addresses of a VM that its user still has. */
function forget(site: Site, machine: Machine, [uuid]: string[]): Action | undefined {
  const { vm, file } = spotOf(machine, uuid!).domain;
  if (machine.isGone || file || isStranded(site, vm)) return undefined;
  const run = async () => ((await runHook(machine, 'forget', vm.uuid)).isOk ? 'done' : 'refused');
  return { text: `${vm.name} on ${machine.name}`, run };
}

/** The saved guest has an address that another guest is using, so it could not resume anyway. */
function giveUpSaveFile(_: Site, machine: Machine, [uuid]: string[]): Action | undefined {
  const { domain } = spotOf(machine, uuid!);
  if (!domain.file) return undefined;
  return { text: `${domain.vm.name} on ${machine.name}`, run: () => void (domain.file = undefined) };
}

/** Only if no host has the domain any more, and no user has entered the VM. */
function releaseDeleted(site: Site, _: Machine, [line, uuid]: string[]): Action | undefined {
  return hostsWith(site, uuid!).length > 0 || site.service.ledger.isLinked(uuid!) ? undefined : command(site, line!);
}

/** The hosts that have a domain or its save file. */
function hostsWith({ spots }: Site, uuid: string): string[] {
  return spots
    .filter(({ machine, domain }) => !machine.isGone && domain.vm.uuid === uuid && (domain.isListed || domain.file))
    .map(({ machine }) => machine.host);
}

/** Whether the NIC or the outsider that the pool names is using an address. */
function isInUse({ service, guests, outsiders }: Site, ip: string): boolean {
  const { mac } = service.ledger.grants.get(ip) ?? {};
  const leases = guests.flatMap(({ guest }) => [...guest.leases]);
  return outsiders.has(ip) || leases.some(([nic, lease]) => nic.mac === mac && lease?.ip === ip);
}

function spotOf(machine: Machine, uuid: string): Spot {
  return { machine, domain: machine.libvirt.domains.get(uuid)! };
}
