import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Logger } from 'pino';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { cellsOf, EXPORT_COLUMNS } from '../../../../src/cli/exchange/columns.ts';
import { csvWriter } from '../../../../src/cli/exchange/csv.ts';
import { counterOf } from '../../../../src/importer/columns/layout.ts';
import { rowsOfTables } from '../../../../src/importer/rows/table-rows.ts';
import { logReady } from '../../../../src/server/wiring/startup-log.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { readCsv } from '../../../../src/importer/formats/csv.ts';
import { FillLevels } from '../../../../src/features/ipam/reports/fill-levels.ts';
import { startSite } from '../../../support/site.ts';

/** The places of whole numbers that a double cannot represent exactly. A float next to a text may be large. */
function inexact(value: unknown, at = ''): string[] {
  if (typeof value === 'number') {
    return Number.isInteger(value) && !Number.isSafeInteger(value) && !at.endsWith('_float') ? [at] : [];
  }
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) => inexact(inner, `${at}.${name}`));
}

/** A /32 with a delegated /34 and a released /40, and a /64 that is full: more than 2^53 addresses in every state. */
async function start() {
  const site = await startSite({ cidr: 'fd00::/32', cooldown_seconds: 3600, gateway: null });
  await site.add('fd01::/64', { name: 'full' });
  await site.give({ network: 'default', vm_id: 'router', prefix_length: 34 });
  await site.give({ network: 'default', vm_id: 'gone', prefix_length: 40 });
  await site.remove('/ip/release/gone').expect(200);
  await site.post('/networks/default/reservations', { range: 'fd00:0:f000::/36', reason: 'later' });
  await site.give({ network: 'full', vm_id: 'all', prefix: 'fd01::/64' });
  return site;
}

describe('a number beyond 2^53 is text', () => {
  it('a number beyond 2^53 is a string in every response', async () => {
    const { get, post } = await start();
    const { id } = (await get<NetworkAllocation[]>('/allocations')).body[0] ?? assert.fail();
    const texts: string[] = [];
    for (const path of [
      '/networks',
      '/networks/default',
      '/networks/default/stats?free_ranges=true',
      '/networks/default/reservations',
      '/networks/full/stats',
      '/ip/stats',
      '/ip/allocations',
      '/ip/router',
      '/allocations?all=true',
      `/allocations/${id}`,
      '/history?vm_id=gone',
      '/audit?details=object',
      '/export',
    ]) {
      const response = await get<unknown>(path);
      assert.equal(response.status, 200, path);
      assert.deepEqual(inexact(response.body), [], path);
      texts.push(response.text);
    }
    assert.ok(texts.join().includes(`"total_ips":"${2n ** 96n}"`));
    assert.ok(texts.join().includes(`"total":"${2n ** 96n - 2n ** 92n}"`));
    assert.ok(texts.join().includes(`"count":"${2n ** 94n}"`));
    const refused = await post<{ details: object }>('/allocations', { network: 'full', vm_id: 'b' });
    assert.equal(refused.status, 503);
    assert.deepEqual(inexact(refused.body), []);
    assert.ok(refused.text.includes(`"allocated":"${2n ** 64n}"`));
  });

  it('a number beyond 2^53 is a string in the log', async () => {
    const { pool } = await start();
    const lines: object[] = [];
    const line = (facts: object | string) => lines.push(typeof facts === 'string' ? {} : facts);
    new FillLevels(pool, { warn: line }).start();
    const [network = assert.fail()] = pool.labelled('full');
    const log = { info: line, warn: line } as unknown as Logger;
    logReady(loadConfig({ memory: true }, undefined), log, 'http://127.0.0.1', pool, { network, differences: [] });
    assert.deepEqual(inexact(lines), []);
    assert.equal(JSON.stringify(lines).split(`"allocated":"${2n ** 64n}"`).length, 3);
  });

  it('a number beyond 2^53 stays exact through a CSV export and import', async () => {
    const { get, post } = await start();
    const [allocation = assert.fail()] = (await get<NetworkAllocation[]>('/allocations')).body;
    const cells: Readonly<Record<string, string>> = Object.fromEntries(
      cellsOf(allocation).map((cell, at) => [EXPORT_COLUMNS[at] ?? '', cell] as const),
    );
    const row = EXPORT_COLUMNS.map((column) => (column === 'count' ? String(allocation.count) : (cells[column] ?? '')));
    const write = await csvWriter(EXPORT_COLUMNS);
    const table = readCsv(write(EXPORT_COLUMNS) + write(row), 'file', counterOf([]));
    const choices = { format: undefined, columns: [], sheets: [], dates: {}, vrfs: new Map(), skipsUnnamed: false };
    const rows = await rowsOfTables([table], { file: 'file', purpose: 'import', choices, warn: assert.fail });
    const item = rows.allocations.at(0) as Record<string, unknown>;
    assert.equal(item.count, String(2n ** 94n));
    assert.deepEqual(inexact(item), []);
    assert.equal((await post('/allocations', item)).status, 200);
    assert.equal((await get<NetworkAllocation[]>('/allocations')).body.length, 2);
  });
});
