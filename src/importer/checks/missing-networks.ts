import { type Address, parseAddress } from '../../base/net/address.ts';
import { type Cidr, contains, enclosingNetwork, formatCidr, overlaps, parseCidr } from '../../base/net/cidr.ts';
import { plural } from '../../base/plural.ts';
import { choiceError } from '../columns/choices.ts';
import type { FileRows } from '../rows/file-rows.ts';
import type { RowNote } from '../requests/totals.ts';

// The networks that a file needs, but does not describe. Their sizes are guesses, so only the user can add them.

const USUAL_LENGTH = { 4: 24, 6: 64 } as const;
/** The maximum number of suggestions, because nobody would review a longer list. */
const MAX_SUGGESTIONS = 32;

/**
 * Suggests networks for the addresses that are in no network. A suggestion overlaps neither another suggestion nor a known network, unless
 * that network contains the address in another VRF.
 */
export function suggestNetworks({ outsideNetworks, prefixes }: FileRows, known: readonly Cidr[]): string[] {
  const suggested: Cidr[] = [];
  for (const ip of outsideNetworks.values()) {
    const address = parseAddress(ip);
    if (!address || suggested.some((cidr) => contains(cidr, address))) continue;
    const stated = [...prefixes.values()].find((cidr) => contains(cidr, address));
    // If a known network contains the address, it must be in another VRF, so it is no obstacle.
    const taken = [...known.filter((cidr) => !contains(cidr, address)), ...suggested];
    let length = stated?.prefixLength ?? USUAL_LENGTH[address.family];
    const around = () => enclosingNetwork(`${ip}/${length}`);
    const isTaken = (cidr: Cidr | undefined) => cidr !== undefined && taken.some((other) => overlaps(other, cidr));
    while (isTaken(around())) length++;
    const cidr = around();
    if (cidr && suggested.push(cidr) === MAX_SUGGESTIONS) break;
  }
  return suggested.map(formatCidr);
}

/** Adds the user's networks to a file, in the VRF of each row that they contain. @throws PoolError `usage` */
export function implyChosen(rows: FileRows, networks: readonly string[]): void {
  const isIn = (cidr: Cidr, address: Address | undefined) => address !== undefined && contains(cidr, address);
  const chosen = networks
    .flatMap((text) => parseCidr(text) ?? [])
    .map((cidr) => ({ cidr, gateway: [...rows.gateways].find((ip) => isIn(cidr, parseAddress(ip))) }));
  const unused = new Set(chosen);
  for (const { line, row } of rows.allocations.objects()) {
    if (typeof row.ip !== 'string') continue;
    const address = parseAddress(row.ip);
    const vrf = typeof row.vrf === 'string' ? row.vrf : undefined;
    for (const network of chosen.filter(({ cidr }) => isIn(cidr, address))) {
      rows.imply({ ...network, vrf, line });
      unused.delete(network);
    }
  }
  const [typo] = unused;
  if (typo) {
    throw choiceError('add-network', `must contain an address of the file, which ${formatCidr(typo.cidr)} does not`);
  }
}

/** Says how many addresses lack a network, or returns undefined if no network is missing. */
export function describeMissing({ outsideNetworks: { size }, suggestedNetworks }: FileRows): string | undefined {
  if (suggestedNetworks.length === 0) return undefined;
  return `ippool has no network for ${plural(size, 'address', 'addresses')} of the file`;
}

/** Keeps only the first note about a missing network; {@link describeMissing} counts them all. */
export function withoutRepeats<Note extends RowNote>(notes: readonly Note[], rows: FileRows | undefined): Note[] {
  const isMissing = (note: RowNote) =>
    note.list === 'allocations' &&
    rows?.outsideNetworks.has(note.line) === true &&
    ('code' in note ? note.code === 'network_not_found' : rows.withoutNetwork.has(note));
  const first = notes.find(isMissing);
  return notes.filter((note) => note === first || !isMissing(note));
}
