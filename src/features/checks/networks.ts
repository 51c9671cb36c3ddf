import { type Cidr, contains, parseCidr } from '../../base/net/cidr.ts';
import { findRegisteredUse } from '../../base/net/special-use.ts';
import { plural } from '../../base/plural.ts';
import { disputesIn } from '../../core/pool/reservation/disputes.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../../core/pool/network/network.ts';
import type { Block } from '../../core/pool/tree/tree.ts';
import { networkStatusOf } from '../../core/pool/network/network-status.ts';
import type { Reservation } from '../../core/pool/reservation/reservation.ts';
import { usedBlocksOf } from '../../core/pool/network/scattered.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { type CheckFinding, findingOf, type FindingSubject, subjectOf } from './finding.ts';

/** After this many days, a deprecated network should be empty, and a VM should be using the addresses reserved for it. */
const LONG_DAYS = 30;

const PRIVATE: readonly (Cidr | undefined)[] = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'].map(parseCidr);
const SHARED = parseCidr('100.64.0.0/10');
const UNIQUE_LOCAL = parseCidr('fc00::/7');
const ASSIGNED = parseCidr('2000::/3');

/**
 * Runs the checks of a single network or container that need no scan of its allocations.
 *
 * @param names the pattern that every name must match; undefined allows any name
 * @param now milliseconds since 1970
 */
export function checkBlock(block: Block, names: RegExp | undefined, now: number): CheckFinding[] {
  const found = [checkName(block, names), checkSpace(block)];
  if (block.kind === 'network') {
    found.push(checkDrain(block, now), checkReservations(block, now), ...checkDisputes(block));
  }
  return found.flatMap((finding) => finding ?? []);
}

function checkName(block: Block, names: RegExp | undefined): CheckFinding | undefined {
  const { name } = block.settings;
  if (name === undefined ? block.id === DEFAULT_NETWORK_ID : (names?.test(name) ?? true)) return undefined;
  const rule = names ? ` that matches ${names.source}` : '';
  const problem =
    name === undefined ? `${block.cidrText} has no name` : `The name ${name} does not match ${names?.source}`;
  return findingOf('naming', [subjectOf(block)], problem, [
    `Give it a name${rule}`,
    `ippool network update ${block.id} --name NAME`,
  ]);
}

function checkSpace(block: Block): CheckFinding | undefined {
  const { cidr, cidrText } = block;
  const use = usedBlocksOf(cidr, block.settings).map(findRegisteredUse).find(Boolean);
  if (use) {
    const problem = `${cidrText} has addresses of ${use.cidr}, which is for ${use.name}`;
    return findingOf('special_use', [subjectOf(block)], problem, [
      'Move its VMs to an ordinary network, then delete it',
      `ippool network update ${block.id} --status deprecated`,
    ]);
  }
  const problem = problemOfSpace(cidr);
  if (problem === undefined) return undefined;
  return findingOf('address_space', [subjectOf(block)], `${cidrText} ${problem}`, [
    'Make sure that nobody else uses these addresses, and write down why you may',
    `ippool network update ${block.id} --description WHY`,
  ]);
}

function problemOfSpace(cidr: Cidr): string | undefined {
  const isIn = (range: Cidr | undefined) => range !== undefined && contains(range, cidr);
  if (cidr.family === 4) {
    if (PRIVATE.some(isIn)) return undefined;
    if (isIn(SHARED)) return 'is for carriers and their customers (RFC 6598): a provider may use it, too';
    return 'is not private (RFC 1918): it may belong to others on the Internet';
  }
  if (isIn(ASSIGNED)) return undefined;
  if (!isIn(UNIQUE_LOCAL)) return 'is neither global (2000::/3) nor unique local (RFC 4193)';
  return hasRandomId(cidr)
    ? undefined
    : 'is unique local without a random id (RFC 4193, section 3.2.2): other sites may have chosen it, too';
}

/** Whether at most two of the five bytes after `fd` are zero. Only one random ID in 1.7 million has three zero bytes. */
function hasRandomId({ base }: Cidr): boolean {
  if (base >> 120n !== 0xfdn) return false;
  const bytes = [80n, 88n, 96n, 104n, 112n].map((shift) => (base >> shift) & 255n);
  return bytes.filter((byte) => byte === 0n).length <= 2;
}

export function checkDisputes(network: Network): CheckFinding[] {
  return disputesIn(network).map(({ id, first, problem, remedy, command }) => {
    const at = network.ipAt(first);
    const subject = { kind: 'reservation', id, vrf: network.vrf, at } as const;
    return findingOf('disputed_address', [subject], `${at} ${problem}`, [remedy, command], {
      key: `${network.id}:${id}`,
    });
  });
}

function checkDrain(network: Network, now: number): CheckFinding | undefined {
  const { settings, updated_at, count, id, cidrText } = network;
  const days = Math.floor((now - updated_at) / DAY_MS);
  if (networkStatusOf(settings) !== 'deprecated' || days < LONG_DAYS) return undefined;
  const problem = `${cidrText} has been deprecated for at least ${days} days, and still has ${plural(count, 'allocation')}`;
  const remedy =
    count === 0
      ? (['Delete it', `ippool network delete ${id}`] as const)
      : (['Move its VMs', `ippool list -n ${id}`] as const);
  return findingOf('long_drain', [subjectOf(network)], problem, remedy);
}

function checkReservations(network: Network, now: number): CheckFinding | undefined {
  const old = [...network.reservations.values()].filter(
    (reservation) => now - reservation.created_at >= LONG_DAYS * DAY_MS && isUnused(network, reservation),
  );
  const [first, ...others] = old.map(({ id, first: from, last: to }): FindingSubject => {
    const at = from === to ? network.ipAt(from) : `${network.ipAt(from)}-${network.ipAt(to)}`;
    return { kind: 'reservation', id, vrf: network.vrf, at };
  });
  if (!first) return undefined;
  const problem = `${network.cidrText} has ${plural(old.length, 'reservation')} for VMs that have not used them for ${LONG_DAYS} days`;
  return findingOf(
    'old_reservation',
    [first, ...others],
    problem,
    ['Delete those that nobody needs', `ippool reservation delete ${first.id}`],
    { key: network.id },
  );
}

/** Whether a permanent reservation belongs to a VM that has no address in it. A reservation without an owner is kept free on purpose. */
function isUnused(network: Network, { owner, expires_at, first, last }: Reservation): boolean {
  if (!owner || expires_at !== undefined) return false;
  return !network.ofVm(owner.vm_id).some(({ offset }) => offset >= first && offset <= last);
}
