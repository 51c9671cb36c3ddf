import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ListedNetwork, Network } from '../../../../src/api/schemas/networks.ts';
import { cellsOfNetwork, NETWORK_COLUMNS, networkOf } from '../../../../src/importer/columns/network-columns.ts';
import { startSite } from '../../../support/site.ts';

const CIDR = '10.1.0.0/24';
type Site = Awaited<ReturnType<typeof startSite>>;

const WAYS: Record<string, (site: Site, settings: object) => Promise<unknown>> = {
  added: ({ add }, settings) => add(CIDR, settings),
  imported: ({ post }, settings) => post('/import', { networks: [{ cidr: CIDR, ...settings }] }),
  carved: async ({ add, post }, settings) => {
    const { id } = await add('10.1.0.0/16', { kind: 'container' });
    await post(`/networks/${id}/children`, { prefix_length: 24, ...settings });
  },
};

async function stickyOf({ get }: Site): Promise<number> {
  return (await get<Network>(`/networks/${encodeURIComponent(CIDR)}`)).body.sticky_seconds;
}

for (const [way, make] of Object.entries(WAYS)) {
  it(`a network that is ${way} is sticky for a day, unless the request turns that off`, async () => {
    const usual = await startSite();
    await make(usual, {});
    assert.equal(await stickyOf(usual), 86_400);

    const without = await startSite();
    await make(without, { sticky_seconds: 0 });
    assert.equal(await stickyOf(without), 0);
  });
}

it('a new network with the strategy lowest gives a released address to the next VM', async () => {
  const { add, give, remove } = await startSite();
  const { id: network_id } = await add(CIDR, { strategy: 'lowest' });
  const first = await give({ network_id, vm_id: 'a' });
  await remove('/vms/a').expect(200);
  assert.equal((await give({ network_id, vm_id: 'b' })).ip, first.ip);
});

it('a network without a sticky period has none after an export to CSV and an import', async () => {
  const network = await (await startSite()).add(CIDR, { sticky_seconds: 0 });
  const cells = cellsOfNetwork(network as ListedNetwork).map((cell, index) => [NETWORK_COLUMNS[index], cell]);

  const target = await startSite();
  await target.post('/import', { networks: [networkOf(Object.fromEntries(cells.filter(([, cell]) => cell !== '')))] });
  assert.equal(await stickyOf(target), 0);
});

it('a network without a sticky period can be merged with a new neighbor, and keeps its setting', async () => {
  const { add, post, get } = await startSite();
  const { id } = await add(CIDR, { sticky_seconds: 0 });
  await add('10.1.1.0/24');

  const response = await post(`/networks/${id}/merge`, { prefix_length: 23 });
  assert.equal(response.status, 200, response.text);
  assert.equal((await get<Network>(`/networks/${id}`)).body.sticky_seconds, 0);
});
