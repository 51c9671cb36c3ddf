import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { Unreachable } from '../../../src/client/errors.ts';
import { startSite } from './site.ts';

/** One more than a request holds, in a network that only the title names. */
const ROWS = Array.from({ length: 50_001 }, (_, index) => `10.7.${(index + 2) >> 8}.${(index + 2) & 255},vm-${index}`);
const sheetOf = (...more: string[]) => ['Lab 10.7.0.0/16', 'ip,vm_id', ...ROWS, ...more].join('\n');

describe('ippool import of more rows than a request holds', () => {
  it('an import that needs several requests changes nothing if rows in different requests have the same address or owner', async (t) => {
    const site = await startSite(t);
    const { code, stderr } = await site.tryImport(sheetOf('10.7.0.2,late', '10.7.250.1,vm-7'));
    assert.deepEqual([code, stderr.match(/line \d+(?=:)/g)], [1, ['line 50004', 'line 50005']]);
    assert.deepEqual(await site.added(), []);
  });

  it('an import that needs several requests changes nothing if an address range in one request overlaps a row in another', async (t) => {
    const site = await startSite(t);
    const text = sheetOf('10.7.250.5,inside', '10.7.0.2-4,around').replace('\n10.7.0.2,', '\n10.7.250.1-9,');
    const { code, stderr } = await site.tryImport(text);
    assert.deepEqual([code, stderr.match(/line \d+(?=:)/g)], [1, ['line 50004', 'line 50005']]);
    assert.deepEqual(await site.added(), []);
  });

  it('a large import refuses a row with neither address nor VM, because repeating the import would allocate twice', async (t) => {
    const site = await startSite(t);
    const { code, stderr } = await site.tryImport(['ip,vm_id,network', ...ROWS, ',,default'].join('\n'));
    assert.deepEqual([code, await site.held()], [1, []]);
    assert.match(stderr, /line 50003 has neither an address nor a VM/);
  });

  it('a large import says what was imported when a batch fails, and finishes in a second run', async (t) => {
    const site = await startSite(t);
    // The first row has no address, and must not get that of a later row.
    const text = ['Lab 10.7.0.0/16', 'ip,vm_id,network', ',any,10.7.0.0/16', ...ROWS, '10.7.0.1,last'].join('\n');
    const send = Client.prototype.import.bind(site.client);
    let applied = 0;
    const failing = t.mock.method(Client.prototype, 'import', (...[request, options]: Parameters<typeof send>) =>
      options?.dryRun || ++applied < 3 ? send(request, options) : Promise.reject(new Unreachable('there', 'reset')),
    );
    const { code, stderr } = await site.tryImport(text);
    assert.equal(code, 3);
    assert.match(stderr, /imported 1 network and 20000 allocations.* line 20004 to line 30003/);
    failing.mock.restore();
    assert.match(await site.import(text), /Imported 0 networks and 30003 allocations \(20000 already there\)/);
  });

  it('an import of 50,001 addresses is sent in several requests, and all of them are imported', async (t) => {
    const site = await startSite(t);
    assert.match(await site.import(sheetOf()), /takes 6 requests[^]*Imported 1 network and 50001 allocations\n$/);
    assert.equal((await site.run('allocate', '--vm', 'vm-50000', '-c', '10.7.0.0/16', '-q')).stdout, '10.7.195.82\n');
  });
});
