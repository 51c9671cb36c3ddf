import type { Random } from '../../../../faults/random.ts';
import { EngineError } from '../../../../../src/features/cluster/log/engine.ts';
import { type Weather } from '../memory-engine.ts';
import type { Process, VirtualTime } from './virtual-time.ts';

/** How often something goes wrong; from 0 to 1. */
export interface Climate {
  /** A request or a response is lost: its sender gets an error after a while. */
  lost: number;
  /** Something takes up to two seconds. */
  slow: number;
  /** A copy of a change arrives later, up to a minute. */
  copied: number;
}

const TIMEOUT_MS = 2000;

/** The network between a process and the store. */
export class StormyWeather implements Weather {
  readonly #time: VirtualTime;
  readonly #process: Process;
  readonly #random: Random;
  readonly #climate: Climate;

  constructor(time: VirtualTime, process: Process, random: Random, climate: Climate) {
    this.#time = time;
    this.#process = process;
    this.#random = random;
    this.#climate = climate;
  }

  pass(what: 'request' | 'response' | 'read' | 'delivery'): Promise<void> {
    const isLost = this.#random.next() < (what === 'delivery' ? this.#climate.lost / 20 : this.#climate.lost);
    const delay =
      this.#random.next() < this.#climate.slow ? this.#random.below(TIMEOUT_MS) : 0.2 + this.#random.next() * 2;
    return new Promise((resolve, reject) => {
      if (isLost) this.#time.after(this.#process, TIMEOUT_MS, () => reject(new EngineError('unknown', 'simulated')));
      // A request that was sent arrives, whatever becomes of its sender.
      else this.#time.after(what === 'request' ? undefined : this.#process, delay, resolve);
    });
  }

  copy(): number | undefined {
    if (this.#random.next() >= this.#climate.copied) return undefined;
    return this.#random.below(this.#random.pick([10, 3000, 60_000]));
  }
}
