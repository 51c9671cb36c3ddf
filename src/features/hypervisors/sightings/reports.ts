import { AGENTS, LAPSE_MS } from '../../observed/agents.ts';
import { decideSetProvider } from '../../observed/decide.ts';
import { PUSH } from '../../observed/events.ts';
import { isPin } from '../../observed/pins.ts';
import { FORGET_MS, SEEN_MS } from '../../observed/reading.ts';
import type { Sighting } from '../../observed/source.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { nextSlice, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { forget, listingEventsOf } from './edits.ts';
import { Intake, type SeenDevice, type SightedDevice, type SightedGuest, type Witness } from './intake.ts';
import type { SightingOptions } from './options.ts';
import { pinEditsOf, type ReportedPins } from './pins.ts';
import { awaitsReturn, findSpot, isManaged } from './spot.ts';

const SELF: Scope = { actor: 'ippool', requestId: 'sightings' };
const SPEC = { provider: AGENTS, provider_type: PUSH, settings: {} } as const;
/** The maximum number of sightings in one commit, so that the commit fits into one record of a cluster's log. */
const BATCH = 200;
/** How many stored devices a host is asked to look for at a time. */
const MAX_CHECKS = 256;
/** How often old sightings are removed; milliseconds. */
const EXPIRY_MS = 300_000;

interface Report {
  readonly seen: readonly SeenDevice[];
  readonly gone: readonly SightedDevice[];
  readonly guests: readonly SightedGuest[];
}

/** Stores new sightings from the reports of agents, and removes expired sightings. */
export class SightingReports {
  readonly #options: SightingOptions;
  #expiredAt = 0;

  constructor(options: SightingOptions) {
    this.#options = options;
  }

  /**
   * Records a report, and is safe to repeat. A large report takes several commits; if one fails, the earlier commits stay in effect.
   *
   * @param networks the networks that the host serves; the caller has checked that the scope may act for the host
   *
   * @returns the devices that the host should look for
   */
  async record(
    scope: Scope,
    host: string,
    networks: readonly Network[],
    { seen, gone, guests }: Report,
  ): Promise<SightedDevice[]> {
    const { ownerChanges, now } = this.#options;
    const witness = { host, networks: new Set(networks), at: now() };
    ownerChanges.follow(witness.at);
    await this.#take(scope, witness, gone, (intake, each) => intake.gone(each));
    const unsure = await this.#take(scope, witness, seen, (intake, each) => intake.seen(each));
    const leased = seen.filter(({ source }) => source === 'lease');
    const local = [...guests, ...leased].flatMap(({ vrf, mac }) =>
      [...witness.networks].filter((network) => network.vrf === vrf).map((network) => ({ network, mac })),
    );
    await this.#take(scope, witness, local, (intake, { network, mac }) => intake.guest(network, mac));
    return [...unsure, ...this.#checksFor(witness)];
  }

  /** Replaces a host's pins in the reported networks. The caller has checked that the scope may act for the host. */
  async recordPins(scope: Scope, host: string, reports: readonly ReportedPins[]): Promise<void> {
    const { observed, changes, now } = this.#options;
    // The edits stay valid if the pins change meanwhile, because forgetting or renewing an unknown pin does nothing.
    const edits = pinEditsOf(observed.pins, host, reports, now());
    try {
      for (let first = 0; first < edits.length; first += BATCH) {
        if (first > 0) await nextSlice();
        await changes.run(scope, (origin) => [
          ...decideSetProvider(observed, SPEC, origin),
          ...listingEventsOf(edits.slice(first, first + BATCH), origin.at),
        ]);
      }
    } catch (error) {
      // A lack of room must not fail the host's report, on which all its starts depend. The next report tries again.
      if (!(error instanceof PoolError) || !['storage_full', 'provider_conflict'].includes(error.code)) throw error;
    }
  }

  /** Call it every few seconds. @param isLeader whether this node removes the sightings that have lapsed */
  async expire(isLeader: boolean): Promise<void> {
    const { observed, changes, ownerChanges } = this.#options;
    const now = this.#options.now();
    if (observed.hasAddresses) ownerChanges.follow(now);
    if (!isLeader || Math.abs(now - this.#expiredAt) < EXPIRY_MS) return;
    this.#expiredAt = now;
    const old: Sighting[] = [];
    for (const { sightings } of observed.sources.get(AGENTS)?.listings.values() ?? []) {
      await new TimeSlicer().each([...sightings.values()], (each) => {
        const isOld = now - each.seen_at >= (each.resource.tags?.expected === 'yes' ? FORGET_MS : LAPSE_MS);
        if (isOld && (isPin(each) || !this.#isStillNeeded(each))) old.push(each);
      });
    }
    while (old.length > 0) {
      const batch = old.splice(-BATCH);
      await changes.run(SELF, ({ at }) =>
        listingEventsOf(batch.filter((each) => observed.find(each.key) === each).map(forget), at),
      );
    }
  }

  #isStillNeeded({ region, resource }: Sighting): boolean {
    const spot = resource.kind === 'address' ? findSpot(this.#options.pool, region, resource.ip) : undefined;
    return spot !== undefined && awaitsReturn(spot);
  }

  /** Passes the items of a report to an {@link Intake}, and commits its edits. @returns the devices in {@link Intake.unsure} */
  async #take<T>(
    scope: Scope,
    witness: Witness,
    all: readonly T[],
    add: (intake: Intake, each: T) => void,
  ): Promise<SightedDevice[]> {
    const { observed, changes } = this.#options;
    const unsure: SightedDevice[] = [];
    for (let first = 0; first < all.length; first += BATCH) {
      await nextSlice();
      const decide = () => {
        const intake = new Intake(this.#options, witness);
        for (const each of all.slice(first, first + BATCH)) add(intake, each);
        return intake;
      };
      // A report that changes nothing does not wait for the mutex.
      let intake = decide();
      if (intake.edits.length > 0) {
        await changes.run(scope, (origin) => {
          intake = decide();
          return [...decideSetProvider(observed, SPEC, origin), ...listingEventsOf(intake.edits, origin.at)];
        });
      }
      unsure.push(...intake.unsure);
    }
    return unsure;
  }

  /**
   * Returns the devices that a host should look for: the unexpected devices that it reported or that no host has confirmed recently,
   * oldest first, and then the previous owners of addresses.
   */
  #checksFor({ host, networks, at }: Witness): SightedDevice[] {
    const { pool, observed, ownerChanges } = this.#options;
    return [...observed.unexpected]
      .filter(({ region, resource: { ip, tags }, seen_at }) => {
        const spot = tags.host === host || at - seen_at > 2 * SEEN_MS ? findSpot(pool, region, ip) : undefined;
        return spot && networks.has(spot.network) && isManaged(spot);
      })
      .sort((a, b) => a.seen_at - b.seen_at)
      .slice(0, MAX_CHECKS)
      .concat(ownerChanges.takeEvicted(host))
      .map(({ region, resource: { ip, mac } }) => ({ vrf: region, ip, mac }));
  }
}
