import {
  type Device,
  type Guest,
  MAX_AGE,
  MAX_SIGHTINGS,
  type Seen,
  type SightingReport,
} from '../../../../api/schemas/sightings.ts';
import { DAY_MS } from '../../../../base/time-units.ts';
import type { Survey } from './survey.ts';

/** How often an unchanged sighting is reported again, and a quiet device is probed; milliseconds. */
export const REPEAT_MS = 900_000;
/** A device is gone when it has been silent for longer than a reboot takes; milliseconds. */
const SILENCE_MS = 1_800_000;
/** A device also must have missed this many probes in a row to count as gone. */
const MAX_MISSES = 4;
/** For how long, and how often, a device that has gone is still probed; milliseconds. */
const WATCH_MS = DAY_MS;
const WATCH_INTERVAL_MS = 300_000;
const MAX_DEPARTED = 1024;
const MAX_PROBES = 512;
const MAX_CHECKS = 1024;

type Report = Required<SightingReport>;
type Surveyed = Pick<Survey, 'evidence' | 'guests'>;

/** A device that the service has asked about. */
interface Check {
  readonly device: Device;
  readonly askedAt: number;
  silentSince: number;
  misses: number;
}

/** A device that was reported as gone. It may return without ever talking to this host. */
interface Departure {
  readonly device: Device;
  readonly goneAt: number;
  probedAt: number;
}

/**
 * Tracks which devices were reported to the service, and decides what to report and probe next. Times are milliseconds since any fixed
 * time.
 */
export class Ledger {
  readonly #reportedAt = new Map<string, number>();
  readonly #probedAt = new Map<string, number>();
  readonly #checks = new Map<string, Check>();
  /** The devices that were reported as gone, the oldest first. */
  readonly #departed = new Map<string, Departure>();

  /** Returns the next report. Anything that does not fit into it is returned by a later call. */
  news({ evidence, guests }: Surveyed, now: number): Report {
    for (const times of [this.#reportedAt, this.#probedAt]) {
      for (const [key, at] of times) if (now - at >= REPEAT_MS) times.delete(key);
    }
    for (const [key, { goneAt }] of this.#departed) {
      if (now - goneAt >= WATCH_MS || this.#departed.size > MAX_DEPARTED) this.#departed.delete(key);
    }

    const seen = new Map<string, Seen>();
    for (const { isTrusted, ...each } of evidence) {
      const key = keyOf(each);
      const check = this.#checks.get(key);
      if (check && isTrusted) {
        check.misses = 0;
        check.silentSince = now;
      }
      const isNews = check ? now - each.age * 1000 > check.askedAt : !this.#reportedAt.has(key);
      if (isNews && each.age <= (seen.get(key)?.age ?? MAX_AGE)) seen.set(key, each);
    }

    const gone = [...this.#checks].filter(
      ([key, { misses, silentSince }]) => misses >= MAX_MISSES && now - silentSince >= SILENCE_MS && !seen.has(key),
    );
    return {
      seen: [...seen.values()].slice(0, MAX_SIGHTINGS),
      gone: gone.slice(0, MAX_SIGHTINGS).map(([, { device }]) => device),
      guests: guests.filter((guest) => !this.#reportedAt.has(keyOf(guest))).slice(0, MAX_SIGHTINGS),
    };
  }

  /** Call it when the service has accepted a report. @param check the devices that it has asked about */
  reported({ seen, gone, guests }: Report, check: readonly Device[], now: number): void {
    for (const each of [...seen, ...guests]) this.#reportedAt.set(keyOf(each), now);
    for (const each of gone) this.#reportedAt.delete(keyOf(each));
    for (const key of [...seen, ...gone].map(keyOf)) {
      this.#checks.delete(key);
      this.#departed.delete(key);
    }
    for (const device of gone) this.#departed.set(keyOf(device), { device, goneAt: now, probedAt: now });
    for (const device of check) {
      if (!this.#checks.has(keyOf(device)) && this.#checks.size < MAX_CHECKS) {
        this.#checks.set(keyOf(device), { device, askedAt: now, silentSince: now, misses: 0 });
      }
    }
  }

  /**
   * Returns the devices to probe, in order: those that the service has asked about, those that have gone, and those whose last sighting is
   * too old to report.
   */
  toProbe({ evidence }: Surveyed, now: number): Device[] {
    const isDue = (key: string) => !this.#reportedAt.has(key) && !this.#probedAt.has(key) && !this.#checks.has(key);
    const quiet = evidence.filter((each) => each.age > MAX_AGE && isDue(keyOf(each)));
    // Sort by misses, so that devices that stay silent do not crowd out those that the service has just asked about.
    const checks = [...this.#checks.values()].sort((a, b) => a.misses - b.misses);
    const departed = [...this.#departed.values()].filter(({ probedAt }) => now - probedAt >= WATCH_INTERVAL_MS);
    return [...[...checks, ...departed].map(({ device }) => device), ...quiet].slice(0, MAX_PROBES);
  }

  probed(devices: readonly Device[], now: number): void {
    for (const key of devices.map(keyOf)) {
      this.#probedAt.set(key, now);
      const check = this.#checks.get(key);
      if (check) check.misses++;
      const departure = this.#departed.get(key);
      if (departure) departure.probedAt = now;
    }
  }
}

function keyOf({ vrf, mac, ip = '' }: Guest & { readonly ip?: string }): string {
  return `${vrf} ${mac} ${ip}`;
}
