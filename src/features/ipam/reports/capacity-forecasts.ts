import type { Network } from '../../../core/pool/network/network.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { isSelected, type SummaryFilter } from './summaries.ts';
import type { Usage, UseOfStep } from './usage.ts';
import type { Core } from '../../../core/engine/core.ts';

/** A network that is expected to be full within two years. */
export interface FillingNetwork {
  readonly network: Network;
  /** Milliseconds since 1970. */
  readonly fullAt: number;
  /** The growth in addresses per day. */
  readonly growth: number;
}

/** How the selected networks grow. */
export interface GrowthForecast {
  /** The ten networks that will be full first. */
  readonly networks: readonly FillingNetwork[];
  /** How many addresses were allocated on each of the last 30 days, today last. `at` is 00:00 UTC; milliseconds since 1970. */
  readonly days: readonly { readonly at: number; readonly added: number }[];
}

/** The results of one pass over the history, for all networks. */
interface Ranking {
  readonly filling: FillingNetwork[];
  /** The usage of the last 30 days. Networks and days without new allocations are omitted. */
  readonly recent: Map<Network, readonly UseOfStep[]>;
}

const MAX_NETWORKS = 10;
const DAYS = 30;
/** The shared ranking is reused for this many times as long as it took to compute, so that computing it takes at most 1 % of the time. */
const REUSE = 100;

/** Ranks networks by the day on which they will be full. */
export class CapacityForecasts {
  readonly #core: Core;
  readonly #usage: Pick<Usage, 'forecasts'>;
  /** The ranking that is shared by all callers that can see all networks. */
  #shared: Promise<Ranking> | undefined;
  #sharedUntil = 0;

  constructor(core: Core, usage: Pick<Usage, 'forecasts'>) {
    this.#core = core;
    this.#usage = usage;
  }

  /** Returns the networks that will be full first and the recent allocations per day, from a single pass over the history. */
  async growth(scope: Scope, filter: SummaryFilter): Promise<GrowthForecast> {
    const { tenants, now } = this.#core;
    const { filling, recent } = await (isLimited(scope) ? this.#rank(scope) : this.#rankShared(scope));
    const isWanted = (network: Network) => isSelected(network, tenants.nameOf(network), filter);

    const first = Math.floor(now() / DAY_MS) - DAYS + 1;
    const days = Array.from({ length: DAYS }, (_, index) => ({ at: (first + index) * DAY_MS, added: 0 }));
    const slicer = new TimeSlicer(scope.isAbandoned);
    for (const [network, steps] of recent) {
      if (isWanted(network)) {
        for (const { at, added } of steps) {
          const day = days[at / DAY_MS - first];
          if (day) day.added += added;
        }
      }
      if (slicer.isDue(GLANCE + steps.length)) await slicer.pause();
    }

    const networks = await slicer.filter(filling, ({ network }) => isWanted(network));
    return { networks: networks.slice(0, MAX_NETWORKS), days };
  }

  #rankShared(scope: Scope): Promise<Ranking> {
    const { now } = this.#core;
    const began = now();
    if (this.#shared && began < this.#sharedUntil) return this.#shared;
    this.#sharedUntil = Infinity;
    this.#shared = this.#rank({ ...scope, isAbandoned: undefined }); // other requests may be waiting for it
    this.#shared.then(
      () => (this.#sharedUntil = began + REUSE * (now() - began)),
      () => (this.#sharedUntil = 0),
    );
    return this.#shared;
  }

  async #rank(scope: Scope): Promise<Ranking> {
    const found: FillingNetwork[] = [];
    const recent: Ranking['recent'] = new Map();
    for await (const { network, capacity, isWatched, steps, now, forecast } of this.#usage.forecasts(scope)) {
      const busy = steps.slice(-DAYS).filter(({ added }) => added > 0);
      if (busy.length > 0) recent.set(network, busy);
      if (!forecast || !isWatched || capacity === 0n) continue;
      const days = forecast.reaches(Number(capacity)).expected;
      if (Number.isFinite(days)) found.push({ network, fullAt: now + days * DAY_MS, growth: forecast.growth });
    }
    const filling = await new TimeSlicer(scope.isAbandoned).sort(
      found,
      (a, b) => a.fullAt - b.fullAt || a.network.sequence - b.network.sequence,
    );
    return { filling, recent };
  }
}
