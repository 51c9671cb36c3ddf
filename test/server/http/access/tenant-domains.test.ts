import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite, V1 } from '../../../support/site.ts';

/** The tenant a has the network a1, and b has b1 and b2, in one VRF. The network `lan` has no tenant. */
async function start(domains: Readonly<Record<string, string>>) {
  const site = await startSite({
    identify: ({ headers: { from } }, requestId) => ({ actor: from ?? 'root', requestId, tenant: from }),
  });
  for (const [index, name] of ['a1', 'b1', 'b2', 'lan'].entries()) {
    await site.add(`10.${index + 1}.0.0/24`, { name, domain: domains[name] });
  }
  await site.add('10.9.0.0/24', { name: 'private', vrf: 'blue' });
  await site.post('/tenants', { name: 'a', networks: ['a1'] });
  await site.post('/tenants', { name: 'b', networks: ['b1', 'b2'], vrfs: ['blue'] });
  const updateAsB = async (network: string, body: object) =>
    site.api.patch(`${V1}/networks/${network}`).set('From', 'b').send(body);
  return { ...site, updateAsB };
}

describe('the domain that a tenant sets', () => {
  it("a tenant's DNS domain cannot overlap that of another tenant or of an unowned network", async () => {
    const { updateAsB, get } = await start({ a1: 'a.vm.test', lan: 'site.example' });
    for (const domain of ['web.a.vm.test', 'A.vm.test', 'vm.test', 'web.site.example']) {
      const { status, text } = await updateAsB('b1', { domain });
      assert.equal(status, 403, `${domain}: ${text}`);
      assert.doesNotMatch(text, /\ba1\b|10\.1\./);
    }
    assert.equal((await get<{ domain?: string }>('/networks/b1')).body.domain ?? undefined, undefined);
    for (const domain of ['b.vm.test', 'aa.vm.test']) assert.equal((await updateAsB('b1', { domain })).status, 200);
    assert.equal((await updateAsB('private', { domain: 'a.vm.test' })).status, 200, 'another VRF has its own DNS');
  });

  it('a tenant can set a DNS domain inside a subdomain that an admin has given it', async () => {
    const { updateAsB, patch } = await start({ lan: 'vm.test' });
    assert.equal((await patch('/networks/b1', { domain: 'b.vm.test' })).status, 200);
    for (const domain of ['b.vm.test', 'db.b.vm.test']) assert.equal((await updateAsB('b2', { domain })).status, 200);
    assert.equal((await updateAsB('b2', { domain: 'c.vm.test' })).status, 403);
  });

  it('a tenant can keep a DNS domain that it already shares with another tenant, but cannot take a new subdomain of it', async () => {
    const { updateAsB } = await start({ a1: 'vm.test', b1: 'vm.test' });
    for (const body of [{ mtu: 9000 }, { domain: 'vm.test', description: 'x' }]) {
      assert.equal((await updateAsB('b1', body)).status, 200);
    }
    assert.equal((await updateAsB('b2', { domain: 'web.vm.test' })).status, 403);
    assert.equal((await updateAsB('b1', { domain: null })).status, 200);
  });
});
