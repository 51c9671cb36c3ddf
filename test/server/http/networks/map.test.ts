import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkMap } from '../../../../src/api/schemas/map.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const DAY_MS = 24 * 60 * 60 * 1000;

describe('GET /api/v1/networks/{network}/map', () => {
  it("a network's address map shows the state of each address if the network is small", async () => {
    const { add, give, get, post } = await startSite();
    await add('10.1.0.0/28', { name: 'vms', gateway: 'first', excluded: ['10.1.0.12'], cooldown_seconds: 60 });
    await give({ network: 'vms', vm_id: 'web', ip: '10.1.0.3', end_ip: '10.1.0.4' });
    const { id } = await give({ network: 'vms', vm_id: 'gone', ip: '10.1.0.6' });
    await post(`/allocations/${id}/release`);
    const { body } = await get<NetworkMap>('/networks/vms/map');
    const { prefix, cell_prefix_length, marks, values } = body;
    assert.deepEqual(
      { prefix, cell_prefix_length, values },
      { prefix: '10.1.0.0/28', cell_prefix_length: 32, values: [] },
    );
    assert.equal(marks, 'xx.99.c.....x..x');
  });

  it('GET /networks/{id}/map divides a network or a requested prefix into equal address blocks, and shows how full each block is', async () => {
    const { add, give, get } = await startSite();
    await add('10.0.0.0/14', { name: 'large', excluded: ['10.1.0.0/16'] });
    await give({ network: 'large', vm_id: 'some', ip: '10.2.0.0', end_ip: '10.2.63.255' });
    const mapOf = async (query: string) => (await get<NetworkMap>(`/networks/large/map${query}`)).body;
    assert.equal((await mapOf('?cells=4')).marks, '.x3.');
    const part = await mapOf('?cells=7&prefix=10.2.0.0/16');
    assert.deepEqual([part.marks, part.cell_prefix_length], ['9...', 18]);
    assertError(await get('/networks/large/map?prefix=11.0.0.0/16'), 400, 'invalid_request', 'prefix');
    assertError(await get('/networks/large/map?cells=4097'), 400, 'invalid_request', 'cells');
  });

  it('the address map of a large network covers only the part that is in use', async () => {
    const { add, give, get } = await startSite();
    await add('fd00::/64', { name: 'six' });
    const prefixOf = async () => (await get<NetworkMap>('/networks/six/map?cells=256')).body.prefix;
    assert.equal(await prefixOf(), 'fd00::/64');
    await give({ network: 'six', vm_id: 'a', ip: 'fd00::ab:1' });
    assert.equal(await prefixOf(), 'fd00::ab:0/120');
    await give({ network: 'six', vm_id: 'b', ip: 'fd00::af:1' });
    assert.equal(await prefixOf(), 'fd00::a0:0/108');
  });

  it('GET /networks/{id}/map?by= classifies the allocated addresses by the value of a label or by age', async () => {
    const { add, give, get, pass } = await startSite();
    await add('10.1.0.0/29', { name: 'vms', gateway: 'none' });
    for (const [n, team] of ['db', 'web', 'web', undefined].entries()) {
      await give({ network: 'vms', vm_id: `vm-${n}`, ...(team !== undefined && { labels: { team } }) });
      pass(4 * DAY_MS);
    }
    const mapBy = async (by: string) => (await get<NetworkMap>(`/networks/vms/map?by=${by}`)).body;
    const { marks, values } = await mapBy('label:team');
    assert.deepEqual([marks, values], ['xBAA-..x', ['web', 'db']]);
    assert.equal((await mapBy('age')).marks, 'xDDDC..x');
    assertError(await get('/networks/vms/map?by=colour'), 400, 'invalid_request', 'by');
  });
});
