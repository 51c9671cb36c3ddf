/*
 * This folder finds the devices that use addresses on this host's segments. In each round of the `Observer`, `survey.ts` collects evidence
 * from the kernel's neighbor table and from leases, `ledger.ts` decides what is news to the service and which devices to
 * probe, and `probe.ts` sends the probes. Separately and on request, `sweep.ts` scans a whole subnet, and `ask.ts` checks given addresses.
 */

import { type Device, MAX_SIGHTINGS } from '../../../../api/schemas/sightings.ts';
import type { HostsClient } from '../../../../client/hosts.ts';
import { isIn } from '../../dnsmasq/datagrams.ts';
import type { TextLog } from '../../../../base/text-log.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import { readNeighbors } from '../../../../base/linux/neighbors.ts';
import { Ledger } from './ledger.ts';
import { probe } from './probe.ts';
import { type ObservedSegment, type Survey, Surveyor } from './survey.ts';

/** The interval between rounds, in milliseconds. It is half the time for which the kernel keeps an unused neighbor entry. */
export const ROUND_MS = 30_000;
const CONNECTION_POLL_MS = 1000;

interface ObserverOptions {
  readonly hosts: HostsClient;
  readonly host: string;
  readonly segments: readonly ObservedSegment[];
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** Tells the service which addresses are in use on the segments of this host. No start of a VM waits for it. */
export class Observer {
  readonly #options: ObserverOptions;
  readonly #surveyor: Surveyor;
  readonly #ledger = new Ledger();
  #clock = { read: 0, elapsed: 0 };

  constructor(options: ObserverOptions) {
    this.#options = options;
    this.#surveyor = new Surveyor(options.segments);
  }

  /** Resolves when the signal is aborted and the last round has ended, or at once if there are no segments. */
  async run(isConnected: () => boolean, signal: AbortSignal): Promise<void> {
    const { segments, log } = this.#options;
    let logged: string | undefined;
    while (segments.length > 0 && !signal.aborted) {
      if (!isConnected()) {
        await sleep(CONNECTION_POLL_MS, signal);
        continue;
      }
      const problem = await this.round().then(
        () => undefined,
        (error: unknown) => (error as Error).message,
      );
      if (problem !== undefined && problem !== logged) log.warn(`Cannot report the addresses in use. ${problem}`);
      logged = problem;
      await sleep(ROUND_MS, signal);
    }
  }

  /** Reports the news, and sends the probes whose answers the next round reads. @throws ApiError, Unreachable; Error as {@link probe} */
  async round(): Promise<void> {
    const { hosts, host } = this.#options;
    const now = this.#elapsed();
    const survey = await this.#surveyor.take(now);
    const isAttached = (device: Device) => survey.attachments.some((each) => isOn(each, device));
    for (let isFull = true; isFull;) {
      const news = this.#ledger.news(survey, now);
      const { check } = await hosts.reportSightings(host, news);
      this.#ledger.reported(news, check.filter(isAttached), now);
      isFull = news.seen.length === MAX_SIGHTINGS;
    }
    await this.#probe(survey, now);
  }

  /** Milliseconds that never decrease, even if the host's clock is set back. */
  #elapsed(): number {
    const read = this.#options.now();
    this.#clock = { read, elapsed: this.#clock.elapsed + Math.max(0, read - this.#clock.read) };
    return this.#clock.elapsed;
  }

  async #probe(survey: Survey, now: number): Promise<void> {
    const due = this.#ledger.toProbe(survey, now);
    for (const attachment of survey.attachments) {
      const devices = due.filter((device) => isOn(attachment, device));
      if (devices.length === 0) continue;
      const probed = await probe(attachment.from, [...new Set(devices.map(({ ip }) => ip))], await readNeighbors());
      this.#ledger.probed(
        devices.filter(({ ip }) => probed.includes(ip)),
        now,
      );
    }
  }
}

function isOn({ vrf, cidr }: Survey['attachments'][number], device: Device): boolean {
  return device.vrf === vrf && isIn(cidr, device.ip);
}
