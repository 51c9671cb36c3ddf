import { TopK } from '../../../base/collections/top-k.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { DAY_MS, HOUR_MS } from '../../../base/time-units.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Usage } from './usage.ts';

/** A network, and the time at which it will be full if its recent trend continues. */
export interface ExhaustionDate {
  readonly network: Pick<Network, 'id' | 'vrf' | 'cidrText'>;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** The number of dates is limited, because a monitoring system stores each for weeks, and only the earliest matter for planning. */
const MAX_DATES = 100;
/** An hourly refresh is enough, because even a whole day of usage changes a forecast only slightly. */
const REFRESH_MS = HOUR_MS;
const SELF: Scope = { actor: 'ippool', requestId: 'forecast' };

/** Caches the dates on which networks are forecast to be full, for the networks that fill up first. */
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

  /** The dates from the last refresh, earliest first. A refresh runs in the background, because it reads half a year of history. */
  get current(): readonly ExhaustionDate[] {
    if (this.#now() - this.#refreshed >= REFRESH_MS) void this.refresh().catch(() => undefined); // the next scrape tries again
    return this.#dates;
  }

  async refresh(): Promise<void> {
    const before = this.#refreshed;
    this.#refreshed = this.#now();
    const dates = new TopK<number, ExhaustionDate>(MAX_DATES, (a, b) => a - b);
    try {
      for await (const { network, capacity, isWatched, now, forecast } of this.#usage.forecasts(SELF)) {
        const days = forecast && isWatched && capacity > 0n ? forecast.reaches(Number(capacity)).expected : Infinity;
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
