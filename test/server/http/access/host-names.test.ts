// A tenant must not learn the names of nodes, or of hosts that its own records do not name.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Cluster } from '../../../../src/features/cluster/members/cluster.ts';
import type { Client } from '../../../../src/client/client.ts';
import { type KnownNode, mergeNodes, withKnownNames } from '../../../../src/client/known-nodes.ts';
import { ippool } from '../../../cli/in-process.ts';
import { macOf, startSite } from '../../../features/hypervisors/hosts/site.ts';
import { FakeMembership, member, UNPROBED } from '../../../support/fake-membership.ts';

/** Three nodes, and the host hv1, which serves the tenant's network and pins all its addresses. */
async function start(t: TestContext) {
  const membership = new FakeMembership([1, 2, 3].map((n) => member(`${n}`, { node: `hv${n}` })));
  const cluster = new Cluster({ membership, node: 'hv2', name: '100', ownsMembers: true, ...UNPROBED });
  const site = await startSite(t, { cluster });
  const { admin, clientWith, url } = site;
  const urls = ['https://10.1.0.1:8080', url, 'https://10.1.0.3:8080'];
  t.mock.method(membership, 'nodes', () =>
    Promise.resolve(urls.map((url, at) => ({ node: `hv${at + 1}`, url, clock: 0, version: '', process: '' }))),
  );
  const hv1 = await site.register(1, { networks: ['10.9.0.0/29'] });
  const addresses = [2, 3, 4, 5, 6].map((host) => ({ ip: `10.9.0.${host}`, mac: macOf(host) }));
  await hv1.report({ pins: [{ binding: 0, addresses }] });
  const tokenOf = async (name: string, limits = {}) =>
    (await admin.tokens.create({ name, role: 'operator', ...limits })).secret;
  const env = { IPPOOL_SERVER: url, IPPOOL_TOKEN: await tokenOf('admin', { role: 'admin' }) };
  await ippool(['tenant', 'set', 'acme', '--vrf', 'default'], { env });
  const tokens = { tenant: await tokenOf('acme', { tenant: 'acme' }), operator: await tokenOf('ops') };
  /** Everything that a command prints for the tenant and for an operator of the whole site. */
  const outputsOf = async (line: string) => {
    const outputs = [];
    for (const [name, IPPOOL_TOKEN] of Object.entries(tokens)) {
      const env = { IPPOOL_SERVER: url, IPPOOL_TOKEN };
      const { stdout, stderr } = await ippool(line.replace('CALLER', name).split(' '), { env });
      outputs.push(stdout + stderr);
    }
    return outputs;
  };
  return { ...site, hv1, outputsOf, tenant: clientWith(tokens.tenant) };
}

describe('the names of nodes and hosts', () => {
  for (const [line, cause] of [
    ['allocate -n lan --json', /pinned/],
    ['address 10.9.0.2 --json', /pinned/],
    ['network update lan --cidr 10.8.0.0/28 --gateway 10.8.0.1 --json', /agent/],
  ] as const) {
    it(`"ippool ${line}" gives a tenant the cause, and only an operator the host`, async (t) => {
      const [tenant, operator] = await (await start(t)).outputsOf(line);
      assert.match(tenant, cause);
      assert.doesNotMatch(tenant, /hv1/);
      assert.match(operator, /hv1/);
    });
  }

  it('a tenant who asks for a pinned address is warned without the name of the host', async (t) => {
    const { tenant, hv1, outputsOf } = await start(t);
    await hv1.report({ pins: [{ binding: 0, addresses: [2, 3].map((host) => ({ ip: `10.9.0.${host}` })) }] });
    const wished = await tenant.ip.allocate({ vm_id: 'wishing', ip: '10.9.0.2' });
    const [demanded] = await outputsOf('allocate -n lan --vm CALLER --ip 10.9.0.3');
    for (const text of [String(wished.warnings), demanded]) {
      assert.match(text, /pinned/);
      assert.doesNotMatch(text, /hv1/);
    }
  });

  it("a tenant who asks for a guest's static address learns neither that guest nor its host", async (t) => {
    const { hv1, outputsOf } = await start(t);
    const addresses = [{ vrf: 'default', ip: '10.9.0.3', mac: macOf(9) }];
    await hv1.report({ inventory: [{ vm_id: 'g', vmid: '100', kind: 'VM', name: 'vault', host: 'hv1', addresses }] });
    const [tenant, operator] = await outputsOf('allocate -n lan --vm CALLER --ip 10.9.0.3 --json');
    assert.match(tenant, /address_reserved/);
    assert.doesNotMatch(tenant, /hv1|vault/);
    assert.match(operator, /vault.*hv1/);
  });

  it('a tenant who asks for an address that a host disputes after a restore does not learn that host', async (t) => {
    const { hv1, restore, outputsOf } = await start(t);
    const { recovered_from: restored_at } = restore();
    await hv1.report({ disputed: { restored_at, addresses: [{ vm_id: 'lost', vrf: 'default', ip: '10.9.0.3' }] } });
    const [tenant, operator] = await outputsOf('allocate -n lan --vm CALLER --ip 10.9.0.3 --json');
    assert.match(tenant, /address_reserved/);
    assert.doesNotMatch(tenant, /hv1/);
    assert.match(operator, /disputed by hv1/);
  });

  it('a tenant whose VM has a disputed address does not learn the host from a lookup', async (t) => {
    const { hv1, restore, tenant } = await start(t);
    await tenant.allocations.create({ network: 'lan', vm_id: 'web', ip: '10.9.0.3' });
    const { recovered_from: restored_at } = restore();
    await hv1.report({ disputed: { restored_at, addresses: [{ vm_id: 'lost', vrf: 'default', ip: '10.9.0.3' }] } });

    for (const call of [() => tenant.ip.get('web'), () => tenant.vms.config('web'), () => tenant.vms.why('web')]) {
      const text = JSON.stringify(await call().catch(({ message, details }) => ({ message, details })));
      assert.match(text, /disputed by a host/);
      assert.doesNotMatch(text, /hv1/);
    }
  });

  it('status tells a tenant that the quorum is lost, and only an operator which nodes are missing', async (t) => {
    const { app, outputsOf } = await start(t);
    const value = { reached: 1, total: 3, node: 'hv2', missing: ['hv1', 'hv3'] };
    Object.defineProperty(app.health, 'lostQuorum', { value });
    const [tenant, operator] = await outputsOf('status --json');
    assert.match(tenant, /This node reaches only 1 of 3/);
    assert.doesNotMatch(tenant, /hv\d/);
    assert.match(operator, /Start hv1 or hv3/);
  });

  it("the list of nodes gives a tenant's login the URLs to switch to, but no names", async (t) => {
    const { tenant, admin, url } = await start(t);
    const namesFor = async (client: Client) => (await client.cluster.nodes()).nodes.map(({ name }) => name);
    assert.deepEqual(await namesFor(admin), ['hv2', 'hv1', 'hv3']);
    assert.deepEqual(await namesFor(tenant), ['', '', '']);
    let known: readonly KnownNode[] = mergeNodes([], await admin.cluster.nodes(), url);
    const urlsOf = () => new Set(known.flatMap(({ urls }) => urls));
    const before = urlsOf();
    for (let round = 0; round < 2; round++) known = mergeNodes(known, await tenant.cluster.nodes(), url);
    assert.deepEqual(urlsOf(), before);
    assert.deepEqual(withKnownNames({ reached: 1, total: 3 }, known, url), { reached: 1, total: 3 });
  });
});
