import { PoolError } from '../../../base/errors.ts';
import { plural } from '../../../base/plural.ts';
import type { Output } from '../../output/output.ts';
import { printTable } from '../../output/print-table.ts';
import type { ListLayout } from '../../output/table.ts';
import { otherHostAdvice } from '../addresses.ts';
import { findNetwork } from '../networks.ts';
import type { SetupSegment } from '../record.ts';
import type { Clue } from './evidence.ts';
import type { NicFinding } from './findings.ts';
import { overruledNotes } from './ranking.ts';
import type { AdoptionSite } from './subnet.ts';

/** A finding, as the table and `--json` show it. */
export interface AdoptionRow {
  readonly vm: string;
  readonly mac: string;
  readonly network: string;
  readonly ip: string | null;
  readonly sources: readonly string[];
  readonly by_name: boolean;
  readonly conflict: string | null;
}

/** The maximum number of other clients that a note lists. */
const LISTED = 10;

const TABLE: ListLayout<AdoptionRow> = {
  columns: [
    { name: 'vm', head: 'VM', cell: ({ vm }) => vm, rank: 0 },
    { name: 'mac', head: 'MAC', cell: ({ mac }) => mac, rank: 0 },
    { name: 'ip', head: 'Address', cell: ({ ip }) => ip ?? '', rank: 0 },
    { name: 'sources', head: 'Source', cell: sourceOf, rank: 0 },
    { name: 'conflict', head: 'Conflict', cell: ({ conflict }) => conflict ?? '', rank: 0, color: () => 'red' },
  ],
  nameOf: ({ vm }) => vm,
  none: '',
};

export function adoptionRowOf({ vm, mac, subnet, ip, sources, isByName, conflict }: NicFinding): AdoptionRow {
  const network = subnet.cidr;
  return { vm: vm.name, mac, network, ip: ip ?? null, sources, by_name: isByName, conflict: conflict ?? null };
}

export async function printNicFindings(out: Output, findings: readonly NicFinding[]): Promise<void> {
  if (out.isJson || findings.length === 0) return;
  await printTable(out.stdout, (text) => out.line(text), findings.map(adoptionRowOf), TABLE, { isWide: true });
  await out.line('');
}

export function conflictError(conflicts: readonly NicFinding[]): PoolError {
  const text =
    `These VMs cannot keep their addresses: ${describeConflicts(conflicts)}. Correct the VM, or the record in ippool ` +
    '(see ippool address ADDRESS, and release it if it is out of date), or pass --skip VM to set up the bridge without adopting that VM';
  return new PoolError('precondition_failed', text, { vms: conflicts.map(adoptionRowOf) });
}

/**
 * Returns the notes for the user about an adoption.
 *
 * @param kept the findings whose addresses are recorded in ippool
 *
 * @param others the other clients of the old DHCP server
 */
export function notesOf(
  findings: readonly NicFinding[],
  kept: readonly NicFinding[],
  others: readonly Clue[],
): string[] {
  const rest = findings.filter((each) => !kept.includes(each));
  const unknown = rest.filter(({ ip }) => ip === undefined);
  const unconfirmed = rest.filter(({ isByName }) => isByName);
  const disputed = rest.filter(({ isByName, conflict }) => !isByName && conflict !== undefined);
  const hooks = new Set(kept.flatMap(({ vm }) => vm.missingHook ?? []));

  const notes = [...new Set(unknown.map(({ subnet }) => subnet))].map((subnet) => {
    const names = findingNamesOf(unknown.filter((each) => each.subnet === subnet));
    return `No address in ${subnet.cidr} was found for these VMs, so ippool gives them new ones: ${names}. To keep an address, import it with its MAC, pass the old DHCP server's files with --leases, or find running VMs with --sweep.`;
  });
  notes.push(...kept.flatMap((finding) => overruledNotes(finding.vm.name, finding)));
  if (unconfirmed.length > 0) {
    notes.push(
      `These VMs match an address by name alone, and keep it only with --match-names: ${findingNamesOf(unconfirmed)}.`,
    );
  }
  if (disputed.length > 0) notes.push(`These VMs are not adopted: ${describeConflicts(disputed)}.`);
  if (hooks.size > 0) notes.push(`Once every node is set up, connect the adopted VMs: ${[...hooks].join('; ')}`);

  if (others.length > 0) {
    const some = others.slice(0, LISTED).map(({ ip }) => ip);
    const list = `${some.join(', ')}${others.length > LISTED ? ', and more' : ''}`;
    notes.push(
      `ippool has no VM for ${plural(others.length, 'client')} of the old DHCP server, and answers only VMs: ${list}.`,
    );
  }
  return notes;
}

/**
 * Returns advice for stopped VMs that ippool has on another host. That is not a conflict, because a migration may have left the definition
 * behind. A VM whose address answers gets no advice, because it really runs elsewhere.
 */
export function otherHostNotes(kept: readonly NicFinding[], host: string): string[] {
  const notes = kept.flatMap(({ vm, recorded, sources }) =>
    recorded && !sources.includes('neighbor') ? (otherHostAdvice(vm.name, recorded, host) ?? []) : [],
  );
  return [...new Set(notes)];
}

export function findingNamesOf(findings: readonly NicFinding[]): string {
  return [...new Set(findings.map(({ vm }) => vm.name))].join(', ');
}

function describeConflicts(findings: readonly NicFinding[]): string {
  return findings.map(({ vm, ip, conflict }) => `${vm.name} at ${ip} (${conflict})`).join(', ');
}

function sourceOf({ sources, by_name }: AdoptionRow): string {
  return `${sources.join(', ') || 'nothing found'}${by_name ? ' (by name)' : ''}`;
}

/**
 * Suggests a command if an existing network lacks the wanted gateway, domain, or DNS servers, as an imported network does. Setup does not
 * change these settings itself.
 */
export function settingsNotes({ networks, vrf }: SetupSegment, site: AdoptionSite): string[] {
  return networks.flatMap(({ cidr, gateway = 'none', domain, dns_servers }) => {
    const network = findNetwork(site.networks, cidr, vrf);
    if (!network) return [];
    const flags = [
      ...(gateway !== 'none' && !network.gateway ? [`--gateway ${gateway}`] : []),
      ...(domain && domain !== network.domain ? [`--domain ${domain}`] : []),
      ...(dns_servers && dns_servers.join() !== network.dns_servers?.join()
        ? [`--dns-servers ${dns_servers.join()}`]
        : []),
    ];
    if (flags.length === 0) return [];
    return `${cidr} exists with other settings. Before guests renew their leases, run: ippool network update ${network.id} ${flags.join(' ')}`;
  });
}
