import assert from 'node:assert/strict';
import { TokenTable } from '../../../src/core/access/token-table.ts';
import { restoreRowsOf } from '../../../src/server/http/requests/restore-rows.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { Clock } from '../../../src/core/engine/time/clock.ts';
import { exportText } from '../../../src/features/ipam/transfer/export-text.ts';
import type { ImportSummary } from '../../../src/features/ipam/transfer/imports.ts';
import { type UseCases, useCases } from '../../../src/server/use-cases.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import type { Store } from '../../../src/core/store/store.ts';
import { reducersOf, poolEvents } from '../../support/reducers.ts';
import type { RandomState } from './random-state.ts';
import { feedOf } from '../../support/feed.ts';

const SCOPE = { actor: 'test', requestId: 'r' };

/** The export of a state, without a service. */
export function exportOf({ pool, now }: RandomState): string {
  return [...exportText(reducersOf(pool).export({ now, includes: () => true }))].join('');
}

/** A service whose clock stands still. */
export async function serviceOn(store: Store, pool: AddressSpace, now: number, atOnce?: number): Promise<UseCases> {
  await store.open(({ events }) => poolEvents(events).forEach((event) => pool.apply(event)));
  const clock = new Clock(
    () => now,
    () => 0,
  );
  return useCases({
    pool,
    tokens: new TokenTable(),
    reducers: reducersOf(pool),
    position: () => '',
    store,
    feed: feedOf(store),
    clock,
    random: () => 0.5,
    atOnce,
  });
}

export function restore({ imports }: UseCases, text: string): Promise<ImportSummary> {
  return imports.restore(SCOPE, [...restoreRowsOf(JSON.parse(text) as object)], false);
}

export async function exportFrom({ exports }: UseCases): Promise<string> {
  return [...(await exports.export(SCOPE))].join('');
}

/** Checks that an export, its import, and the next export are equal, and that a second import changes nothing. */
export async function checkRoundTrip(state: RandomState, store: Store = new MemoryStore(), atOnce?: number) {
  const text = exportOf(state);
  const expected = withoutExpired(text, state.now);
  const service = await serviceOn(store, new AddressSpace(), state.now, atOnce);
  const { refused, leftOut } = await restore(service, text);
  assert.deepEqual(refused, []);
  assert.equal(leftOut.length, linesOf(text) - linesOf(expected), 'what has expired is named');
  assert.equal(await exportFrom(service), expected);
  const again = await restore(service, text);
  const { networks, reservations, allocations, released } = again;
  assert.deepEqual({ networks, reservations, allocations, released }, NOTHING, 'a second import changes nothing');
  assert.equal(await exportFrom(service), expected);
}

const NOTHING = { networks: 0, reservations: 0, allocations: 0, released: 0 };
const linesOf = (text: string) => text.split('\n').length;

/** The same text without the leases and reservations that have ended. */
export function withoutExpired(text: string, now: number): string {
  const isOver = (line: string) => Date.parse(/"expires_at":"([^"]+)"/.exec(line)?.[1] ?? '') <= now;
  const lines = text.split('\n').filter((line) => !isOver(line));
  return lines.map((line, i) => (lines[i + 1]?.startsWith(']') ? line.replace(/,$/, '') : line)).join('\n');
}
