/*
 * Tracks which addresses the guests of a VM may have in their memory. A hold is confirmed only for an address that is in none of them.
 *
 *     served ──► retired ──────────► unchecked ──────────► images ──► forgotten
 *            │   while the guest     until the hypervisor  until they
 *            │   may still use it    has listed its images are deleted
 *            └── when the guest stops ───┘
 *
 * No timer takes part, because the clock of a paused or saved guest stands still.
 */
import type { KeptHold } from '../../../api/schemas/hosts.ts';
import { competes } from './entries.ts';
import {
  addressKeyOf,
  type Image,
  type ImageName,
  includes,
  isAllocated,
  isGuarded,
  isLive,
  mayBeLive,
  type Remembered,
  type VmRecord,
  type VrfAddress,
} from './record.ts';

/**
 * Updates the addresses that guests may have in memory after a change of a record. Every change passes through here.
 *
 * @param hasHypervisor false if no hypervisor will report images, or guests that run without a hook
 */
export function withMemory(before: VmRecord, after: VmRecord, hasHypervisor: boolean): VmRecord {
  const { view, state, news } = after;
  if (state === 'deleted') return { ...after, retired: [], unchecked: [], images: [] };
  // Floating addresses are not tracked, because they can move to another VM at any time.
  const floating = view.vm.nics.flatMap(({ addresses }) => addresses.filter((address) => address.floating));
  const merged = (...lists: (readonly Remembered[])[]) => without(unique(lists.flat()), floating);
  const foreign = [...foreignHolds(before, after), ...promotedOf(before, after)];
  const images = after.images.map((image) => ({ ...image, addresses: merged(image.addresses, foreign) }));
  const had = mayBeLive(before) ? [...servedOf(before), ...before.retired] : [];

  // A guest that starts may be resuming from any image: libvirt and Proxmox do not tell a hook that it reverts to a snapshot.
  const inherited = isLive(before)
    ? [...servedOf(before), ...returnedOf(before, after)]
    : [...had, ...after.unchecked, ...addressesOf(images)];
  const isPlugged = ({ mac }: Remembered) => mac === undefined || !news.removedMacs?.includes(mac);
  const served = servedOf(after);
  // Compare MACs too, because a NIC may still use an address that has moved to another NIC of the same VM.
  const isServed = (address: Remembered) => served.some((each) => isSameUse(address, each));
  // An address that may be static is listed even while it is served, so that the mark outlasts the NIC's other addresses.
  const isRetired = (address: Remembered) => isPlugged(address) && (address.mayBeStatic ?? !isServed(address));
  const retired = isLive(after) ? merged(after.retired, inherited, foreign).filter(isRetired) : [];
  const inUse = mayBeLive(after) ? [...served, ...retired] : [];
  const unchecked = hasHypervisor ? merged(after.unchecked, without([...had, ...foreign], inUse)) : [];
  const lastRun = after.lastRun && merged(after.lastRun, isLive(after) ? inUse : []);
  return { ...after, retired: isSame(before.retired, retired) ? before.retired : retired, unchecked, images, lastRun };
}

/**
 * Clears `lastRun`, so that the running guest's addresses replace those of earlier guests. Call it when the hypervisor has shown that the
 * guest runs, so that its start can no longer fail.
 */
export function withRun(record: VmRecord): VmRecord {
  return isLive(record) ? { ...record, lastRun: [] } : record;
}

/**
 * Applies the hypervisor's list of images. A new image may contain any address that the VM has had since the last list.
 *
 * @param checked the unchecked addresses that the guest had already given up when the list was made, so that no later image can contain
 * them
 */
export function withImages(record: VmRecord, names: readonly ImageName[], checked: readonly Remembered[]): VmRecord {
  const images = names.map((name): Image => {
    const known = record.images.find((image) => isSameImage(image, name));
    // A snapshot never changes, whereas a guest may have resumed and been saved again since the last list.
    const isUnchanged = known && (name.kind === 'snapshot' || record.unchecked.length === 0);
    return isUnchanged ? known : { ...name, addresses: unique([...(known?.addresses ?? []), ...recentOf(record)]) };
  });
  return { ...record, images, unchecked: record.unchecked.filter((address) => !checked.includes(address)) };
}

/** Adds a saved guest that the hypervisor has not listed yet. */
export function withSavedImage(record: VmRecord): VmRecord {
  const kind = record.images.find(isSaved)?.kind ?? 'file';
  const others = record.images.filter((image) => image.kind !== kind);
  return withImages(record, [...others, { kind }], []);
}

/**
 * Records the saved state from which a guest resumes. If the agent has no record of one, the state is assumed to contain the addresses of
 * the last guest.
 */
export function withResumedImage(record: VmRecord): VmRecord {
  const { images, unchecked, lastRun = [] } = record;
  return withSavedImage(images.some(isSaved) ? record : { ...record, unchecked: [...lastRun, ...unchecked] });
}

/** Notes that the guest may have leased an address, because this host has served it to one of the VM's NICs under another VM ID. */
export function withPossibleLease(record: VmRecord, { vrf, ip, mac }: Remembered): VmRecord {
  const list = isLive(record) ? 'retired' : 'unchecked';
  return { ...record, [list]: [...record[list], { vrf, ip, mac }] };
}

/** Remembers the addresses that a stopped VM loses, in case the VM has started without the agent's knowledge. */
export function withPossibleRun(before: VmRecord, after: VmRecord): VmRecord {
  if (before.state !== 'stopped' || after.state !== 'stopped') return after;
  return { ...after, unchecked: [...after.unchecked, ...without(servedOf(before), after.dhcp)] };
}

/** Forgets the retired addresses that the running guest has given up. */
export function withoutRetired(record: VmRecord, givenUp: readonly Remembered[]): VmRecord {
  return { ...record, retired: record.retired.filter((address) => !givenUp.includes(address)) };
}

/** The addresses that the running guest gets by DHCP, or may still have in its memory. */
export function addressesInUse({ dhcp, retired }: VmRecord): VrfAddress[] {
  return [...dhcp, ...without(retired, dhcp)].map(({ vrf, ip }) => ({ vrf, ip }));
}

export function isSaved({ kind }: ImageName): boolean {
  return kind !== 'snapshot';
}

/** Whether the pool keeps an address from other VMs for this host. */
export function isProtected({ view }: VmRecord, place: VrfAddress): boolean {
  return isAllocated(view, place) || includes(view.held, place);
}

/**
 * Returns the addresses that a guest may have in memory, but that are neither served, nor allocated to the VM, nor held. This happens when
 * a restored backup lacks their holds.
 */
export function unprotectedOf(record: VmRecord): Remembered[] {
  const all = without(unique([...record.retired, ...record.unchecked, ...addressesOf(record.images)]), record.dhcp);
  return all.filter((place) => !isProtected(record, place));
}

/** The holds that this host still needs, each with the reason. */
export function keptHolds(record: VmRecord): KeptHold[] {
  const { state, view, dhcp, retired, unchecked, images } = record;
  // Skip a hold if the VM has the address again. The service creates a new hold when it next takes the address away.
  const taken = view.held.filter((held) => !includes(view.dhcp, held));
  return taken.flatMap(({ id, ...place }): KeptHold[] => {
    if (isLive(record) && includes([...dhcp, ...retired], place)) {
      return [{ id, by: state === 'incoming' ? 'migration' : 'running' }];
    }
    if (includes([...dhcp, ...unchecked], place)) return [{ id, by: 'unchecked' }];
    const image = images.find(({ addresses }) => includes(addresses, place));
    if (!image) return [];
    return [isSaved(image) ? { id, by: 'saved' } : { id, by: 'snapshot', name: (image.name ?? '').slice(0, 255) }];
  });
}

/** Returns the IDs of the holds that this host no longer needs. */
export function needlessHolds(record: VmRecord): string[] {
  const kept = keptHolds(record);
  return record.view.held.map(({ id }) => id).filter((id) => !kept.some((each) => each.id === id));
}

/**
 * Returns the addresses of new holds if this host was not serving them. That happens when the cache was lost, or when the service has
 * passed a hold on from another host. Any guest or image of the VM may then have the address.
 */
function foreignHolds(before: VmRecord, { view }: VmRecord): Remembered[] {
  // Ignore holds that come from a restored backup, because they may have ended after the backup was made. Keeping such a hold would stop
  // another VM from registering its address again. Only the first view after a restore brings them.
  const isRestored = view.awaited === 'this_host' && before.view.awaited !== 'this_host' && before.state !== 'unknown';
  const valid = isRestored ? view.held.filter(({ after_restore }) => after_restore) : view.held;
  const isNew = (id: string) => !before.view.held.some((held) => held.id === id);
  const foreign = valid.filter(({ id }) => isNew(id)).map(({ vrf, ip }) => ({ vrf, ip }));
  const own = before.dhcp.filter((entry) => !entry.isTaken);
  return without(foreign, [...own, ...view.dhcp]);
}

/**
 * Returns the second addresses that have become their NIC's first. The service offers a NIC only one address of each network, so this host
 * has not served them before, but any guest or image of the VM may have them.
 */
function promotedOf({ view, dhcp }: VmRecord, after: VmRecord): Remembered[] {
  const promoted = without(after.dhcp.filter(isGuarded), dhcp).filter(
    (entry) =>
      isAllocated(view, entry) && dhcp.some((first) => first.network === entry.network && competes(first, entry)),
  );
  return promoted.map(({ vrf, ip, mac }) => ({ vrf, ip, mac, mayBeStatic: true }));
}

/**
 * Returns the former addresses of NICs that have been plugged in again. Plugging a NIC into a bridge calls no hook, so it may have leased
 * its former address before dnsmasq forgot it.
 */
function returnedOf(before: VmRecord, after: VmRecord): Remembered[] {
  const hasNic = ({ dhcp }: VmRecord, { mac }: Remembered) => dhcp.some((entry) => entry.mac === mac);
  return after.unchecked.filter((address) => hasNic(after, address) && !hasNic(before, address));
}

function recentOf(record: VmRecord): Remembered[] {
  return [...servedOf(record), ...record.retired, ...record.unchecked];
}

function servedOf({ dhcp }: VmRecord): Remembered[] {
  const guarded = dhcp.filter(isGuarded);
  return guarded.map((entry) => {
    const { vrf, ip, mac } = entry;
    // DHCP gives a NIC only one address of each family, and which one depends on the guest's past leases.
    const hasRival = guarded.some((other) => other.ip !== ip && competes(other, entry));
    return { vrf, ip, mac, ...(hasRival && { mayBeStatic: true }) };
  });
}

function addressesOf(images: readonly Image[]): Remembered[] {
  return images.flatMap(({ addresses }) => addresses);
}

function isSameImage(a: ImageName, b: ImageName): boolean {
  return a.kind === b.kind && a.name === b.name && a.created === b.created;
}

/** Whether two entries are the same address on the same NIC. An unknown MAC matches any NIC. */
function isSameUse(a: Remembered, b: Remembered): boolean {
  return addressKeyOf(a) === addressKeyOf(b) && (a.mac === undefined || b.mac === undefined || a.mac === b.mac);
}

function isSame(a: readonly Remembered[], b: readonly Remembered[]): boolean {
  const isIn = (address: Remembered) =>
    b.some((other) => isSameUse(address, other) && address.mayBeStatic === other.mayBeStatic);
  return a.length === b.length && a.every(isIn);
}

function without<T extends VrfAddress>(all: readonly T[], others: readonly VrfAddress[]): T[] {
  return all.filter((place) => !includes(others, place));
}

/**
 * Removes duplicates, so that an address is listed once for each NIC that may have it. The last duplicate wins, so an address that is added
 * again is a different object for callers that compare by identity. A duplicate takes the MAC and `mayBeStatic` from the others.
 */
function unique(all: readonly Remembered[]): Remembered[] {
  const byKey = new Map<string, Remembered>();
  for (const address of all) {
    const mac = address.mac ?? all.find((each) => each.mac !== undefined && isSameUse(address, each))?.mac;
    const key = `${addressKeyOf(address)} ${mac ?? ''}`;
    const mayBeStatic = address.mayBeStatic ?? byKey.get(key)?.mayBeStatic;
    const isComplete = mac === address.mac && mayBeStatic === address.mayBeStatic;
    byKey.set(key, isComplete ? address : { ...address, mac, ...(mayBeStatic && { mayBeStatic }) });
  }
  return [...byKey.values()];
}
