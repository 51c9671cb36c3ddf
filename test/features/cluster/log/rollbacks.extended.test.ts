import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { PoolError } from '../../../../src/base/errors.ts';
import type { DomainEvent } from '../../../../src/core/store/reducers.ts';
import { EngineError } from '../../../../src/features/cluster/log/engine.ts';
import { ROLLBACK } from '../../../../src/features/cluster/log/names.ts';
import type { LogStoreOptions } from '../../../../src/features/cluster/log/options.ts';
import type { LogStore } from '../../../../src/features/cluster/log/store.ts';
import { allReducers } from '../../../../src/server/wiring/reducers.ts';
import { until } from '../../../support/until.ts';
import { added, allocated } from './events.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

const AGENT = { type: 'host_reported', name: 'kvm1', networks: ['default'], problems: [], at: 1, actor: 'kvm1' };

/** Starts a node, which the test can cut off from the database. */
async function nodeOn(t: TestContext, shelf: Shelf, options: Partial<LogStoreOptions> = {}) {
  const link = { isCut: false };
  const pass = () => (link.isCut ? Promise.reject(new EngineError('unknown', 'cut off')) : Promise.resolve());
  const deaths: PoolError[] = [];
  const reducers = allReducers();
  const fatal = (error: PoolError) => void deaths.push(error);

  const store = logStore(t, new MemoryEngine(shelf, { pass }), { reducers, fatal, ...options });
  await store.open(({ events }) => events.forEach((event) => reducers.apply(event)));
  return { store, link, deaths, exited: () => until(() => deaths.length > 0) };
}

/** Copies the database, and returns a function that restores the copy. */
function backUp(shelf: Shelf): () => void {
  const { position, newest } = shelf;
  const documents = [...shelf.documents];
  const log = [...shelf.log];
  return () => {
    Object.assign(shelf, { position, newest, log });
    shelf.documents.clear();
    for (const [name, document] of documents) shelf.documents.set(name, document);
  };
}

/** A node that has applied an agent's first report, and a function that takes that report from the database. */
async function doomed(t: TestContext, options: Partial<LogStoreOptions> = {}) {
  const shelf = new Shelf();
  const node = await nodeOn(t, shelf, options);
  await node.store.commit([added('default', '10.0.0.0/24')]);
  const rollBack = backUp(shelf);
  await node.store.commit([AGENT]);
  return { shelf, node, rollBack };
}

const reportsIn = (shelf: Shelf) => [...shelf.documents.keys()].filter((name) => name.startsWith(ROLLBACK)).length;

/** Settles all reports, and returns the agents that each names. */
async function settle({ rollbacks }: LogStore): Promise<string[]> {
  const reports: (readonly (DomainEvent & { name?: string })[])[] = [];
  await rollbacks.settle((lost) => Promise.resolve(reports.push(lost) > 0));
  return reports.map((lost) => lost.flatMap(({ type, name }) => (type === AGENT.type ? name : [])).join());
}

describe("a cluster's database that goes back", () => {
  it('a node that notices lost changes leaves a report before it exits, and a node with another ID finds it', async (t) => {
    const { shelf, node, rollBack } = await doomed(t);

    rollBack();
    await assert.rejects(node.store.barrier(), { message: /reverted to an older copy/ });
    await node.exited();

    const { store } = await nodeOn(t, shelf, { node: 'replacement' });
    assert.equal(store.rollbacks.isPending, true);
    assert.deepEqual(await settle(store), ['kvm1']);
    assert.deepEqual([store.rollbacks.isPending, reportsIn(shelf)], [false, 0]);
  });

  it('a node that has noticed a loss serves nothing, and does not exit until it has reached the database', async (t) => {
    const warnings: string[] = [];
    const { shelf, node, rollBack } = await doomed(t, { log: (_level, _facts, text) => void warnings.push(text) });

    rollBack();
    shelf.isFull = true;
    await assert.rejects(node.store.barrier());
    await until(() => warnings.some((text) => text.includes('exits once')));

    await assert.rejects(node.store.commit([allocated('vm1', '10.0.0.5')]), { code: 'store_unavailable' });
    assert.deepEqual([node.store.health().writable, node.deaths], [false, []]);

    shelf.isFull = false;
    await node.exited();
    assert.equal(reportsIn(shelf), 1);
  });

  it('a node notices a loss although the database has grown past its position, and a running node sees its report', async (t) => {
    const { shelf, node, rollBack } = await doomed(t);
    node.link.isCut = true;
    shelf.change({ put: [['other', '']] }); // ends the node's watch
    await until(() => shelf.watchers.size === 0);

    rollBack();
    const { store } = await nodeOn(t, shelf, { node: 'n2' });
    for (const n of [5, 6, 7]) await store.commit([allocated(`vm${n}`, `10.0.0.${n}`)]);
    assert.equal(store.rollbacks.isPending, false);

    node.link.isCut = false;
    await node.exited();
    await store.barrier();
    assert.equal(store.rollbacks.isPending, true);
  });

  it('a node leaves a report if it notices the loss by its fence', async (t) => {
    const shelf = new Shelf();
    const rollBack = backUp(shelf);
    const node = await nodeOn(t, shelf);
    await node.store.commit([added('default', '10.0.0.0/24')]);

    rollBack();
    await assert.rejects(node.store.commit([allocated('vm1', '10.0.0.5')]));
    await node.exited();

    assert.deepEqual([node.deaths[0]?.code, reportsIn(shelf)], ['data_locked', 1]);
  });

  it("a failover that loses only the nodes' registrations leaves no report", async (t) => {
    const { shelf, node } = await doomed(t);
    const rollBack = backUp(shelf);
    await node.store.register(() => ({}));
    await node.store.barrier();

    rollBack();
    await assert.rejects(node.store.barrier());
    await node.exited();

    assert.equal(reportsIn(shelf), 0);
  });

  it('a node whose ID another process has taken leaves no report', async (t) => {
    const { shelf, node } = await doomed(t);
    await nodeOn(t, shelf);
    await node.exited();
    assert.deepEqual([node.deaths[0]?.code, reportsIn(shelf)], ['data_locked', 0]);
  });

  it('a read-only node, whose standby may merely lag, leaves no report', async (t) => {
    const { shelf, node, rollBack } = await doomed(t);
    await node.store.close();
    const reader = await nodeOn(t, shelf, { node: 'reader', readsOnly: true });

    rollBack();
    await assert.rejects(reader.store.barrier());
    await reader.exited();

    assert.equal(reportsIn(shelf), 0);
  });

  it('a report stays until its loss is recorded, even if it cannot be read', async (t) => {
    const shelf = new Shelf();
    shelf.change({ put: [[`${ROLLBACK}n1/word`, 'garbage']] });
    const { store } = await nodeOn(t, shelf);

    await store.rollbacks.settle(() => Promise.resolve(false));
    await assert.rejects(store.rollbacks.settle(() => Promise.reject(new Error('killed'))));

    assert.equal(store.rollbacks.isPending, true);
    assert.deepEqual(await settle(store), ['']);
  });
});
