import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seededRandom, startSite } from '../../../support/site.ts';

const DAY_MS = 86_400_000;

/** Tenants with VRFs of their own. The tenant of scope.extended.test.ts has none, so it is refused all plans and containers. */
async function start() {
  let random = seededRandom();
  const site = await startSite({
    random: () => random(),
    identify: ({ headers: { from } }, requestId) => ({ actor: from ?? 'root', requestId, tenant: from }),
  });
  await site.post('/tenants', { name: 'red', vrfs: ['red', 'red-2'] });
  await site.post('/tenants', { name: 'blue', vrfs: ['blue'] });
  site.pass(1000);
  const send = async (tenant: string, path: string, body?: object) => {
    const call = body ? site.api.post(`/api/v1${path}`).send(body) : site.api.get(`/api/v1${path}`);
    const { status, text } = await call.set({ From: tenant, 'X-Request-Id': 'r-1' });
    return { status, text };
  };
  const create = async (tenant: string, path: string, body: object) => {
    const { status, text } = await send(tenant, path, body);
    assert.equal(status, 201, text);
    return (JSON.parse(text) as { id: string }).id;
  };
  /** Gives a tenant two containers, a network, and a plan, with the same names and addresses as any other. */
  const fill = async (vrf: string, seed: number) => {
    random = seededRandom(seed);
    const container = await create(vrf, '/networks', { cidr: '10.0.0.0/16', vrf, name: 'site', kind: 'container' });
    const network = await create(vrf, '/networks', { cidr: '10.0.0.0/29', vrf, name: 'web', labels: { team: vrf } });
    for (let n = 1; n <= 6; n++) {
      await create(vrf, '/allocations', {
        network,
        vm_id: `vm-${n}`,
        hostname: `web-${n}`,
        mac: `02:00:00:00:00:0${n}`,
      });
    }
    const spare = await create(vrf, '/networks', { cidr: '10.1.0.0/16', vrf, kind: 'container' });
    const plan = await create(vrf, '/plans?save=true', {
      container,
      requirements: [{ name: 'db', prefix_length: 24 }],
    });
    return { container, network, spare, plan };
  };
  return { ...site, send, create, fill };
}

describe('a tenant with VRFs of its own', () => {
  it('a tenant gets the same reports, search results, and plans whether or not another tenant uses the same network names and addresses', async () => {
    const shared = await start();
    const alone = await start();
    const { container, network, spare, plan } = await shared.fill('blue', 2);
    for (const site of [shared, alone]) {
      await site.fill('red', 3);
      site.pass(30 * DAY_MS);
    }
    const compare = async (status: number, path: string, body?: object) => {
      const response = await shared.send('red', path, body);
      assert.deepEqual(response, await alone.send('red', path, body), path);
      assert.equal(response.status, status, `${path}: ${response.text}`);
    };
    for (const path of ['summary', 'summary?tenant=blue', 'usage?by=label:team', 'check', 'check?vrf=blue', 'verify']) {
      await compare(200, `/${path}`);
    }
    for (const path of [
      'recommendations',
      'report',
      'plans',
      'search?q=web',
      'search?q=02:00:00:00:00:01',
      'networks/site/blocks',
    ]) {
      await compare(200, `/${path}`);
    }
    for (const view of ['map', 'usage', 'forecast', 'addresses/10.0.0.1']) {
      await compare(200, `/networks/web/${view}`);
      await compare(404, `/networks/${network}/${view}`);
    }
    for (const path of [`/networks/${container}/blocks`, `/check?network=${network}`, `/plans/${plan}`]) {
      await compare(404, path);
    }
    for (const action of ['apply', 'rebase']) await compare(404, `/plans/${plan}/${action}`, {});
    await compare(404, `/recommendations/reclaim:${spare}/dismiss`, { reason: 'sabotage' });
    const requirements = [{ name: 'db', prefix_length: 24 }];
    await compare(404, '/plans', { container, requirements });
    await compare(403, '/plans', { container: '10.0.0.0/8', vrf: 'blue', requirements });
    await compare(200, '/plans', { container: 'site', requirements });
    assert.match((await shared.send('blue', '/recommendations')).text, new RegExp(`reclaim:${spare}`));
  });

  it("a tenant's network tree does not put a network inside a container that is in a different VRF", async () => {
    const { create, send } = await start();
    await create('red', '/networks', { cidr: '10.0.0.0/16', vrf: 'red', kind: 'container' });
    await create('red', '/networks', { cidr: '10.0.0.0/24', vrf: 'red-2' });
    const tree = JSON.parse((await send('red', '/networks?tree=true')).text) as { depth: number }[];
    assert.deepEqual(
      tree.map(({ depth }) => depth),
      [0, 0],
    );
  });
});
