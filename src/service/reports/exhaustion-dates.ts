import { TopK } from '../../collections/top-k.ts';
import type { Network } from '../../pool/network.ts';
import type { Scope } from '../core/scope.ts';
import type { Usage } from './usage.ts';

/** A network, and when it will be full if its use goes on as in the last weeks. */
export interface ExhaustionDate {
  readonly network: Pick<Network, 'id' | 'vrf' | 'cidrText'>;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** A monitoring system keeps each of them for weeks, and people plan for the first ones. */
const MAX_DATES = 100;
/** The use of a day changes a forecast little. */
const REFRESH_MS = 60 * 60 * 1000;
const DAY_MS = 24 * 60 * 60 * 1000;
const SELF: Scope = { actor: 'ippool', requestId: 'forecast' };

/** Knows which networks are full first. */
export class ExhaustionDates {
  readonly #usage: Pick<Usage, 'forecasts'>;
  readonly #now: () => number;
  #refreshed = -Infinity;
  #dates: readonly ExhaustionDate[] = [];

  /** @param now milliseconds since 1970 */
  constructor(usage: Pick<Usage, 'forecasts'>, now: () => number) {
    this.#usage = usage;
    this.#now = now;
  }

  /** The dates of the last refresh, the first one first. Nobody waits for a new one: it reads half a year of history. */
  get current(): readonly ExhaustionDate[] {
    if (this.#now() - this.#refreshed >= REFRESH_MS) void this.refresh().catch(() => undefined); // the next scrape tries again
    return this.#dates;
  }

  async refresh(): Promise<void> {
    const before = this.#refreshed;
    this.#refreshed = this.#now();
    const dates = new TopK<number, ExhaustionDate>(MAX_DATES, (a, b) => a - b);
    try {
      for await (const { network, capacity, now, forecast } of this.#usage.forecasts(SELF)) {
        const days = forecast && capacity > 0n ? forecast.reaches(Number(capacity)).expected : Infinity;
        const at = now + days * DAY_MS;
        if (Number.isFinite(at)) dates.add(at, { network, at });
      }
    } catch (error) {
      this.#refreshed = before;
      throw error;
    }
    this.#dates = dates.sorted();
  }
}
