import type { DhcpEntry, HostVm } from '../../../api/schemas/hosts.ts';

/** The epoch of a VM that has never started. An epoch is a number that orders a VM's starts and migrations; see features/hypervisors/hosts/epoch.ts. */
const NO_START = 0;

/** `unknown`: the service places the VM on this host, but the hypervisor has not reported it. */
export type VmState = 'unknown' | 'incoming' | 'running' | 'stopped' | 'deleted';

export interface VrfAddress {
  readonly vrf: string;
  readonly ip: string;
}

/** An address that a guest may have in its memory. The MAC is unknown if this host has never served the address. */
export interface Remembered extends VrfAddress {
  readonly mac?: string | undefined;
  /** Whether the NIC has had another address too. The guest may then have configured this one itself, so a renewal does not remove it. */
  readonly mayBeStatic?: true;
}

/** A copy of a guest's memory, from which it can resume. */
export interface ImageName {
  /** `saved`: the hypervisor manages the file. `file`: a user has chosen the file, so nobody reports its deletion. */
  readonly kind: 'saved' | 'file' | 'snapshot';
  readonly name?: string | undefined;
  /** Tells a snapshot from an earlier one with the same name. */
  readonly created?: string | undefined;
}

export interface Image extends ImageName {
  readonly addresses: readonly Remembered[];
}

export interface ServedEntry extends DhcpEntry {
  /** The pool has taken the address away, and only the running guest keeps it. */
  readonly isTaken?: true;
}

export interface ForcedStart {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly macs: readonly string[];
  /** The addresses that the guest got, or may have had in its memory. */
  readonly addresses: readonly VrfAddress[];
}

/** Everything that the agent knows about a VM. The functions that change a record are in transitions.ts. */
export interface VmRecord {
  readonly id: string;
  readonly state: VmState;
  /** The service's latest description of the VM. */
  readonly view: HostVm;
  /** The highest epoch that the VM has had on this host. After a restore, it may be ahead of the view. */
  readonly epoch: number;
  /**
   * The entries that dnsmasq serves. Besides those of the view, they include addresses that the pool has lost or taken away, but that the
   * guest keeps.
   */
  readonly dhcp: readonly ServedEntry[];
  /** Addresses that the running guest may have even if they are not served. */
  readonly retired: readonly Remembered[];
  /** Addresses that may be in an image which the hypervisor has not reported yet. */
  readonly unchecked: readonly Remembered[];
  readonly images: readonly Image[];
  /**
   * The addresses of the last guest that was seen running here, and those given to any start since then. The agent keeps no hold for them,
   * but they may be in a save file that it does not know about.
   */
  readonly lastRun?: readonly Remembered[] | undefined;
  /** The host name that the hypervisor reported last. */
  readonly hostname?: string | undefined;
  /** Whether the VM must not start from the cache, because its guest has migrated away or its release was requested. */
  readonly hasDeparted?: true | undefined;
  /** Whether the guest has stopped here for a reason that is not known yet, and may therefore have migrated away. */
  readonly isStopUnexplained?: true | undefined;
  /** Whether the VM could not start from the cache when a restore began, because another host may have been running it. */
  readonly mayRunElsewhere?: true | undefined;
  /** Whether the VM was probably in a cache that has been lost; see {@link ./unseen.ts}. */
  readonly wasForgotten?: true | undefined;
  /** Whether the agent has learned of the VM from a restored backup. */
  readonly isFromBackup?: true | undefined;
  /** The boot ID of the host when the VM was last seen running without a definition. Such a domain cannot outlive that boot. */
  readonly transientInBoot?: string | undefined;
  /** Whether the VM keeps its addresses although the hypervisor lacks it; set only on Proxmox. */
  readonly isMissing?: true | undefined;
  /** Whether its last start here was forced. */
  readonly isForced?: true | undefined;
  /** The forced starts that are not in the audit log yet. */
  readonly forcedStarts?: readonly ForcedStart[] | undefined;
  /** Whether the VM has started with the addresses of a peer, and the service does not know that yet; see peers.ts. */
  readonly isBorrowed?: true | undefined;
  /** Facts from the VM's configuration file; set only on Proxmox. */
  readonly definition?: {
    readonly vmid: string;
    readonly macs: readonly string[];
    /** Whether it can start without a hook, so that it may be running although its state is `stopped`. */
    readonly startsUnseen: boolean;
    /** Whether a user has disconnected all its bound NICs. */
    readonly isDisconnected?: true;
    /** Only in files of earlier releases, for a guest without a UUID. Nothing reads it. */
    readonly lacksUuid?: boolean;
  };
  /** The changes that have not been sent to the service yet. */
  readonly news: {
    readonly hasArrived?: boolean;
    readonly isRenamed?: boolean;
    readonly removedMacs?: readonly string[];
  };
}

export function newRecord(id: string): VmRecord {
  const view = { vm: { vm_id: id, hostname: null, host: null, migrating_to: null, nics: [] }, dhcp: [], held: [] };
  return { id, state: 'unknown', view, epoch: NO_START, dhcp: [], retired: [], unchecked: [], images: [], news: {} };
}

export function addressKeyOf({ vrf, ip }: VrfAddress): string {
  return `${vrf} ${ip}`;
}

export function includes(places: readonly VrfAddress[], { vrf, ip }: VrfAddress): boolean {
  return places.some((place) => place.ip === ip && place.vrf === vrf);
}

/** Whether the guest is running, paused, or arriving. */
export function isLive({ state }: VmRecord): boolean {
  return state === 'running' || state === 'incoming';
}

/** Whether a guest may have the addresses that are served for it. */
export function mayBeLive(record: VmRecord): boolean {
  return isLive(record) || record.state === 'unknown' || record.definition?.startsUnseen === true;
}

/** Whether a record holds nothing that the agent needs to remember. */
export function isEmptyRecord(record: VmRecord): boolean {
  const { view, dhcp, unchecked, images } = record;
  const lists = [view.vm.nics, view.held, dhcp, unchecked, ...images.map(({ addresses }) => addresses)];
  return !isLive(record) && !record.forcedStarts && lists.every(({ length }) => length === 0);
}

/** Whether the service is sure that a VM is on this host, and on no other. */
export function isHome({ vm, awaited }: HostVm, host: string): boolean {
  return vm.host === host && vm.migrating_to === null && awaited === undefined;
}

/** Whether the record shows that no other host has run the VM since this one, so that the VM may start without the service. */
export function ranHereLast(record: VmRecord, host: string): boolean {
  const { state, view, news, hasDeparted, isStopUnexplained, mayRunElsewhere } = record;
  if (hasDeparted || isStopUnexplained || mayRunElsewhere) return false;
  // A guest that was migrating away and has stopped here is probably running on the target.
  const isHere = view.vm.host === host && view.vm.migrating_to === null;
  return isHere || state === 'incoming' || news.hasArrived === true;
}

/**
 * Whether the service says that an agent has started the VM with its addresses. Early services send no epoch; then this and {@link
 * hasNeverStarted} are both false.
 */
export function hasStartedBefore({ epoch }: HostVm): boolean {
  return epoch !== undefined && epoch !== NO_START;
}

/** Whether the service says that no agent has started the VM with its current addresses, or that the VM has no addresses. */
export function hasNeverStarted({ epoch }: HostVm): boolean {
  return epoch === NO_START;
}

/** Whether the pool gives an address to the VM on this host. */
export function isAllocated({ vm }: HostVm, place: VrfAddress): boolean {
  return vm.nics.some(({ addresses }) => includes(addresses, place));
}

/**
 * Whether an address is *guarded*: if the service takes it from the VM, it creates a *hold*, which keeps the address from other VMs until
 * this host confirms that no guest has it. A cache from before 0.2.0 lacks `guarded`.
 */
export function isGuarded({ guarded, temporary }: DhcpEntry): boolean {
  return guarded ?? !temporary;
}

/** Whether a running guest has an address whose lease in the pool should be renewed. */
export function isRenewalDue({ state, view }: VmRecord, now: number): boolean {
  return state === 'running' && view.dhcp.some(({ renew_at }) => renew_at !== undefined && Date.parse(renew_at) <= now);
}
