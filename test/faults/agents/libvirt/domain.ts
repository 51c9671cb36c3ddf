import type { DomainDefinition } from '../../../../src/base/linux/libvirt/definition.ts';
import { withTicket } from '../../../../src/base/linux/libvirt/ticket.ts';
import type { Guest } from '../guest.ts';
import type { Nic, Vm } from '../profile.ts';

/** The memory of a guest on a disk. */
export interface Image {
  readonly guest: Guest;
  /** That of its last migration, which stays in the XML. */
  readonly ticket: string | undefined;
  /** The addresses that the host was serving to the NICs without a lease. The host cannot know that the guest had not taken them yet. */
  readonly offered: readonly string[];
}

export interface Snapshot extends Image {
  readonly name: string;
  readonly created: string;
  readonly persistent: readonly Nic[];
}

/** The QEMU process of a domain. */
export interface Qemu {
  /** `departed`: its guest has just moved to another host. `stopping`: the hook `release` is running. */
  phase: 'starting' | 'incoming' | 'running' | 'departed' | 'stopping';
  nics: readonly Nic[];
  readonly ticket: string | undefined;
  guest?: Guest | undefined;
  hasMigrated?: boolean;
  /** When a NIC was last plugged into a plain bridge; virtual milliseconds. */
  pluggedAt?: number;
}

/** A VM on one host. libvirt lists it while it is defined or has a process. */
export class Domain {
  readonly vm: Vm;
  persistent: readonly Nic[] | undefined;
  qemu: Qemu | undefined;
  /** What `virsh domstate --reason` says while it is shut off. */
  reason: 'saved' | 'migrated' | 'ended' | 'unknown' = 'unknown';
  /** When its process last ended, other than by a power cut or a failed start; virtual milliseconds. */
  stoppedAt = -Infinity;
  /** When the hook `migrate` announced a guest for which `prepare` has not been called; virtual milliseconds. */
  announcedAt = -Infinity;
  managed: Image | undefined;
  snapshots: Snapshot[] = [];
  /** The file of `virsh save`, about which libvirt knows nothing. */
  file: Image | undefined;
  /** Whether it has been saved, and has neither run nor been undefined since. */
  wasSaved = false;
  wasEverSaved = false;
  /** The definition on a volume that is not mounted. */
  hidden: readonly Nic[] | undefined;
  /** While a job is under way, users begin no other. */
  jobs = 0;

  constructor(vm: Vm) {
    this.vm = vm;
  }

  get isListed(): boolean {
    return this.persistent !== undefined || this.qemu !== undefined;
  }

  get images(): Image[] {
    return [this.managed ?? [], this.file ?? [], this.snapshots].flat();
  }
}

type TapOf = (nic: Nic) => string | undefined;

export function definitionOf({ uuid, name }: Vm, nics: readonly Nic[], tapOf?: TapOf): DomainDefinition {
  const interfaces = nics.map(({ mac, network }, index) => ({
    tap: tapOf?.(nics[index]!),
    mac,
    network: network.isBridge ? undefined : network.name,
    bridge: network.isBridge ? network.name : undefined,
    ips: [],
  }));
  return { uuid, name, interfaces };
}

export function domainXml({ uuid, name }: Vm, nics: readonly Nic[], ticket?: string, tapOf?: TapOf): string {
  const interfaces = nics.map(({ mac, network }, index) => {
    const target = tapOf ? `<target dev='${tapOf(nics[index]!)}'/>` : '';
    const type = network.isBridge ? 'bridge' : 'network';
    return `<interface type='${type}'><mac address='${mac}'/><source ${type}='${network.name}'/>${target}</interface>`;
  });
  const xml = `<domain type='kvm'><name>${name}</name><uuid>${uuid}</uuid><devices>${interfaces.join('')}</devices></domain>`;
  return ticket === undefined ? xml : withTicket(xml, ticket);
}

export function portXml({ uuid, name }: Vm, { mac, network }: Nic): string {
  const port = `<networkport><owner><name>${name}</name><uuid>${uuid}</uuid></owner><mac address='${mac}'/></networkport>`;
  return `<hookData><network><name>${network.name}</name></network>${port}</hookData>`;
}
