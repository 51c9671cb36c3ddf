import { sweepSubnet } from '../../../features/hypervisors/agent/wire/sweep.ts';
import { type Cidr, formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import type { SetupSegment } from '../record.ts';
import { setupRefusal } from '../steps.ts';

/**
 * The prefix length of the largest subnet that is swept without --sweep. A /20 takes under three minutes; a /16 would take most of the hour
 * for which a join secret is valid.
 */
const SHORTEST_UNASKED_PREFIX = 20;

export interface SeenNeighbor {
  readonly ip: string;
  readonly mac: string;
}

/** Probes every IPv4 address of a bridge's subnets. A host rarely talks to its guests, so its neighbor table lacks most of them. */
export async function sweepBridge(segment: SetupSegment): Promise<SeenNeighbor[]> {
  try {
    return await sweepSubnets(segment);
  } catch (error) {
    throw setupRefusal(`${(error as Error).message}, or omit --sweep`);
  }
}

/**
 * Like {@link sweepBridge}, for a user who has not passed --sweep. Returns the neighbors, or else a text with the reason and the remedy.
 */
export async function sweepUnasked(segment: SetupSegment): Promise<SeenNeighbor[] | string> {
  const large = subnetsOf(segment).find(({ prefixLength }) => prefixLength < SHORTEST_UNASKED_PREFIX);
  if (large) return `Probing ${formatCidr(large)} takes long: add --sweep to do it anyway`;
  return sweepSubnets(segment).catch((error: unknown) => (error as Error).message);
}

/**
 * Adds the entries of the neighbor table to the answers of a sweep, because a paused guest does not answer. An entry is dropped if an
 * answer has the same address or MAC.
 */
export function withSilentNeighbors(
  answers: readonly SeenNeighbor[],
  remembered: readonly SeenNeighbor[],
): SeenNeighbor[] {
  const answered = new Set(answers.flatMap(({ ip, mac }) => [ip, mac]));
  return [...answers, ...remembered.filter(({ ip, mac }) => !answered.has(ip) && !answered.has(mac))];
}

async function sweepSubnets(segment: SetupSegment): Promise<SeenNeighbor[]> {
  const answers = [];
  for (const cidr of subnetsOf(segment)) answers.push(await sweepSubnet(cidr, { device: segment.bridge }));
  return answers.flat();
}

function subnetsOf({ networks }: SetupSegment): Cidr[] {
  return networks.flatMap(({ cidr }) => parseCidr(cidr) ?? []).filter(({ family }) => family === 4);
}
