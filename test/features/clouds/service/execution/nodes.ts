import assert from 'node:assert/strict';
import { reducersWithStates } from '../../../../../src/server/wiring/reducers.ts';
import type { ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { type Proposal, proposalEndOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import { AddressSpace } from '../../../../../src/core/pool/address-space.ts';
import type { Provider } from '../../../../../src/features/clouds/provider/provider.ts';
import type { ProviderCall, ProviderWriter } from '../../../../../src/features/clouds/provider/writer.ts';
import { Clock } from '../../../../../src/core/engine/time/clock.ts';
import { useCases } from '../../../../../src/server/use-cases.ts';
import { type Deliver, Delivery } from '../../../../../src/core/store/delivered.ts';
import type { DomainEvent } from '../../../../../src/core/store/reducers.ts';
import { MemoryStore } from '../../../../../src/core/store/memory.ts';
import { NOW } from '../../../../support/app.ts';
import { feedOf } from '../../../../support/feed.ts';
import { SCOPE } from '../../../../support/service.ts';
import { seededRandom } from '../../../../support/site.ts';

/** A moment in the life of a node, such as `before call_begun` or `after CreateSubnet`. It waits there, or throws. */
type AtPoint = (point: string) => unknown;

/** What the nodes of a simulated cluster share. A node that starts after another is killed is that one, restarted. */
export class World {
  readonly commits: (readonly DomainEvent[])[] = [];
  /** Milliseconds since 1970. */
  now = NOW;
  readonly random = seededRandom();
}

/** A node's view of the commits. As in a shared log, a commit that was decided on an older state is refused. */
class NodeStore extends MemoryStore {
  readonly #world: World;
  readonly #at: AtPoint;
  #deliver: Deliver | undefined;
  #delivered = 0;

  constructor(world: World, at: AtPoint) {
    super();
    this.#world = world;
    this.#at = at;
  }

  override open(deliver: Deliver): Promise<void> {
    this.#deliver = deliver;
    return this.barrier();
  }

  override async commit(events: readonly DomainEvent[]): Promise<void> {
    const { commits } = this.#world;
    const decidedOn = this.#delivered;
    await this.#at(`before ${events[0]?.type}`);
    if (commits.length > decidedOn) throw new PoolError('conflict', 'Another node was first');
    commits.push(JSON.parse(JSON.stringify(events)) as DomainEvent[]);
    await this.barrier();
    await this.#at(`after ${events[0]?.type}`);
  }

  override barrier(): Promise<void> {
    for (const events of this.#world.commits.slice(this.#delivered)) {
      this.#deliver?.(new Delivery(++this.#delivered, 'other', events));
    }
    return Promise.resolve();
  }
}

export type Node = Awaited<ReturnType<typeof startNode>>;

/** The use cases in this process, on the clock of a world, with the type `test` of providers. */
export async function startNode(world: World, connect: (name: string) => Provider) {
  const life = { isLeader: true, isKilled: false, at: undefined as AtPoint | undefined, aheadMs: 0 };
  const at: AtPoint = async (point) => {
    if (!life.isKilled) await life.at?.(point);
    if (life.isKilled) throw new PoolError('store_unavailable', 'The process is killed');
  };
  const store = new NodeStore(world, at);
  const pool = new AddressSpace();
  const { reducers, ...states } = reducersWithStates(pool);
  await store.open(({ events }) => events.forEach((event) => reducers.apply(event)));
  const create = (_: unknown, { name }: { readonly name: string }) =>
    tapped(connect(name), async ({ operation }, send) => {
      await at(`before ${operation}`);
      try {
        return await send();
      } finally {
        await at(`after ${operation}`);
      }
    });
  const type = { name: 'test', settings: { url: 'of its API' }, create };
  const calls: string[] = [];
  const cases = useCases({
    pool,
    ...states,
    reducers,
    store,
    feed: feedOf(store),
    position: () => '',
    random: world.random,
    clock: new Clock(
      () => world.now + life.aheadMs,
      () => world.now,
    ),
    providerAccess: {
      types: { test: () => Promise.resolve(type) },
      observe: (provider, operation) => (outcome) => calls.push(`${provider} ${operation} ${outcome}`),
    },
  });
  const warnings: object[] = [];
  const place = {
    isLeader: () => life.isLeader && !life.isKilled,
    log: { warn: (facts: object) => warnings.push(facts) },
  };
  cases.executor.start(place);
  cases.syncs.start(place);
  const get = (id: string): Proposal => states.proposalTable.all.get(id) ?? assert.fail(`there is no proposal ${id}`);
  /** Takes all steps that need no time. */
  const work = async () => {
    await store.barrier();
    cases.executor.poll();
    await cases.executor.idle();
  };
  /** Works for so many milliseconds, or until it has nothing to do. */
  const workFor = async (ms: number, stepMs = 20_000) => {
    const until = world.now + ms;
    await work();
    while (world.now < until && states.proposalTable.open.size > 0 && !life.isKilled) {
      world.now = Math.min(until, world.now + stepMs);
      await work();
    }
  };
  return {
    ...cases,
    ...states,
    reducers,
    life,
    calls,
    warnings,
    get,
    work,
    workFor,
    catchUp: () => store.barrier(),
    /** Resolves with its id. */
    propose: async (action: ProviderAction) =>
      (await cases.proposals.propose(SCOPE, { action }, false)).proposal.made.proposal,
    /** Works until the proposal has ended; undefined: the node was killed first. */
    finish: async (id: string, stepMs?: number) => {
      await workFor(6 * 3_600_000, stepMs);
      return life.isKilled ? undefined : (proposalEndOf(get(id)) ?? assert.fail(`${id} does not end`));
    },
  };
}

/** Adds providers, and a policy by which nothing needs an approval. */
export async function setUp(node: Node, ...providers: readonly string[]): Promise<void> {
  for (const provider of providers) await node.providers.set(SCOPE, { provider, provider_type: 'test', settings: {} });
  await node.changes.run(SCOPE, (origin) => [{ type: 'policy_set', name: 'all', approvals: 'none', ...origin }]);
}

/** The same provider, whose calls pass through a function. */
export function tapped(
  provider: Provider,
  tap: (call: ProviderCall, send: () => ReturnType<ProviderCall['send']>) => ReturnType<ProviderCall['send']>,
): Provider {
  const original = provider.writer ?? assert.fail('the provider has no writer');
  const writer: ProviderWriter = {
    actions: original.actions,
    callsOf: (action) => original.callsOf(action),
    reservedIn: (action) => original.reservedIn(action),
    async inspect(action, signal) {
      const { next, ...found } = await original.inspect(action, signal);
      const send: ProviderCall['send'] = (token, sending) =>
        tap(next as ProviderCall, () => (next as ProviderCall).send(token, sending));
      return { ...found, next: next && { operation: next.operation, send } };
    },
  };
  return Object.create(provider, { writer: { value: writer } }) as Provider;
}
