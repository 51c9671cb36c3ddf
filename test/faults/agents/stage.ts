import { type Process, VirtualTime } from '../../features/cluster/log/simulation/virtual-time.ts';
import { Random } from '../random.ts';

export type { Process };

/** The true time at which each seed begins; milliseconds since 1970. */
export const START = Date.UTC(2030, 0, 1);

export interface Line {
  /** Virtual milliseconds. */
  readonly at: number;
  /** A `fault` concerns every VM. A `step` is something that a user or a guest does. */
  readonly kind: 'fault' | 'step' | 'detail';
  readonly text: string;
}

export interface Failure {
  readonly kind: string;
  readonly problem: string;
  /** The names of the VMs, and the addresses, whose lines the short trace shows. */
  readonly about: readonly string[];
}

export function newProcess(): Process {
  return { isKilled: false, suspendedUntil: 0 };
}

/** What all parts of one seed share: time, chance, the trace, and the verdict. */
export class Stage {
  readonly time = new VirtualTime();
  readonly random: Random;
  /** The process that ends faults. */
  readonly repairs = newProcess();
  readonly lines: Line[] = [];
  readonly counts = new Map<string, number>();
  /** Whether the hosts enforce the port filter. */
  hasFilter = false;
  /** While it is true, no further step begins. */
  isPaused = false;
  /** The first one, which ends the seed. */
  failure: Failure | undefined;

  constructor(seed: number) {
    this.random = new Random(Math.imul(seed, 0x9e3779b1));
  }

  chance(probability: number): boolean {
    return this.random.next() < probability;
  }

  between(least: number, most: number): number {
    return least + this.random.below(most - least + 1);
  }

  /** Undefined for an empty list. */
  any<T>(items: readonly T[]): T | undefined {
    return items[this.random.below(items.length)];
  }

  /** The caller continues as that process, and therefore never if it is killed meanwhile. */
  wait(ms: number, process?: Process): Promise<void> {
    return new Promise((resolve) => this.time.after(process, ms, resolve));
  }

  /** @returns whether it became true in time */
  async until(isTrue: () => boolean | Promise<boolean>, limitMs: number, everyMs = 500): Promise<boolean> {
    for (const end = this.time.now + limitMs; !(await isTrue()); await this.wait(everyMs)) {
      if (this.time.now >= end) return false;
    }
    return true;
  }

  /** Runs a step during which no other one begins. */
  async alone<T>(work: () => Promise<T>): Promise<T> {
    this.isPaused = true;
    try {
      return await work();
    } finally {
      this.isPaused = false;
    }
  }

  note(kind: Line['kind'], text: string): void {
    if (!this.failure) this.lines.push({ at: this.time.now, kind, text });
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }

  fail(kind: string, problem: string, ...about: string[]): void {
    this.failure ??= { kind, problem, about };
  }

  /** Lets work go on in the background. An error in it fails the seed. */
  spawn(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.fail('crash', (error as Error).stack ?? String(error)));
  }
}
