import {
  type Device,
  type Guest,
  MAX_AGE,
  MAX_SIGHTINGS,
  type Seen,
  type SightingReport,
} from '../../api/schemas/sightings.ts';
import type { Survey } from './survey.ts';

/** How often an unchanged sighting is reported again, and a quiet device is probed; milliseconds. */
export const REPEAT_MS = 900_000;
/** A device is gone when it has missed so many probes in a row. */
const MAX_MISSES = 4;
const MAX_PROBES = 512;
const MAX_CHECKS = 1024;

type Report = Required<SightingReport>;
type Surveyed = Pick<Survey, 'evidence' | 'guests'>;

/** A device that the service has asked about. */
interface Check {
  readonly device: Device;
  readonly askedAt: number;
  misses: number;
}

/** Remembers what the service knows, and decides what to report and whom to probe. Times are milliseconds since any fixed time. */
export class Ledger {
  readonly #reportedAt = new Map<string, number>();
  readonly #probedAt = new Map<string, number>();
  readonly #checks = new Map<string, Check>();

  /** What does not fit into one report is still news for the next. */
  news({ evidence, guests }: Surveyed, now: number): Report {
    for (const times of [this.#reportedAt, this.#probedAt])
      for (const [key, at] of times) if (now - at >= REPEAT_MS) times.delete(key);
    const seen = new Map<string, Seen>();
    for (const { isTrusted, ...each } of evidence) {
      const key = keyOf(each);
      const check = this.#checks.get(key);
      if (check && isTrusted) check.misses = 0;
      const isNews = check ? now - each.age * 1000 > check.askedAt : !this.#reportedAt.has(key);
      if (isNews && each.age <= (seen.get(key)?.age ?? MAX_AGE)) seen.set(key, each);
    }
    const gone = [...this.#checks].filter(([key, { misses }]) => misses >= MAX_MISSES && !seen.has(key));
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
    for (const each of [...seen, ...gone]) this.#checks.delete(keyOf(each));
    for (const device of check)
      if (!this.#checks.has(keyOf(device)) && this.#checks.size < MAX_CHECKS)
        this.#checks.set(keyOf(device), { device, askedAt: now, misses: 0 });
  }

  /** The devices that the service has asked about, and then those whose last sign of life is too old to report. */
  toProbe({ evidence }: Surveyed): Device[] {
    const isDue = (key: string) => !this.#reportedAt.has(key) && !this.#probedAt.has(key) && !this.#checks.has(key);
    const quiet = evidence.filter((each) => each.age > MAX_AGE && isDue(keyOf(each)));
    return [...[...this.#checks.values()].map(({ device }) => device), ...quiet].slice(0, MAX_PROBES);
  }

  probed(devices: readonly Device[], now: number): void {
    for (const key of devices.map(keyOf)) {
      this.#probedAt.set(key, now);
      const check = this.#checks.get(key);
      if (check) check.misses++;
    }
  }
}

function keyOf({ vrf, mac, ip = '' }: Guest & { readonly ip?: string }): string {
  return `${vrf} ${mac} ${ip}`;
}
