import { setImmediate as nextTurn } from 'node:timers/promises';
import { Draw, type KnownNetwork, type World } from './draw.ts';
import { type History, isSuccess } from './history.ts';
import { type Node, secretOf } from './node.ts';
import type { Mix } from './operations/mix.ts';
import type { Operation, Request } from './operations/operation.ts';

/** How many IDs of allocations the clients remember. */
const REMEMBERED = 10;
/** Routes after which the list of networks is probably out of date. */
const CHANGES_NETWORKS =
  /networks$|DELETE .*\{network\}$|restore|children|split|merge|resize|move|apply|prefixes(?:\/\{id\})?$/;

/** Sends one request at a time to one node. */
export class Client {
  readonly #node: Node;
  readonly #history: History;
  readonly #draw: Draw;

  constructor(seed: number, node: Node, world: World, history: History) {
    this.#node = node;
    this.#history = history;
    this.#draw = new Draw(seed, world, async (url) => {
      const answer = await history.send(node, { method: 'GET', url });
      return isSuccess(answer) ? answer.body : undefined;
    });
  }

  async run(mix: Mix, count: number): Promise<void> {
    const draw = this.#draw;
    for (let left = count; left > 0; left--) {
      for (let turns = draw.below(3); turns > 0; turns--) await nextTurn();
      await this.perform(mix.draw(draw));
      if (draw.chance(0.01)) await this.learnNetworks();
    }
  }

  async learnNetworks(): Promise<void> {
    const listed: (KnownNetwork & { kind: string })[] = (await this.#draw.read('/api/v1/networks')) ?? [];
    const networks = listed.filter(({ kind }) => kind === 'network');
    // Networks of one family come first, so that most requests meet in two that can be renumbered into each other.
    networks.sort((a, b) => Number(a.cidr.includes(':')) - Number(b.cidr.includes(':')));
    if (networks.length > 0) this.#draw.world.networks = networks;
  }

  async perform({ route, request: make }: Operation): Promise<void> {
    const request = await make(this.#draw);
    if (!request || request.path?.includes(undefined)) return;
    const exchange = await this.#history.send(this.#node, callOf(route, request), route, request);
    const { allocations } = this.#draw.world;
    for (const { id } of exchange.granted) if (id && !allocations.includes(id)) allocations.unshift(id);
    const gone = exchange.status === 404 ? allocations.indexOf(String(request.path?.[0])) : -1;
    if (gone >= 0) allocations.splice(gone, 1);
    allocations.splice(REMEMBERED);
    if (isSuccess(exchange) && CHANGES_NETWORKS.test(route)) await this.learnNetworks();
  }
}

function callOf(route: string, { path = [], query = {}, headers, body, token }: Request) {
  const [method = '', template = ''] = route.split(' ');
  const values = [...path];
  const pairs = Object.entries(query).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]));
  const url = template.replaceAll(/\{\w+\}/g, () => encodeURIComponent(values.shift()!));
  return {
    method,
    url: pairs.length === 0 ? url : `${url}?${new URLSearchParams(pairs)}`,
    headers: { ...(token && { authorization: `Bearer ${secretOf(token)}` }), ...headers },
    body,
  };
}
