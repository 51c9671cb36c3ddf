import { Mutex } from 'async-mutex';
import { type Diff, diff } from '../../drift/diff/diff.ts';
import type { DiffInput, Drift } from '../../drift/diff/drift.ts';
import { DRIFT_SEVERITY_ORDER } from '../../../observed/kind.ts';
import { enclosingNetwork } from '../../../../base/net/cidr.ts';
import { nextSlice, TimeSlicer } from '../../../../base/timing/time-slicer.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import type { Core } from '../../../../core/engine/core.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';

/** A drift with its sort key, which lets the next page continue the list even from a newer report. */
export interface PositionedDrift {
  readonly drift: Drift;
  readonly position: string;
}

interface Report extends Diff {
  readonly position: string;
  /** The number of reports that were started before this one. */
  readonly number: number;
  /** Milliseconds since 1970. */
  readonly at: number;
  critical?: readonly Drift[];
  listed?: Promise<readonly PositionedDrift[]>;
}

/** How long a report is reused while nothing is committed, in milliseconds. It must expire, because a cool-down ends without an event. */
const FRESH_MS = 60_000;
/** The pause after each step of a background diff while other requests are committing, in milliseconds. */
const REST_MS = 10;
/** The cost of computing one drift's position, in steps of the time slicer. */
const POSITION = 16;

/** Computes one diff at a time, in steps between other requests, and caches the last report. It does not filter by scope. */
export class DriftReports {
  readonly #core: Core;
  readonly #input: DiffInput;
  readonly #mutex = new Mutex();
  #last: Report | undefined;
  #begun = 0;
  #waiting = 0;

  constructor(core: Core, input: DiffInput) {
    this.#core = core;
    this.#input = input;
  }

  /** The most recent diff, or undefined before the first one. */
  get last(): Diff | undefined {
    return this.#last;
  }

  /** The critical drifts of the most recent diff. They are usually a small part of all drifts. */
  get lastCritical(): readonly Drift[] {
    const last = this.#last;
    return last ? (last.critical ??= last.drifts.filter(({ severity }) => severity === 'critical')) : [];
  }

  /** Returns a report that reflects everything committed before the call. Concurrent callers share one report. */
  async latest(scope?: Scope): Promise<Report> {
    this.#waiting++;
    return this.inBackground(scope).finally(() => this.#waiting--);
  }

  /** Like {@link latest}, but leaves most of the CPU time to allocations, and so may take much longer. */
  async inBackground(scope?: Scope): Promise<Report> {
    const { transactions, position } = this.#core;
    await transactions.latest(scope);
    const number = this.#begun;
    const now = position();
    return this.#mutex.runExclusive(async () => {
      const last = this.#last;
      if (last && (last.number >= number || (last.position === now && transactions.now() < last.at + FRESH_MS))) {
        return last;
      }
      return (this.#last = await this.#compute());
    });
  }

  /** All drifts: the most severe first, and then by VRF and address. */
  async list(scope?: Scope): Promise<readonly PositionedDrift[]> {
    return this.#listed(await this.latest(scope));
  }

  /** Like {@link list}, for a subsequent page. It reuses the last report, which may be as old as the first page. */
  async listAgain(scope?: Scope): Promise<readonly PositionedDrift[]> {
    return this.#listed(this.#last ?? (await this.latest(scope)));
  }

  #listed(report: Report): Promise<readonly PositionedDrift[]> {
    return (report.listed ??= this.#sort(report.drifts));
  }

  async #compute(): Promise<Report> {
    const { transactions, position } = this.#core;
    const facts = { position: position(), number: this.#begun++, at: transactions.now() };
    const steps = diff(this.#input);
    for (let before = facts.position; ;) {
      const { done, value } = steps.next();
      if (done) return { ...value, ...facts };
      const isBusy = before !== position();
      before = position();
      if (isBusy && this.#waiting === 0) await sleep(REST_MS);
      else await nextSlice();
    }
  }

  async #sort(drifts: readonly Drift[]): Promise<PositionedDrift[]> {
    const slicer = new TimeSlicer();
    const listed: PositionedDrift[] = [];
    await slicer.each(drifts, (drift) => listed.push({ drift, position: positionOf(drift) }), POSITION);
    return slicer.sort(listed, (a, b) => (a.position < b.position ? -1 : 1));
  }
}

/**
 * Returns a sort key that is compared as a string. Within one severity and VRF, a container sorts before its networks, and a network
 * before its addresses.
 */
function positionOf({ severity, vrf, subject, id }: Drift): string {
  const cidr = enclosingNetwork(subject.includes('/') ? subject : `${subject}/${subject.includes(':') ? 128 : 32}`);
  const address = cidr?.base.toString(16).padStart(cidr.family === 4 ? 8 : 32, '0');
  return [DRIFT_SEVERITY_ORDER.indexOf(severity), vrf, cidr?.family, address, 100 + (cidr?.prefixLength ?? 0), id].join(
    ' ',
  );
}
