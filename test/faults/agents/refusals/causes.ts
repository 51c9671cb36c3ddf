// The closed list of causes for which ippool may refuse a start. The model confirms a cause from the faults, the guests, and the stored
// log. It never reads the refusal or an agent's cache. Do not add a cause to make a seed pass.
import { isKeptFor } from '../exposure.ts';
import type { Image } from '../libvirt/domain.ts';
import { enteredIdOf, type Nic } from '../profile.ts';
import type { Grant } from '../service/ledger.ts';
import type { Site, Spot } from '../site.ts';
import type { Past } from './past.ts';

export interface Start extends Spot {
  readonly nics: readonly Nic[];
  /** The memory from which the guest resumes. */
  readonly image: Image | undefined;
  readonly isForced: boolean;
}

type Cause = (start: Start, site: Site, past: Past) => boolean;

/** A refusal with several causes is counted under the first. */
export const CAUSES: Readonly<Record<string, Cause>> = {
  'the VM runs on another host': runsElsewhere,
  'the agent is down': ({ machine }) => !machine.run?.routes || machine.run.isDeaf,
  'the machine may be a clone': ({ machine }, { contact }) =>
    (contact.isStranger(machine) || contact.mayHaveMissedAcceptance(machine)) && !contact.isVouchedFor(machine),
  'the VM belongs to another host': (start, site, past) => belongsElsewhere(start.domain.vm.uuid, start, site, past),
  'the service is needed and unavailable': (start, { contact }, past) =>
    contact.isOnItsOwn(start.machine) && !past.isKnown(start, start.nics),
  'the disk is full and its addresses are new': (start, _, past) =>
    start.machine.cache.isFull && !past.isUnchanged(start, start.nics),
  'a host has not reported since a restore': (start, site, past) =>
    awaitsReport(site, past) && !past.isKnown(start, start.nics),
  'a backup and a host disagree about its address': isDisputed,
  'saved memory may have a lost address': hasOutdatedImage,
  'its MAC is entered for another VM or host': hasRivalEntry,
  'the domain has none of the MACs on record': isUnprovable,
  'the network is full': isNetworkFull,
};

/** With only these causes, the service must give a forced start its addresses. */
export const YIELDING_TO_FORCE: readonly string[] = [
  'the VM runs on another host',
  'the VM belongs to another host',
  'saved memory may have a lost address',
];

function runsElsewhere({ domain }: Start, { guests }: Site): boolean {
  return guests.some((other) => other.domain.vm === domain.vm && other.domain !== domain);
}

/** The VM is assigned to another host that was not declared dead, or that host has had no chance to say that the VM has left. */
function belongsElsewhere(id: string, { machine, domain: { vm } }: Start, site: Site, past: Past): boolean {
  const { machines, service, contact } = site;
  return machines.some((other) => {
    if (other.host === machine.host || other.isClone || service.ledger.isDead(other.host)) return false;
    const { grants, holds } = service.ledger;
    const isOwn = ({ vmId }: { readonly vmId: string }) => vmId === id;
    if ([...grants.values()].some((grant) => isOwn(grant) && [grant.host, grant.migratingTo].includes(other.host))) {
      return true;
    }
    // Once the VM is released, a host's last word that the guest runs counts even if the VM has been forced away since.
    const isClaimed = service.ledger.grantsOf(id).length === 0 && service.ledger.isReportedRunning(other.host, id);
    const ranAt = isClaimed ? past.lastRunOf(other.libvirt.domains.get(vm.uuid)!) : undefined;
    const leftAt = past.lastOn(vm, other.host) ?? ranAt;
    const isHeld = holds.some((hold) => isOwn(hold) && hold.hosts.includes(other.host));
    return isHeld && leftAt !== undefined && !contact.hasWritten(other, leftAt);
  });
}

/** A host that could have reported is no cause, even if its report conflicts with the backup. */
function awaitsReport({ machines, service, contact }: Site, { restoredAt }: Past): boolean {
  const { awaited } = service.ledger;
  return machines.some(
    (each) => !each.isClone && awaited.includes(each.host) && !contact.hasCaughtUp(each, restoredAt),
  );
}

/** A dispute blocks only the VMs that claim or own its address. */
function isDisputed({ domain: { vm } }: Start, { service: { ledger } }: Site): boolean {
  const isOwn = (id: string | undefined) => id === vm.uuid || id === enteredIdOf(vm);
  return ledger.disputes.some(({ vmId, ip }) => isOwn(vmId) || isOwn(ledger.grants.get(ip)?.vmId));
}

/** Every snapshot counts, because a hook cannot tell a revert from another start. */
function hasOutdatedImage(start: Start, site: Site, past: Past): boolean {
  if (start.image && past.ranUnserved(start)) return true;
  if (isUntraceableFile(start, site, past)) return true;
  const images = [start.image ?? [], start.domain.snapshots].flat();
  return images.some(({ guest, offered }) =>
    [...guest.addresses, ...offered].some((ip) => !isKeptFor(site, start, ip)),
  );
}

/** Only the history can tell which addresses a forgotten save file may have, but it lacks one of them, or shows one that the VM has lost. */
function isUntraceableFile(start: Start, site: Site, past: Past): boolean {
  const { image, domain } = start;
  if (!image || image !== domain.file || !past.isFileForgotten(start)) return false;
  const had = [domain.vm.uuid, enteredIdOf(domain.vm)].flatMap((id) => site.service.addressesInHistoryOf(id));
  return image.guest.addresses.some((ip) => !had.includes(ip)) || had.some((ip) => !isKeptFor(site, start, ip));
}

/** The VM was imported although it has addresses under its UUID, or for another host, which serves it under the imported ID. */
function hasRivalEntry(start: Start, site: Site, past: Past): boolean {
  const { vm } = start.domain;
  const { ledger } = site.service;
  const isEntered = ledger.grantsOf(enteredIdOf(vm)).some(({ mac }) => start.nics.some((nic) => nic.mac === mac));
  return isEntered && (ledger.grantsOf(vm.uuid).length > 0 || belongsElsewhere(enteredIdOf(vm), start, site, past));
}

/** A host's token may take a VM only if the host knows one of the MACs on record. Otherwise, knowing a UUID would be enough. */
function isUnprovable({ machine, domain: { vm }, nics }: Start, { service: { ledger }, profile }: Site): boolean {
  const grants = ledger.grantsOf(vm.uuid);
  const isUnrelated = ({ host, mac }: Grant) => host !== machine.host && !nics.some((nic) => nic.mac === mac);
  return profile.hasTokens && grants.length > 0 && grants.every(isUnrelated);
}

function isNetworkFull({ nics }: Start, { service: { ledger }, profile }: Site): boolean {
  const macs = [...ledger.grants.values()].map(({ mac }) => mac);
  const lacking = nics.filter(({ mac }) => !macs.includes(mac));
  return profile.networks.some((network) => {
    const needed = lacking.filter((nic) => nic.network === network).length;
    return needed > 0 && needed > ledger.freeIn(network.name);
  });
}
