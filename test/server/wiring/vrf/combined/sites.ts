import type { TestContext } from 'node:test';
import { AddressSpace } from '../../../../../src/core/pool/address-space.ts';
import { MemoryStore } from '../../../../../src/core/store/memory.ts';
import type { Reducers } from '../../../../../src/core/store/reducers.ts';
import type { Engine } from '../../../../../src/features/cluster/log/engine.ts';
import type { Store } from '../../../../../src/core/store/store.ts';
import { Place } from '../../../../core/store/journal/place.ts';
import { logStore } from '../../../../features/cluster/log/node.ts';
import { createTestApp, type TestApp } from '../../../../support/app.ts';
import { reducersOf } from '../../../../support/reducers.ts';

export interface Node {
  readonly app: TestApp;
  readonly store: Store;
}

/** The storage of one sequence. */
export interface Site {
  /** How many nodes share it. */
  readonly nodes: number;
  /** Whether a node finds its data again after a restart. */
  readonly isDurable: boolean;
  start(name: string, random: () => number): Promise<Node>;
}

/** Only `after`, whose functions run at the end of the sequence. */
export type Cleanup = Pick<TestContext, 'after'>;

/** @param atOnce the most allocations that one commit may change */
async function start(storeOf: (reducers: Reducers) => Store, random: () => number, atOnce?: number): Promise<Node> {
  const pool = new AddressSpace();
  const store = storeOf(reducersOf(pool));
  return { store, app: await createTestApp({ store, pool, random, atOnce, keepDeletedMs: 86_400_000 }) };
}

export function inMemory(): Promise<Site> {
  return Promise.resolve({ nodes: 1, isDurable: false, start: (_, random) => start(() => new MemoryStore(), random) });
}

/** Every 50th sequence compacts so often that its history has several segments, with indexes. */
export async function onJournal(t: Cleanup, seed: number): Promise<Site> {
  const compactBytes = seed % 50 === 0 ? 4096 : Infinity;
  const place = await Place.make(t as TestContext);
  const journalOf = (reducers: Reducers) => place.journal({ reducers, compactBytes, compactRatio: 0 });
  return { nodes: 1, isDurable: true, start: (_, random) => start(journalOf, random) };
}

/** Two nodes on one log. Their commits are small, so that a deletion, a restore, or an import takes several. */
export function onCluster(t: Cleanup, engineOf: () => Engine): Promise<Site> {
  const storeOf = (node: string) => (reducers: Reducers) => logStore(t as TestContext, engineOf(), { node, reducers });
  return Promise.resolve({ nodes: 2, isDurable: true, start: (name, random) => start(storeOf(name), random, 3) });
}
