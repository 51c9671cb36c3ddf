import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import type { History, Recorded } from '../../../src/core/store/history.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { NOW } from '../../support/app.ts';
import { ELSEWHERE } from '../../support/service.ts';

/** Far more than the buffers between the server and a client that does not read. */
export const MANY = 30_000;
const EVENT: PoolEvent = { type: 'ip_released', ip: '10.0.0.1', vm_id: 'x'.repeat(1000), ...ELSEWHERE };

/** A store with a long history that may fail. It records how much was read, and whether the reader has finished. */
export class LongStore extends MemoryStore implements MemoryStore {
  read = 0;
  isOpen = false;
  readonly #failsAt: number;

  constructor(failsAt = Number.POSITIVE_INFINITY) {
    super();
    this.#failsAt = failsAt;
  }

  override get history(): History {
    const search = async function* (this: LongStore): AsyncGenerator<Recorded> {
      this.isOpen = true;
      this.read = 0;
      try {
        while (this.read < MANY) {
          if (this.read === this.#failsAt) throw new Error('EIO: i/o error, read');
          yield await Promise.resolve({ id: String(MANY - this.read++), event: { ...EVENT, at: NOW } });
        }
      } finally {
        this.isOpen = false;
      }
    };
    const { history } = new MemoryStore();
    return Object.assign(history, { search: () => search.call(this), isId: () => true });
  }
}
