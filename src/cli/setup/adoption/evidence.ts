import { parseMac } from '../../../base/net/mac.ts';
import { canonicalAddress } from '../../../base/net/canonical.ts';
import type { Warn } from '../../../base/input/file-error.ts';
import { readFiles } from '../../observe/files.ts';
import type { LeaseFileEntry } from '../../observe/lease.ts';
import { flagError } from '../../parse/input.ts';

export type EvidenceSource = 'guest agent' | 'neighbor' | 'ipconfig' | 'lease' | 'static host';

/** A sign that an address is in use. */
export interface Clue {
  readonly ip: string;
  readonly mac: string | undefined;
  readonly source: EvidenceSource;
  readonly name?: string | undefined;
}

/** A VM of this host with NICs on a bridge. */
export interface ExistingVm {
  /** Its UUID. */
  readonly id: string;
  readonly name: string;
  /** The VM's number in Proxmox, which an imported spreadsheet may use instead of its name. */
  readonly vmid?: string;
  readonly isRunning: boolean;
  readonly macs: readonly string[];
  /** Returns the addresses in the VM's configuration and from its guest agent. A missing guest agent is not an error. */
  readonly clues: () => Promise<Clue[]>;
  /** Set if the VM lacks the hookscript, and so does not use ippool: the command that adds it. */
  readonly missingHook?: string | undefined;
}

/** A MAC with more addresses than this belongs to a router that answers for others. */
const MAX_ADDRESSES_OF_DEVICE = 16;

export function neighborClues(neighbors: readonly { readonly ip: string; readonly mac: string }[]): Clue[] {
  const byMac = new Map<string, Set<string>>();
  for (const { ip, mac } of neighbors) byMac.getOrInsertComputed(mac, () => new Set()).add(ip);
  return [...byMac]
    .filter(([, ips]) => ips.size <= MAX_ADDRESSES_OF_DEVICE)
    .flatMap(([mac, ips]) => [...ips].map((ip): Clue => ({ ip, mac, source: 'neighbor' })));
}

/** The current leases and the static hosts in the files of a DHCP server. @throws PoolError */
export async function fileClues(
  files: readonly string[],
  warn: Warn,
  onExpired?: (lease: LeaseFileEntry) => void,
): Promise<Clue[]> {
  const { kinds, resources } = await readFiles(files, Date.now(), { warn, onExpired });
  if (kinds.includes('subnet')) {
    throw flagError('leases', 'needs the files of a DHCP server. For a table, use ippool import');
  }
  return resources.flatMap((each): Clue[] => {
    if (each.kind !== 'address') return [];
    const source = each.source === 'static' ? 'static host' : 'lease';
    return [{ ip: each.ip, mac: each.mac, name: each.hostname, source }];
  });
}

/**
 * Returns a note for each NIC that has only an expired lease. Such a lease is not used as a clue, because another machine may have the
 * address by now.
 */
export function lastLeaseNotes(
  vms: readonly ExistingVm[],
  expired: readonly LeaseFileEntry[],
  clues: readonly Clue[],
): string[] {
  const last = new Map(expired.toSorted((a, b) => a.expiry - b.expiry).map(({ ip, mac = '' }) => [parseMac(mac), ip]));
  for (const { mac } of clues) last.delete(mac);
  return vms.flatMap(({ name, macs }) =>
    macs.flatMap((mac) => {
      const ip = last.get(mac);
      if (ip === undefined) return [];
      return `The last lease of ${name} was ${ip}, and has expired. The VM keeps that address only if it is imported with the MAC ${mac}`;
    }),
  );
}

/** An address as a guest agent reports it. */
export interface GuestAgentAddress {
  readonly mac: string;
  readonly ip: string;
  readonly prefixLength: unknown;
}

/** Converts a guest agent's addresses to clues. A guest can report anything, so only addresses on the MACs in `macs` are accepted. */
export function guestAgentClues(reported: readonly GuestAgentAddress[], macs: readonly string[]): Clue[] {
  return reported.flatMap((address): Clue[] => {
    const ip = canonicalAddress(address.ip);
    const mac = parseMac(address.mac);
    if (ip === undefined || mac === undefined || !macs.includes(mac)) return [];
    // Accept an IPv6 address only if it is a /128, as DHCPv6 assigns it. Others may be temporary addresses that the guest has chosen.
    return ip.includes(':') && address.prefixLength !== 128 ? [] : [{ ip, mac, source: 'guest agent' }];
  });
}
