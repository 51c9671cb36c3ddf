import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { proposalEventsOf } from '../../../../src/features/clouds/drift/proposals/proposal.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { deletionOf } from '../../clouds/drift/proposals/drafts.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { SCOPE } from '../../../support/service.ts';
import { seededRandom } from '../../../support/site.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

type Node = Awaited<ReturnType<typeof createTestApp>>;
const BEA = { ...SCOPE, person: 'https://login.test#bea' };

const propose = async ({ proposals }: Node, subnet: string) =>
  (await proposals.propose(SCOPE, { action: deletionOf(subnet) }, false)).proposal;

/** Two nodes, and a proposal that waits for one approval. */
async function start(t: TestContext) {
  const shelf = new Shelf();
  const startNode = async (node: string, seed: number) => {
    const pool = new AddressSpace();
    const engine = new MemoryEngine(shelf);
    const store = logStore(t, engine, { node, reducers: reducersOf(pool) });
    return { ...(await createTestApp({ store, pool, random: seededRandom(seed), timeoutMs: 60_000 })), engine };
  };
  const a = await startNode('n1', 1);
  const b = await startNode('n2', 2);
  await a.providers.set(SCOPE, { provider: 'aws', provider_type: 'fake', settings: {} });
  const { proposal: id } = (await propose(a, 's')).made;
  /** The other node acts between the decision of the first one and its commit. */
  const race = <T>(first: (node: Node) => Promise<T>, other: (node: Node) => Promise<unknown>) => {
    const append = a.engine.append.bind(a.engine);
    a.engine.append = async (...args) => {
      a.engine.append = append;
      await other(b);
      return append(...args);
    };
    return first(a);
  };
  return { a, b, id, race };
}

describe('when two nodes decide at the same time', () => {
  it('a person who approves a proposal on two nodes at the same time counts as one approval', async (t) => {
    const { id, race } = await start(t);
    const approve = ({ reviews }: Node) => reviews.approve(BEA, id);
    assert.equal(proposalEventsOf(await race(approve, approve), 'proposal_approved').length, 1);
  });

  it('a proposal that one node rejects is not approved by another node at the same time', async (t) => {
    const { id, race } = await start(t);
    const approving = race(
      ({ reviews }) => reviews.approve(BEA, id),
      ({ reviews }) => reviews.reject(SCOPE, id),
    );
    await assert.rejects(approving, { code: 'proposal_conflict' });
  });

  it('identical requests on two nodes at the same time create only one proposal', async (t) => {
    const { b, race } = await start(t);
    const { made } = await race(
      (node) => propose(node, 't'),
      (node) => propose(node, 't'),
    );
    const all = await b.reviews.list(SCOPE, {});
    assert.deepEqual(
      all.flatMap((each) =>
        each.made.action.kind === 'delete_subnet' && each.made.action.subnet === 't' ? each.made.proposal : [],
      ),
      [made.proposal],
    );
  });

  it('a stricter approval policy also applies to a proposal that another node creates at the same time', async (t) => {
    const { b, race } = await start(t);
    const strict = (name: string) => (node: Node) => node.policies.set(SCOPE, { name, approvals: 'two' });
    await race((node) => propose(node, 't'), strict('first'));
    await b.policies.remove(SCOPE, 'first');
    await race(strict('second'), (node) => propose(node, 'u'));
    assert.deepEqual(
      (await b.reviews.list(SCOPE, {})).map(({ made }) => made.required),
      [2, 2, 2],
    );
  });

  it('two nodes record the expiry of a proposal only once', async (t) => {
    const { a, b, id, race } = await start(t);
    await b.reviews.get(SCOPE, id);
    for (const node of [a, b]) node.pass(7 * 86_400_000);
    const run = ({ proposalCleanup }: Node) => proposalCleanup.run();
    await race(run, run);
    assert.equal(proposalEventsOf(await a.reviews.get(SCOPE, id), 'proposal_ended').length, 1);
  });
});
