import { type OwnAddress, readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import { PoolError } from '../../../../base/errors.ts';
import { formatAddress } from '../../../../base/net/address.ts';
import { type Cidr, firstHost, formatCidr, lastHost } from '../../../../base/net/cidr.ts';
import { parseIPv4 } from '../../../../base/net/ipv4.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import { type Neighbor, readNeighbors } from '../../../../base/linux/neighbors.ts';
import { attachmentTo, probe } from './probe.ts';

const SHORTEST_PREFIX = 16;
const BATCH = 256;
const POLL_MS = 1000;
/** How many polls to wait for answers. By default, the kernel gives up on a new address after 3 s, and on a stale entry after 8 s. */
const ANSWER_POLLS = 12;
/**
 * How many polls to wait for room in the neighbor table. By default, the kernel drops a failed entry within 15 s, and an unused one within
 * 75 s.
 */
const ROOM_POLLS = 120;
const UNDECIDED: ReadonlySet<string> = new Set(['INCOMPLETE', 'DELAY', 'PROBE']);

/** A device that has answered. */
export type SweepAnswer = Neighbor & { readonly mac: string };

interface SweepOptions {
  /** The interface to sweep. By default, it is any interface on which this host has an address in the subnet. */
  readonly device?: string | undefined;
  /** Receives the answers of each batch, because a large subnet takes minutes. */
  readonly onAnswers?: (answers: readonly SweepAnswer[]) => Promise<void>;
}

/**
 * Finds the devices in an IPv4 subnet to which this host is attached. A /24 takes about 6 s. In a larger subnet, the sweep waits for
 * the kernel to drop old entries, so that the neighbor table stays below half of its limit.
 *
 * @throws PoolError `usage` if the subnet cannot be swept; Error if `ip` fails, or a firewall drops the probes
 */
export async function sweepSubnet(cidr: Cidr, { device, onAnswers }: SweepOptions = {}): Promise<SweepAnswer[]> {
  const from = requireSweepable(cidr, device);
  const waiting = new Set<string>();
  for (let value = firstHost(cidr); value <= lastHost(cidr); value++) waiting.add(formatAddress(4, value));

  const found: SweepAnswer[] = [];
  for (let polls = 0; waiting.size > 0;) {
    const before = await readNeighbors();
    const probed = new Set(await probe(from, [...waiting].slice(0, BATCH), before));
    polls = probed.size === 0 ? polls + 1 : 0;
    if (polls > ROOM_POLLS) {
      throw refusal(cidr, 'the neighbor table stays half full. Raise the sysctl net.ipv4.neigh.default.gc_thresh3');
    }

    const entries = await settled(from, probed);
    for (const ip of probed) waiting.delete(ip);

    // For a cached address, the kernel asks only the cached MAC. If that MAC has not answered, probe the address again, which sends a
    // broadcast.
    const remembered = new Set(
      before.filter((each) => each.mac && from.devices.includes(each.device)).map(({ ip }) => ip),
    );
    const answers = entries.filter((each): each is SweepAnswer => each.mac !== undefined);
    for (const { ip } of answers) remembered.delete(ip);
    for (const ip of remembered) if (probed.has(ip)) waiting.add(ip);

    found.push(...answers);
    if (answers.length > 0) await onAnswers?.(answers);
  }

  return found.sort((a, b) => (parseIPv4(a.ip) ?? 0) - (parseIPv4(b.ip) ?? 0));
}

/** @returns this host's address in the subnet @throws PoolError `usage` */
export function requireSweepable(cidr: Cidr, device: string | undefined): OwnAddress {
  if (cidr.family !== 4 || cidr.prefixLength < SHORTEST_PREFIX) {
    throw refusal(cidr, `choose an IPv4 subnet no larger than a /${SHORTEST_PREFIX}`);
  }
  const from = attachmentTo(cidr, readOwnAddresses(), device);
  if (!from) throw refusal(cidr, `give this host an address in it${device === undefined ? '' : ` on ${device}`}`);
  return from;
}

/** Waits a limited time until each of the addresses has answered or failed, and returns their neighbor entries. */
async function settled({ devices }: OwnAddress, ips: ReadonlySet<string>): Promise<Neighbor[]> {
  for (let polls = 1; ; polls++) {
    await sleep(POLL_MS);
    const entries = (await readNeighbors()).filter(({ ip, device }) => ips.has(ip) && devices.includes(device));
    if (polls === ANSWER_POLLS || !entries.some(({ state }) => UNDECIDED.has(state))) return entries;
  }
}

function refusal(cidr: Cidr, remedy: string): PoolError {
  return new PoolError('usage', `Cannot sweep ${formatCidr(cidr)}: ${remedy}`);
}
