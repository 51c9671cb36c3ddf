import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

const UUID = 'abcdef00-0000-4000-8000-000000000001';

async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  await site.register(2);
  await site.admin.allocations.create({ network: 'lan', vm_id: 'vm1', hostname: 'shop' });
  const { secret } = await site.admin.tokens.create({ name: 'cli', role: 'operator' });
  const run = (words: string) =>
    ippool(['fenced-group', ...words.split(' '), '--server', site.url], { env: { IPPOOL_TOKEN: secret } });
  return { ...site, hv1, run };
}

describe('ippool fenced-group', () => {
  it('ippool fenced-group sets, lists, shows, and deletes a group of high-availability VMs, given by host name or UUID', async (t) => {
    const { run, hv1 } = await start(t);
    await run(`set ha --hosts hv2,hv1 --vms shop,${UUID.toUpperCase()}`);
    assert.deepEqual(JSON.parse((await run('show ha --json')).stdout), {
      name: 'ha',
      hosts: ['hv1', 'hv2'],
      vms: [UUID, 'vm1'],
    });
    assert.match((await run('list')).stdout, /^ha +hv1, hv2 +2$/m);
    assert.deepEqual((await hv1.client.hosts.get('hv1')).fenced_vms, [UUID, 'vm1']);
    await run('delete ha');
    assert.match((await run('show ha')).stderr, /Fenced group ha not found/);
  });

  it('fenced-group stores nothing if the name or a member is invalid', async (t) => {
    const { run, admin } = await start(t);
    for (const [words, message] of [
      ['ha --hosts hv1,HV2 --vms shop', /Host HV2 not found/],
      ['ha --hosts hv1,hv1 --vms shop', /two different hosts/],
      ['ha --hosts hv1,hv2 --vms shpo', /no VM has the ID "shpo"/],
      ['ha --hosts hv1,hv2', /vms is missing: a new group needs/],
      ['h:a --hosts hv1,hv2 --vms shop', /1 to 64/],
    ] as const) {
      assert.match((await run(`set ${words}`)).stderr, message);
    }
    assert.deepEqual(await admin.fencedGroups.list(), []);
  });

  it("fenced-group is refused with a host's token", async (t) => {
    const { hv1, admin } = await start(t);
    const members = { hosts: ['hv1', 'hv2'], vms: [UUID] };
    await admin.fencedGroups.set('ha', members);
    const groups = hv1.client.fencedGroups;
    for (const call of [
      () => groups.set('own', members),
      () => groups.remove('ha'),
      () => groups.get('ha'),
      () => groups.list(),
    ]) {
      await assert.rejects(call, { code: 'forbidden' });
    }
  });
});
