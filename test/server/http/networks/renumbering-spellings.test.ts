import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { PATH, startRenumberable } from '../../../support/renumbering.ts';

const LOWER = '3f2b8c1e-7a4d-4e9b-b1c6-5d0e9f8a7b6c';
const UPPER = LOWER.toUpperCase();
const MIXED = `3F2B${LOWER.slice(4)}`;

/** An import keeps two spellings of a UUID apart, because earlier releases treated them as two VMs. */
async function start() {
  const site = await startRenumberable();
  return {
    ...site,
    importRows: async (network: string, ips: Record<string, string>) => {
      const allocations = Object.entries(ips).map(([vm_id, ip]) => ({ network, vm_id, ip }));
      const { status, text } = await site.post('/import', { allocations });
      assert.equal(status, 200, text);
    },
    release: async (ip: string) => {
      const all = (await site.get<NetworkAllocation[]>('/allocations?network=default')).body;
      const { status, text } = await site.post(`/allocations/${all.find((each) => each.ip === ip)?.id}/release`);
      assert.ok(status < 300, text);
    },
  };
}

describe('a renumbering of a NIC whose UUID is stored in two spellings', () => {
  it('a renumbering skips a VM that has addresses under both its uppercase and its lowercase UUID, until one of the addresses is released', async () => {
    const { importRows, begin, release, work, ips } = await start();
    await importRows('default', { [LOWER]: '10.1.0.10', [UPPER]: '10.1.0.11' });
    const { both, manual, waiting } = await begin();
    assert.deepEqual({ both, manual, waiting }, { both: 2, manual: 2, waiting: 0 });
    await release('10.1.0.10');
    assert.equal((await work()).both, 3);
    assert.deepEqual(await ips(`?network=new&vm_id=${UPPER}`), ['10.2.0.4']);
  });

  it('if a VM has one old address under its uppercase UUID and another under its lowercase UUID, a renumbering releases neither', async () => {
    const { importRows, begin, confirm, work, ips } = await start();
    await begin({ release_at: '2026-01-03' });
    await importRows('default', { [LOWER]: '10.1.0.10', [UPPER]: '10.1.0.11' });
    await importRows('new', { [LOWER]: '10.2.0.10' });
    await confirm(LOWER);
    assert.equal((await work()).manual, 2);
    assert.deepEqual(await ips('?network=default'), ['10.1.0.2', '10.1.0.3', '10.1.0.10', '10.1.0.11']);
  });

  it("a renumbering can be aborted even if a network has allocations under both the uppercase and the lowercase form of a VM's UUID", async () => {
    for (const [two, one] of [
      [1, 2],
      [2, 1],
    ]) {
      const { importRows, begin, post, work } = await start();
      await begin();
      await importRows(`10.${two}.0.0/24`, { [LOWER]: `10.${two}.0.10`, [UPPER]: `10.${two}.0.11` });
      await importRows(`10.${one}.0.0/24`, { [LOWER]: `10.${one}.0.10` });
      await post(`${PATH}/abort`);
      assert.equal((await work()).status, 'aborted');
    }
  });

  it('aborting a renumbering releases the new address of a VM whose UUID is in mixed case', async () => {
    const { importRows, release, begin, post, work, ips } = await start();
    await importRows('default', { [LOWER]: '10.1.0.10', [MIXED]: '10.1.0.11' });
    await release('10.1.0.10');
    assert.equal((await begin()).both, 3);
    await post(`${PATH}/abort`);
    await work();
    assert.deepEqual(await ips('?network=new'), []);
  });
});
