import { seededRandom } from '../../support/site.ts';

/** Choices that a seed repeats. */
export class Dice {
  readonly next: () => number;

  /** @param seed a whole number from 0 to 2^32 */
  constructor(seed: number) {
    this.next = seededRandom(seed);
    for (let i = 0; i < 3; i++) this.next(); // neighbouring seeds begin alike
  }

  /** A whole number from 0 to below a limit. */
  below(limit: number): number {
    return Math.floor(this.next() * limit);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }

  /** A value, or undefined as often. */
  maybe<T>(make: () => T): T | undefined {
    return this.chance(0.5) ? make() : undefined;
  }
}
