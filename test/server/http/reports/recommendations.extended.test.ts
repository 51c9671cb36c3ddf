import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { Client } from '../../../../src/client/client.ts';
import { startSite } from '../../../support/site.ts';

async function start() {
  const site = await startSite();
  const container = await site.add('10.0.0.0/16', { kind: 'container', name: 'site' });
  const { recommendations } = new Client({ server: site.api.get('').url });
  /** Applies the plans of all recommendations of a kind, after 100 days. Returns their steps. */
  const apply = async (kind: string) => {
    site.pass(100 * 86_400_000);
    const found = (await recommendations.list()).filter((each) => each.kind === kind);
    assert.ok(found.length > 0, kind);
    for (const each of found) await recommendations.apply(each);
    return found.flatMap(({ plan }) => plan.map(({ description }) => description));
  };
  const children = async () => (await site.get<Network[]>('/networks/site/children')).body.map(({ cidr }) => cidr);
  return { ...site, container, apply, children };
}

describe('the plan of a recommendation', () => {
  it("applying the server's recommendation for a full network enlarges that network", async () => {
    const { add, give, apply, children } = await start();
    await give({ network: (await add('10.0.0.0/28')).id, count: 13 });
    await apply('resize');
    assert.deepEqual(await children(), ['10.0.0.0/27']);
  });

  it("if a full network cannot grow, applying the server's recommendation adds a network with the same site, VLAN, and labels", async () => {
    const { add, give, get, apply } = await start();
    const copied = { team: 'web', 'local-to': 'hv1' };
    const labels = { ...copied, 'ippool/netbox': 'created' };
    await give({ network: (await add('10.0.0.0/28', { site: 'ams1', vlan: 7, labels })).id, count: 13 });
    await add('10.0.0.16/28');
    assert.doesNotMatch((await get('/recommendations')).text, /resize/);
    await apply('allocate');
    const { body } = await get<Network>('/networks/10.0.0.32%2F28');
    assert.deepEqual([body.site, body.vlan, body.labels], ['ams1', 7, copied]);
  });

  it("applying the server's recommendation to consolidate networks merges two adjacent /24s into one /23", async () => {
    const { add, apply, children } = await start();
    for (const cidr of ['10.0.0.0/24', '10.0.1.0/24']) await add(cidr);
    await apply('consolidate');
    assert.deepEqual(await children(), ['10.0.0.0/23']);
  });

  it("applying the server's recommendation to reclaim space deletes only unused networks, containers, and reservations", async () => {
    const { add, give, patch, post, apply } = await start();
    await add('10.1.0.0/24', { status: 'deprecated' });
    await post('/networks/default/reservations', { range: '172.16.0.8-172.16.0.9', reason: 'later', vm_id: 'gone' });
    await give({ network: 'default', vm_id: 'vm-1' });
    await patch('/networks/default', { status: 'deprecated' });
    assert.deepEqual(await apply('reclaim'), [
      'Delete the network 10.1.0.0/24',
      'Delete the reservation 172.16.0.8-172.16.0.9',
      'Delete the container 10.0.0.0/16',
    ]);
    assert.deepEqual(await apply('reclaim'), []);
  });

  it('the server recommends defragmenting a container by renumbering the network that has the fewest VMs', async () => {
    const { add, give, apply, remove, pool, container } = await start();
    for (let third = 16; third < 256; third += 32) {
      const { id } = await add(`10.0.${third}.0/24`);
      if (third !== 80) await give({ network: id, vm_id: 'vm-1' });
    }
    const largest = () => pool.tree.free(pool.tree.container(container.id)).largest(1)[0]?.prefixLength;
    assert.deepEqual(await apply('defragment'), ['Add the network 10.0.17.0/24, and renumber 10.0.80.0/24 into it']);
    assert.equal(largest(), 20);
    assert.deepEqual(await apply('reclaim'), [], 'hooks may still name it');
    await remove('/networks/10.0.80.0%2F24');
    assert.equal(largest(), 19);
  });

  it('a step of a defragmentation adds no network if its renumbering is refused', async () => {
    const { add, post, children } = await start();
    await add('10.0.0.0/24', { name: 'old' });
    await add('fd00::/64', { name: 'six' });
    const carve = async (fields: object) =>
      (await post('/networks/site/children', { prefix_length: 24, ...fields })).status;

    assert.equal(await carve({ renumber_from: 'missing' }), 404);
    assert.equal(await carve({ renumber_from: 'six' }), 400);
    assert.equal(await carve({ renumber_from: 'old', count: 2 }), 400);
    assert.deepEqual(await children(), ['10.0.0.0/24']);
    assert.equal(await carve({ renumber_from: 'old' }), 201);
  });

  it('the server does not recommend merging two networks if the merge would remove the target network of a renumbering', async () => {
    const { add, post, apply, renumberingJob } = await start();
    for (const cidr of ['10.0.0.0/24', '10.0.1.0/24']) await add(cidr);
    await post('/networks/default/renumbering', { to: '10.0.1.0/24' });
    await renumberingJob.run();
    assert.deepEqual(await apply('consolidate'), []);
  });

  it("the server's recommendation to defragment a container never moves a network that has pools, belongs to a tenant, or is in a renumbering", async () => {
    const { add, give, patch, post, apply } = await start();
    for (let third = 16; third < 256; third += 32) {
      const { id } = await add(`10.0.${third}.0/24`, { name: `n${third}` });
      if (third > 112) await give({ network: id, vm_id: 'vm-1' });
    }
    await patch('/networks/n16', { pools: [{ name: 'vip', range: '10.0.16.8-10.0.16.9' }] });
    await post('/tenants', { name: 'acme', networks: ['n48'] });
    await post('/networks/default/renumbering', { to: 'n80' });
    assert.match((await apply('defragment')).join(), /renumber 10\.0\.112\.0/);
  });
});
