import type { TenantTable } from '../access/tenant-table.ts';
import type { Network } from '../pool/network.ts';
import { isLimited, type Scope } from './scope.ts';
import { isSelected, type SummaryFilter } from './summaries.ts';
import type { Usage } from './usage.ts';

/** A network that is expected to be full within two years. */
export interface FillingNetwork {
  readonly network: Network;
  /** Milliseconds since 1970. */
  readonly fullAt: number;
  /** Addresses a day. */
  readonly growth: number;
}

export interface FillingOptions {
  readonly usage: Pick<Usage, 'forecasts'>;
  readonly tenants: TenantTable;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

const MOST = 10;
const DAY_MS = 24 * 60 * 60 * 1000;
/** A result is reused for this many times as long as it took, so that forecasts take at most 1 % of the time of a large site. */
const REUSE = 100;

/** Ranks networks by the day on which they will be full. */
export class Filling {
  readonly #options: FillingOptions;
  /** For callers that see all networks. */
  #shared: Promise<FillingNetwork[]> | undefined;
  #sharedUntil = 0;

  constructor(options: FillingOptions) {
    this.#options = options;
  }

  /** The ten networks that fill up first. */
  async first(scope: Scope, filter: SummaryFilter): Promise<FillingNetwork[]> {
    const { tenants } = this.#options;
    const all = await (isLimited(scope) ? this.#rank(scope) : this.#rankShared(scope));
    return all.filter(({ network }) => isSelected(network, tenants.nameOf(network), filter)).slice(0, MOST);
  }

  #rankShared(scope: Scope): Promise<FillingNetwork[]> {
    const { now } = this.#options;
    const began = now();
    if (this.#shared && began < this.#sharedUntil) return this.#shared;
    this.#sharedUntil = Infinity;
    this.#shared = this.#rank(scope);
    this.#shared.then(
      () => (this.#sharedUntil = began + REUSE * (now() - began)),
      () => (this.#sharedUntil = 0),
    );
    return this.#shared;
  }

  async #rank(scope: Scope): Promise<FillingNetwork[]> {
    const found: FillingNetwork[] = [];
    for await (const { network, capacity, now, forecast } of this.#options.usage.forecasts(scope)) {
      if (!forecast || capacity === 0) continue;
      const days = forecast.reaches(capacity).expected;
      if (Number.isFinite(days)) found.push({ network, fullAt: now + days * DAY_MS, growth: forecast.growth });
    }
    return found.sort((a, b) => a.fullAt - b.fullAt);
  }
}
