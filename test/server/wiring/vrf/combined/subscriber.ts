import assert from 'node:assert/strict';
import type { Event } from '../../../../../src/api/schemas/events.ts';
import { EventViews } from '../../../../../src/server/event-view.ts';
import type { Recorded } from '../../../../../src/core/store/history.ts';
import type { TestApp } from '../../../../support/app.ts';
import { SCOPE } from '../../../../support/service.ts';
import { EVERY_TURN, until } from '../../../../support/until.ts';
import { type Holding, meet } from './model.ts';
import type { Space } from './space.ts';

type Known = Pick<Holding, 'id' | 'vrf' | 'first' | 'size' | 'owner'> & { hostname: unknown };

/** A program that knows nothing but the published events, and keeps its own list of allocations. */
export class Subscriber {
  readonly allocations = new Map<string, Known>();
  readonly #space: Space;
  readonly #views = new EventViews();
  readonly #arrived: Recorded[] = [];
  #newest: string | undefined;

  constructor(space: Space) {
    this.#space = space;
  }

  /** Follows the live events of a node from now on. */
  follow({ events }: TestApp): void {
    this.#newest = events.newest();
    events.subscribe(events.selects(SCOPE, {}), undefined, {
      name: 'test',
      receive: (found) => void this.#arrived.push(...found),
      ended: () => undefined,
    });
  }

  /** Takes the live events that have been committed so far. @returns their types */
  async catchUp({ events }: TestApp): Promise<string[]> {
    const newest = events.newest();
    if (newest === this.#newest) return [];
    this.#newest = newest;
    await until(() => this.#arrived.at(-1)?.id === newest, EVERY_TURN);
    const arrived = this.#arrived.splice(0);
    for (const recorded of arrived) this.#receive(this.#views.view(recorded));
    return arrived.map(({ event }) => event.type);
  }

  /** Takes all stored events instead. */
  async replay({ events }: TestApp): Promise<void> {
    for await (const recorded of events.list(events.selects(SCOPE, {}), {})) this.#receive(this.#views.view(recorded));
  }

  #receive({ type, vrf, resource, data }: Event): void {
    const id = String(data.id);
    if (type === 'networks_reshaped' && typeof data.to_vrf === 'string') {
      const network = { ...this.#space.block(resource), vrf: String(data.from_vrf) };
      for (const each of this.allocations.values()) if (meet(each, network)) each.vrf = data.to_vrf;
    }
    if (!['ip_allocated', 'ip_updated', 'ip_adopted', 'ip_released'].includes(type)) return;
    const known = this.allocations.get(id);
    assert.equal(known === undefined, type === 'ip_allocated', `${type} of the allocation ${id}`);
    const { hostname = null } = data;
    if (type === 'ip_updated' && hostname !== known?.hostname) {
      assert.deepEqual(data.before, { hostname: known?.hostname });
    }
    const owner = `${String(data.vm_id)}/${String(data.nic)}`;
    if (type === 'ip_released') this.allocations.delete(id);
    else this.allocations.set(id, { ...this.#space.block(resource), id, vrf: vrf ?? '', owner, hostname });
  }
}
