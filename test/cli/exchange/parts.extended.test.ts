import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ExportRecord, ListName } from '../../../src/importer/rows/export-records.ts';
import { exportPartsOf, type ImportPart } from '../../../src/importer/requests/parts.ts';

function* records(list: ListName, count: number, make: (index: number) => object): Generator<ExportRecord> {
  for (let index = 0; index < count; index++) yield { list, line: index + 2, value: make(index) };
}

async function collect(...lists: Generator<ExportRecord>[]): Promise<ImportPart[]> {
  const all = (function* () {
    for (const list of lists) yield* list;
  })();
  return Array.fromAsync(exportPartsOf(all));
}

const sizesOf = ({ lines, repeated }: ImportPart) => [lines.networks?.length, lines.allocations?.length, repeated];
const network = (index: number) => ({ id: `n${index}` });

describe('partsOf', () => {
  it('an export file with 30,000 allocations is imported in a single request', async () => {
    const parts = await collect(
      records('networks', 2, network),
      records('allocations', 30_000, () => ({ network: 'n1' })),
    );
    assert.deepEqual(parts.map(sizesOf), [[2, 30_000, 0]]);
  });

  it('when an import is split into several requests, each request repeats the networks that its allocations belong to', async () => {
    const parts = await collect(
      records('networks', 5, network),
      records('allocations', 90_000, (index) => ({ network: index < 80_000 ? 'n1' : 'n2' })),
    );
    assert.deepEqual(parts.map(sizesOf), [
      [5, 39_995, 0],
      [1, 40_000, 1],
      [2, 10_005, 2],
    ]);
    assert.deepEqual(parts.at(-1)?.request.networks, [{ id: 'n1' }, { id: 'n2' }]);
  });

  it('an import with 1,500 networks sends the networks in requests of at most 1,000, before any allocations', async () => {
    const parts = await collect(
      records('networks', 1500, network),
      records('allocations', 10, () => ({ network: 'n1' })),
    );
    assert.deepEqual(parts.map(sizesOf), [
      [1000, 0, 0],
      [500, 0, 0],
      [1, 10, 1],
    ]);
  });

  it('when an import is split into several requests, each request stays below the size limit of a request body', async () => {
    const description = '网'.repeat(1000);
    const parts = await collect(
      records('networks', 1, network),
      records('allocations', 4000, () => ({ network: 'n0', description })),
    );
    assert.equal(parts.length, 2);
    for (const { request } of parts) assert.ok(Buffer.byteLength(JSON.stringify(request)) < 8 * 1024 * 1024);
  });
});
