import { PoolError } from '../../../base/errors.ts';
import { addUse, type HourRange, type TimeStep, stepOf, type UseOfStep, useInSteps } from '../plan/use-over-time.ts';
import { type Forecast, forecast } from '../plan/forecast.ts';
import type { Metadata } from '../../../core/pool/network/metadata.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { hourOf } from '../../../core/pool/network/use-by-hour.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { type UsageSource, poolSourcesOf, reachableCapacity, networkSourcesOf } from './usage-source.ts';
import { HoursOfUse } from './hours-of-use.ts';
import { daysOfTrend, trendBreaksSince } from './trend-breaks.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Core } from '../../../core/engine/core.ts';

export { MIN_DAYS } from '../plan/forecast.ts';
export type { UseOfStep };

/** The time range and the resolution of a usage report. Times are in milliseconds since 1970. */
export interface Period {
  /** Defaults to 30 days before `to`. */
  readonly from?: number | undefined;
  /** Defaults to now. */
  readonly to?: number | undefined;
  /** Defaults to hours for a period of up to a week, and to days otherwise. */
  readonly step?: TimeStep | undefined;
}

/** The use of one or more networks over time. */
export interface UseSeries {
  readonly step: TimeStep;
  /** The number of addresses that can currently be allocated at the same time. */
  capacity: bigint;
  /** Oldest first, as far as the history goes back. */
  readonly steps: UseOfStep[];
}

interface UseOfNetwork extends UseSeries {
  readonly network: Network;
}

/** The use of the networks that have something in common. */
export interface GroupOfUse extends UseSeries {
  /** Undefined for the group of networks that have no value for the grouping, such as no tenant. */
  readonly name: string | undefined;
  networks: number;
  /** The number of the group's networks that were created in each step, keyed by the step's start time. */
  readonly created: Map<number, number>;
}

export interface UsageForecast {
  readonly network: Network;
  /** See {@link reachableCapacity}. */
  readonly capacity: bigint;
  /** False if the network is meant to be full, so that nobody needs a warning. */
  readonly isWatched: boolean;
  /** The number of allocated addresses at the end of each day since the last `TrendBreak`, followed by the current number. */
  readonly levels: readonly number[];
  /** The usage on every day, including the days before the last break. */
  readonly steps: readonly UseOfStep[];
  /** Milliseconds since 1970. */
  readonly now: number;
  readonly forecast: Forecast | undefined;
}

const FIELDS = ['account', 'environment', 'region', 'site', 'role'] as const satisfies readonly (keyof Metadata)[];
/** The properties by which networks can be grouped. `label:team` groups by the value of the label `team`. */
export const GROUPINGS = ['network', 'pool', 'vrf', 'tenant', ...FIELDS] as const;
export type Grouping = (typeof GROUPINGS)[number] | `label:${string}`;

/** 26 weeks. */
const DAYS_OF_FORECAST = 182;
/**
 * The maximum number of time steps in one response, which is about 10 MB of JSON. One step per group is always allowed, because no request
 * can ask for less.
 */
const MAX_STEPS = 100_000;
/** The cost of listing one network, in units of the time slicer. */
const LIST = 20;
/** The cost of computing one step of its usage. */
const STEP = 4;

/** Returns the units to count in a network: the network as a whole, or its pools. */
type SourcesOf = (network: Network) => UsageSource[];

/** A period in hours since 1970. */
interface Span extends HourRange {
  readonly step: TimeStep;
}

/** How the addresses of networks were used over time. */
export class Usage {
  readonly #core: Core;
  readonly #hours: HoursOfUse;

  constructor(core: Core) {
    this.#core = core;
    this.#hours = new HoursOfUse(core);
  }

  /** @throws PoolError `network_not_found`, `ambiguous_vrf`, `invalid_request` */
  async ofNetwork(scope: Scope, text: string, period: Period, vrf?: string): Promise<UseOfNetwork> {
    const { transactions, visibility } = this.#core;
    const { id } = await transactions.resolveNetwork(scope, text, vrf);
    const span = this.#spanOf(period);
    const select = () => [visibility.resolveNetwork(scope, id)];
    for await (const { network, capacity, steps } of this.#read(scope, select, networkSourcesOf, span)) {
      return { step: span.step, capacity, steps, network };
    }
    throw new PoolError('internal', 'A network without its use');
  }

  /**
   * Forecasts a network's usage from its last 26 weeks, or from the days since its last `TrendBreak`. There is no forecast if that
   * leaves fewer than {@link MIN_DAYS} days.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async forecast(scope: Scope, text: string, vrf?: string): Promise<UsageForecast> {
    const from = this.#core.transactions.now() - (DAYS_OF_FORECAST - 1) * DAY_MS;
    const use = await this.ofNetwork(scope, text, { from, step: 'day' }, vrf);
    const forecastOf = await this.#forecaster(scope, from);
    return forecastOf(use);
  }

  /** Like {@link forecast}, for all networks. Other requests are served between networks. */
  async *forecasts(scope: Scope): AsyncGenerator<UsageForecast, void, void> {
    const { transactions, visibility } = this.#core;
    const from = transactions.now() - (DAYS_OF_FORECAST - 1) * DAY_MS;
    const forecastOf = await this.#forecaster(scope, from);
    const span = this.#spanOf({ from, step: 'day' });
    for await (const use of this.#read(scope, () => visibility.ordered(scope), networkSourcesOf, span)) {
      yield await forecastOf(use);
    }
  }

  async #forecaster(scope: Scope, since: number) {
    const { history, visibility, rooms, quotas, now } = this.#core;
    const breaks = await trendBreaksSince(history, since, visibility.within(scope));
    const roomOf = await rooms.counter(scope);
    const quotasOf = quotas.remaining(scope);
    const slicer = new TimeSlicer(scope.isAbandoned);

    return async ({ network, steps }: Omit<UseOfNetwork, 'step'>): Promise<UsageForecast> => {
      const room = await slicer.run(roomOf(network));
      const capacity = reachableCapacity(room, quotasOf);
      const levels = daysOfTrend(steps, breaks.get(network.id)).map(({ allocated }) => allocated);
      return { network, capacity, isWatched: room.isWatched, levels, steps, now: now(), forecast: forecast(levels) };
    };
  }

  /**
   * Returns the usage of groups of networks, according to their current grouping. The groups are sorted by allocated addresses, largest
   * first, and then by their oldest network. Deleted networks are not included.
   *
   * @throws PoolError `invalid_request` if the response would have too many steps
   */
  async by(scope: Scope, grouping: Grouping, period: Period): Promise<GroupOfUse[]> {
    this.#core.transactions.local();
    const slicer = new TimeSlicer(scope.isAbandoned);
    const select = () => this.#core.visibility.ordered(scope);
    const sourcesOf = grouping === 'pool' ? poolSourcesOf : networkSourcesOf;
    const nameOf = this.#nameIn(grouping);
    const span = this.#spanOf(period);

    const names = new Set<string | undefined>();
    await slicer.each(select(), (network) => sourcesOf(network).map((source) => names.add(nameOf(source))), LIST);
    const count = names.size * (stepOf(span.step, span.last) - stepOf(span.step, span.first) + 1);
    if (count > Math.max(MAX_STEPS, names.size)) {
      const text =
        `from is too early for steps of one ${span.step}: the response would have ${count} steps, ` +
        `but the limit is ${MAX_STEPS}; use a later from or a larger step`;
      throw new PoolError('invalid_request', text, { field: 'from' });
    }

    const groups = new Map<string | undefined, GroupOfUse>();
    const oldest = new Map<string | undefined, number>();
    for await (const { capacity, steps, createdIn, ...source } of this.#read(scope, select, sourcesOf, span)) {
      const name = nameOf(source);
      const group: GroupOfUse = groups.get(name) ?? {
        name,
        networks: 0,
        step: span.step,
        capacity: 0n,
        steps: [],
        created: new Map(),
      };
      groups.set(name, group);
      group.networks++;
      oldest.set(name, Math.min(oldest.get(name) ?? Infinity, source.network.sequence));
      group.capacity += capacity;
      addUse(group.steps, steps);
      if (createdIn !== undefined) group.created.set(createdIn, (group.created.get(createdIn) ?? 0) + 1);
    }

    const sizeOf = ({ steps }: UseSeries) => steps.at(-1)?.allocated ?? 0;
    const orderOf = ({ name }: GroupOfUse) => oldest.get(name) ?? 0;
    return slicer.sort([...groups.values()], (a, b) => sizeOf(b) - sizeOf(a) || orderOf(a) - orderOf(b));
  }

  /**
   * Reads the history once, and then calculates the usage of each network or pool in turn.
   *
   * @param select returns the networks as they are at the moment of its call
   */
  async *#read(scope: Scope, select: () => readonly Network[], sourcesOf: SourcesOf, span: Span) {
    const { transactions, visibility } = this.#core;
    const slicer = new TimeSlicer(scope.isAbandoned);

    const keys = new Set<string>();
    const ids = new Map<string, number>();
    const own = visibility.within(scope);
    // Include the VRFs, because a network that was split off gets its first addresses from an event of the original network.
    const within = own && { networks: ids, vrfs: own.vrfs };
    const include = (network: Network) => {
      for (const { key } of sourcesOf(network)) keys.add(key);
      if (own) ids.set(network.id, 0);
    };

    const capture = (network: Network) =>
      sourcesOf(network).map(({ key, present }) => ({ key, network, now: present() }));
    const { added } = transactions.local();
    await slicer.each(select(), include, LIST);
    const open = () => {
      // A split, merge, or move may have replaced some networks since they were selected.
      const pool = transactions.local();
      const networks = select();
      if (pool.added > added) for (const network of networks) if (network.sequence >= added) include(network);
      return pool.view(networks, capture);
    };
    const read = await this.#hours.read(keys, open, slicer, within);
    const { first: oldest = span.now, changes, state } = read;

    for (const sources of state) {
      for (const { key, network, now } of sources) {
        const since = visibility.seesSince(scope, network);
        // Skip the hour in which a tenant got the network, because it may include allocations of the previous owner.
        const countedFrom = since > network.created_at ? hourOf(since) + 1 : 0;
        const first = Math.max(span.first, oldest, hourOf(Math.max(since, network.created_at)));
        const steps = useInSteps(now, changes.of(key), span.step, { ...span, first, countedFrom });
        const isNew = stepOf(span.step, first) === stepOf(span.step, hourOf(network.created_at));
        yield { key, network, capacity: now.capacity, steps, createdIn: isNew ? steps[0]?.at : undefined };
        if (slicer.isDue(steps.length * STEP)) await slicer.pause();
      }
      if (slicer.isDue(LIST)) await slicer.pause();
    }
  }

  #spanOf({ from, to, step }: Period): Span {
    const now = this.#core.transactions.now();
    const end = Math.min(to ?? now, now);
    const begin = from ?? end - 30 * DAY_MS;
    if (begin > end) {
      throw new PoolError('invalid_request', 'from must be before to, and not in the future', { field: 'from' });
    }
    return {
      step: step ?? (end - begin > 7 * DAY_MS ? 'day' : 'hour'),
      first: hourOf(begin),
      last: hourOf(end),
      now: hourOf(now),
    };
  }

  #nameIn(grouping: Grouping): (source: Pick<UsageSource, 'key' | 'network'>) => string | undefined {
    const { tenants } = this.#core;
    if (grouping === 'network' || grouping === 'pool') return ({ key }) => key;
    if (grouping === 'vrf') return ({ network }) => network.vrf;
    if (grouping === 'tenant') return ({ network }) => tenants.nameOf(network);
    const field = FIELDS.find((name) => name === grouping);
    if (field) return ({ network }) => network.settings.meta?.[field];
    const key = grouping.slice('label:'.length);
    return ({ network }) => {
      const labels = network.settings.meta?.labels ?? {};
      return Object.hasOwn(labels, key) ? labels[key] : undefined;
    };
  }
}
