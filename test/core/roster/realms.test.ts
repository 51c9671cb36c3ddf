import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { encodeReporters } from '../../../src/core/roster/note.ts';
import { ADMIN, RosterSite } from './site.ts';

const PENDING = 'agents_pending';
const ACME = { scope: { actor: 'of-acme', requestId: 'test', tenant: 'acme' }, network: 'acme' };

/** The site's hosts hv1 and hv2, and those of a tenant, which calls one of them hv1 too. */
async function siteWithTenant() {
  const site = await RosterSite.open();
  await site.app.tokens.setTenant(ADMIN, { name: 'acme', vrfs: ['blue'], networks: [] });
  await site.app.networks.add(ADMIN, { name: 'acme', vrf: 'blue', cidr: parseCidr('10.1.0.0/24') });
  const ofAcme = (host: string, vm?: string, more = {}) =>
    site.call(host, vm, { ...ACME, folder: `acme ${host}`, ...more });

  await site.fill('hv1', 'hv2');
  for (const host of ['hv1', 'own', 'hv1']) await ofAcme(host, `acme-${host}`);
  return { site, ofAcme };
}

describe("a tenant's hosts", () => {
  it("a tenant's note reveals neither the hosts nor the allocations of others", async () => {
    const { site, ofAcme } = await siteWithTenant();
    const before = site.notes.get('acme hv1');
    await site.call('hv2', 'more');
    await ofAcme('hv1');

    assert.equal(site.notes.get('acme hv1'), before);
    assert.doesNotMatch(before, /hv2/);
    assert.deepEqual(
      site.app.hostWait.reporters(ACME.scope).map(({ host }) => host),
      ['hv1', 'own'],
    );
  });

  it("a tenant's note holds up only its own networks, even if it is copied from the site", async () => {
    const { site, ofAcme } = await siteWithTenant();
    const copy = [...site.events];
    await site.call('hv2', 'later');
    await ofAcme('hv1', 'later');
    await site.startOn(copy);

    assert.equal(await ofAcme('hv1', 'new'), PENDING);
    await ofAcme('hv1', undefined, { note: site.notes.get('hv2').replace('1~0.0', '1~7.7') });
    assert.deepEqual(site.awaited, ['own']);
    await site.allocate('of-the-site');
    assert.equal(await ofAcme('own', 'new'), undefined);
  });

  it("after a restore, a tenant cannot speak for the site's host, and the site does not wait for the tenant's", async () => {
    const { site, ofAcme } = await siteWithTenant();
    await site.restore([...site.events]);

    await ofAcme('hv1');
    assert.equal(await site.call('hv2', 'new'), PENDING);
    assert.equal(await site.call('hv1', 'new'), undefined);
    assert.equal(await ofAcme('hv1', 'new'), PENDING);
  });
});

describe('a host that gets another token', () => {
  it('its note proves no loss', async () => {
    const { site, ofAcme } = await siteWithTenant();
    assert.equal(await ofAcme('hv2', 'new', { note: site.notes.get('hv2') }), undefined);
  });

  it('it is not awaited under its former token, which was limited to networks', async () => {
    const site = await RosterSite.open();
    await site.call('hv1', 'web', { scope: { actor: 'former', requestId: 'test', networks: new Set(['default']) } });
    await site.restore([...site.events]);
    assert.equal(await site.call('hv1', 'new'), undefined);
  });
});

describe('a retired host', () => {
  it('a tenant that uses its name does not bring it back', async () => {
    const { site, ofAcme } = await siteWithTenant();
    await site.app.hostWait.retire(ADMIN, 'hv2');
    await ofAcme('hv2', 'new');
    await site.restore([...site.events]);
    assert.equal(await site.call('hv1', 'new'), undefined);
  });

  it("the site's network waits for its plain requests, even if a tenant has a host of that name", async () => {
    const { site, ofAcme } = await siteWithTenant();
    await site.app.hostWait.retire(ADMIN, 'hv2');
    await ofAcme('hv2', 'new');
    site.pass(1000);
    await site.allocate('plain', { host: 'hv2' });
    await site.restore([...site.events]);
    assert.equal(await site.call('hv1', 'new'), PENDING);
  });
});

describe("a host's own token", () => {
  it('its note begins the wait for all hosts, and it holds up only the networks that it may use', async () => {
    const site = await RosterSite.open();
    await site.app.networks.add(ADMIN, { name: 'other', cidr: parseCidr('10.1.0.0/24') });
    const own = (host: string) => ({ scope: { actor: host, requestId: 'test', host, networks: new Set(['default']) } });
    for (const host of ['hv1', 'hv2']) await site.call(host, `first-of-${host}`, own(host));
    const copy = [...site.events];
    await site.call('hv1', 'later', own('hv1'));
    await site.startOn(copy);

    assert.equal(await site.call('hv1', 'new', own('hv1')), PENDING);
    await site.allocate('elsewhere', { network: 'other' });
    assert.equal(await site.call('hv2', 'new', own('hv2')), undefined);
  });
});

it("the site's notes reach all of its hosts, although many hosts of a tenant have joined between them", () => {
  const agentOf = (name: string, realm = '') => ({ name, program: 'agent', realm }) as const;
  const ofTenant = (prefix: string) => Array.from({ length: 20 }, (_, n) => agentOf(`${prefix}${n}`, 'tenant:acme'));
  const all = [agentOf('hv1'), ...ofTenant('a'), agentOf('hv2'), ...ofTenant('b')];

  // A tenant's notes name no host of the site, so these two must name each other.
  for (const maxLength of [Infinity, 100]) {
    assert.match(encodeReporters(all, 'hv1', maxLength), /hv2:agent/);
    assert.match(encodeReporters(all, 'hv2', maxLength), /hv1:agent/);
  }
});
