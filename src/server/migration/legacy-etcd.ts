import { PoolError } from '../../base/errors.ts';
import { Delivery } from '../../core/store/delivered.ts';
import type { EtcdClient } from '../../features/cluster/etcd/client.ts';
import { EtcdEngine, LAYOUT } from '../../features/cluster/etcd/engine.ts';
import { type LegacyHistory, LegacyKeys } from './legacy-keys.ts';
import type { Past } from '../../core/store/history.ts';
import { formatPosition } from '../../core/store/position.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import type { DocumentView } from '../../features/cluster/log/engine.ts';
import { NODE, textIn } from '../../features/cluster/log/names.ts';
import type { ClusterOrigin, ClusterSource } from './cluster-state.ts';

/** The prefix of the legacy nodes' fence keys. Every commit of such a node requires its key, and the node exits when the key is gone. */
export const LEGACY_FENCE = 'fence/';
/** The key that every commit of a legacy node updates. */
const HEAD = 'head';

/** The data of a cluster in the legacy layout of etcd, as the source of a backup, a migration, or a conversion. Only reads. */
export class LegacyEtcd implements ClusterSource {
  readonly place: string;
  readonly #client: EtcdClient;
  readonly #engine: EtcdEngine;
  /** The revision of the last {@link read}. */
  #read = Number.POSITIVE_INFINITY;

  constructor(client: EtcdClient, prefix: string) {
    this.place = `etcd at ${prefix}`;
    this.#client = client;
    this.#engine = new EtcdEngine(client, prefix);
  }

  /** Whether the prefix has legacy data that is not converted yet, or not completely. */
  async isPresent(): Promise<boolean> {
    const view = await this.#engine.view();
    const mark = await view.get(LAYOUT.key);
    if (mark) return mark.value.toString() === LAYOUT.converting;
    const found = await Promise.all([view.get(HEAD), view.get('moved'), view.list(LEGACY_FENCE)]);
    return found.flat().some((document) => document !== undefined);
  }

  /** @throws PoolError `data_corrupt` */
  async read(reducers: Reducers): Promise<ClusterOrigin & { readonly past: Past }> {
    const { position } = await this.#engine.view();
    const keys = new LegacyKeys(this.#client, this.#engine.prefix, position);
    for await (const events of keys.state()) {
      for (const event of events) {
        const violation = reducers.admit(event);
        if (violation !== undefined) throw new PoolError('data_corrupt', `${this.place}: ${violation}`);
      }
    }
    const history = await keys.history();
    this.#read = position;
    return {
      position: formatPosition(history.commits),
      history: { after: () => deliveriesOf(history) },
      past: pastOf(history),
    };
  }

  /** Whether a node has committed something since {@link read}. */
  async hasChanged(): Promise<boolean> {
    const head = await (await this.#engine.view()).get(HEAD);
    return head !== undefined && head.position > this.#read;
  }

  /** The nodes that run, or were killed within the last 15 seconds. */
  async nodes(): Promise<string[]> {
    const view = await this.#engine.view();
    // Once the layout mark exists, ignore the registrations: nodes of the current version register under the same prefix.
    return (await view.get(LAYOUT.key)) ? [] : namesIn(view, NODE, 0);
  }

  async refuseLive(): Promise<void> {
    const started = await namesIn(await this.#engine.view(), LEGACY_FENCE, this.#read);
    const nodes = [...new Set([...(await this.nodes()), ...started])];
    if (nodes.length === 0) return;
    const text = `An older ippool is running on ${this.place} as node ${nodes.join(', ')}: nothing was changed. Stop all of its nodes first`;
    throw new PoolError('data_locked', text, { nodes });
  }
}

/** Returns the IDs of the nodes whose document under `prefix` was written after the position `since`. */
async function namesIn(view: DocumentView, prefix: string, since: number): Promise<string[]> {
  return (await view.list(prefix)).filter(({ position }) => position > since).map(({ name }) => textIn(prefix, name));
}

async function* deliveriesOf(history: LegacyHistory): AsyncIterable<Delivery> {
  let position = 0;
  for await (const page of history.pages()) for (const events of page) yield new Delivery(++position, 'replay', events);
}

function pastOf(history: LegacyHistory): Past {
  return {
    last: history.events,
    count: history.events,
    read: async (receive) => {
      for await (const page of history.pages()) await receive(page.map((events) => ({ events })));
    },
  };
}
