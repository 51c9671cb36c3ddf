import type { GuestAddress } from '../../../../api/schemas/guests.ts';
import { isIn } from '../../dnsmasq/datagrams.ts';
import { readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import { parseCidr } from '../../../../base/net/cidr.ts';
import { addressKeyOf } from '../record.ts';
import type { Segment } from '../segment.ts';
import { type Neighbor, readNeighbors } from '../../../../base/linux/neighbors.ts';
import { attachmentTo, probe } from '../wire/probe.ts';

/**
 * How long to wait for the answer to a probe, in milliseconds. The kernel waits 5 s before it verifies a stale neighbor, and then asks for
 * 3 s.
 */
const ANSWER_MS = 10_000;
/** How often an address is probed while its guest answers. */
const ROUTINE_MS = 300_000;
/** How often it is probed otherwise. */
const RETRY_MS = 30_000;
const PROBES_PER_ROUND = 100;

interface Question {
  readonly address: GuestAddress;
  readonly segment: Segment;
  /** When the last probe was sent, or found to be impossible; 0 if the next one is due at once. */
  askedAt: number;
  /** The interfaces on which an answer is awaited. It is set only while a probe is pending. */
  devices?: readonly string[] | undefined;
  /** Whether the last probe went unanswered. */
  wasSilent?: boolean;
  /** The result, which is absent until the first probe has ended. It has no `answer` if the address cannot be probed. */
  result?: Pick<GuestAddress, 'answer'>;
}

/**
 * Probes the addresses whose leases are inconclusive, to find out which MAC answers there. dnsmasq deletes a declined lease, and leaves an
 * IPv6 lease untouched when the guest asks with another DUID, so only a probe can tell these cases from a static configuration.
 */
export class AddressProbes {
  readonly #segments: readonly Segment[];
  #questions = new Map<string, Question>();

  /** @param segments the segments on which the agent may send probes */
  constructor(segments: readonly Segment[]) {
    this.#segments = segments;
  }

  /**
   * Adds the known answers, and sends the probes that are due. An address that needs a probe is left out until the first one has ended,
   * unless it has a current lease or a lease from another DHCP server.
   *
   * @param now milliseconds since 1970
   */
  async complete(addresses: readonly GuestAddress[], now: number): Promise<GuestAddress[]> {
    const questions = addresses.filter(isInDoubt).flatMap((address) => this.#questionOf(address) ?? []);
    this.#questions = new Map(questions.map((question) => [addressKeyOf(question.address), question]));
    const open = questions.filter(({ devices }) => devices);
    const due = questions.filter((each) => isDue(each, now)).sort((a, b) => a.askedAt - b.askedAt);
    if (open.length + due.length > 0) {
      try {
        const neighbors = await readNeighbors();
        for (const question of open) settle(question, neighbors, now);
        await this.#ask(due.slice(0, PROBES_PER_ROUND), neighbors, now);
      } catch {
        // Without iproute2, or behind a firewall, the leases are still worth reporting.
        for (const question of [...open, ...due]) giveUp(question, now);
      }
    }
    return addresses.flatMap((address) => {
      const question = this.#questions.get(addressKeyOf(address));
      if (!question) return address;
      const { result } = question;
      if (address.lease === 'current' && (!result || result.answer === address.mac)) return address;
      return result || address.other_lease ? { ...address, ...result } : [];
    });
  }

  #questionOf(address: GuestAddress): Question | undefined {
    const known = this.#questions.get(addressKeyOf(address));
    const isSame = known?.address.mac === address.mac && known.address.lease === address.lease;
    if (isSame && known.address.other_lease?.ip === address.other_lease?.ip) return known;
    const segment = this.#segments.find((each) => each.includes(address));
    return segment && { address, segment, askedAt: 0 };
  }

  async #ask(due: readonly Question[], neighbors: readonly Neighbor[], now: number): Promise<void> {
    const own = due.length > 0 ? readOwnAddresses() : [];
    for (const segment of new Set(due.map((each) => each.segment))) {
      for (const cidr of segment.networks.flatMap((network) => parseCidr(network.cidr) ?? [])) {
        const asked = due.filter((each) => each.segment === segment && isIn(cidr, each.address.ip));
        const ips = asked.map(({ address }) => address.ip);
        const from = attachmentTo(cidr, own, segment.binding.bridge) ?? attachmentTo(cidr, own);
        const probed = from && ips.length > 0 ? await probe(from, ips, neighbors) : [];
        for (const question of asked.filter(({ address }) => probed.includes(address.ip))) {
          question.askedAt = now;
          question.devices = from?.devices;
        }
      }
    }
    for (const question of due) if (!question.devices) giveUp(question, now);
  }
}

function isInDoubt({ guest, lease, ip }: GuestAddress): boolean {
  return guest === 'running' && (lease !== 'current' || ip.includes(':'));
}

function isDue({ address, askedAt, devices, result }: Question, now: number): boolean {
  // If another DHCP server has given the guest a different address, the first answer may be a stale cache entry, so probe again soon.
  const isSettled = result?.answer === address.mac && (address.other_lease?.ip ?? address.ip) === address.ip;
  return !devices && Math.abs(now - askedAt) >= (isSettled ? ROUTINE_MS : RETRY_MS);
}

/** Ends a probe that has been answered, or has timed out. */
function settle(question: Question, neighbors: readonly Neighbor[], now: number): void {
  const { address, devices, askedAt } = question;
  const neighbor = neighbors.find(({ ip, device }) => ip === address.ip && devices?.includes(device));
  if (neighbor?.state !== 'REACHABLE' && Math.abs(now - askedAt) < ANSWER_MS) return;
  // The kernel drops the MAC of an entry that it could not verify. It never verifies a permanent entry, so that proves nothing.
  const result = neighbor?.state === 'PERMANENT' ? {} : { answer: neighbor?.mac ?? null };
  // The kernel first asks only the MAC that it has cached, so a second probe is needed before another device can answer.
  if (result.answer === null && !question.wasSilent) question.askedAt = 0;
  else question.result = result;
  question.wasSilent = result.answer === null;
  question.devices = undefined;
}

function giveUp(question: Question, now: number): void {
  question.askedAt = now;
  question.devices = undefined;
  question.result = {};
}
