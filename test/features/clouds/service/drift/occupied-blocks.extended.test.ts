import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ContainerBlock } from '../../../../../src/api/schemas/carving.ts';
import type { Drift } from '../../../../../src/api/schemas/drift.ts';
import type { Network } from '../../../../../src/api/schemas/networks.ts';
import type { Plan, SavedPlan } from '../../../../../src/api/schemas/plans.ts';
import { assertError } from '../../../../support/error-response.ts';
import { address, keyOf, startDriftSite, subnet, vpc } from './site.ts';

const FOREIGN = subnet('foreign', '10.0.0.0/24');

/** The VPC 10.0.0.0/16 is imported as the container `main`. */
async function startImported() {
  const site = await startDriftSite();
  await site.see([vpc('10.0.0.0/16', { name: 'main' })]);
  await site.apply('import');
  return site;
}
type Site = Awaited<ReturnType<typeof startImported>>;

async function carve(site: Site, body: object, container = 'main'): Promise<string[]> {
  const response = await site.post<Network[]>(`/networks/${container}/children`, { strategy: 'first', ...body });
  assert.equal(response.status, 201, response.text);
  return response.body.map(({ cidr }) => cidr);
}

async function plan(site: Site, container: string, ...requirements: object[]): Promise<string[]> {
  const { body, status, text } = await site.post<Plan>('/plans', { container, requirements });
  assert.equal(status, 200, text);
  return body.blocks.map(({ cidr }) => cidr);
}

async function steps(site: Site): Promise<string[]> {
  const { body } = await site.get<{ plan: { description: string }[] }[]>('/recommendations');
  return body.flatMap((each) => each.plan.map(({ description }) => description));
}

describe('a block that a provider reports in use', () => {
  it('a new network in a container avoids a CIDR that a cloud already uses, unless the request names that CIDR', async () => {
    const site = await startImported();
    await site.see([FOREIGN, subnet('small', '10.0.2.64/28')]);
    assert.deepEqual(await carve(site, { prefix_length: 24, count: 2 }), ['10.0.1.0/24', '10.0.3.0/24']);
    assert.deepEqual(await carve(site, { cidr: '10.0.2.64/28' }), ['10.0.2.64/28']);
    await site.miss(FOREIGN);
    assert.deepEqual(await carve(site, { prefix_length: 24 }), ['10.0.0.0/24']);
  });

  it('if a container has no room because of a subnet discovered in a cloud, the error gives that reason', async () => {
    const site = await startImported();
    await site.see([FOREIGN]);
    const { body } = await site.post<{ code: string; error: string }>('/networks/main/children', { prefix_length: 16 });
    assert.equal(body.code, 'pool_exhausted');
    assert.match(body.error, /that a provider reports in use/);
  });

  it("carving a network avoids the VPCs and addresses discovered in the container's VRF, and ignores those in other VRFs", async () => {
    const site = await startDriftSite();
    await site.see([vpc('10.0.0.0/16'), address('10.1.0.9', { network: 'bridge' })]);
    for (const vrf of ['default', 'red']) await site.add('10.0.0.0/8', { kind: 'container', name: `in-${vrf}`, vrf });
    assert.deepEqual(await carve(site, { prefix_length: 24 }, 'in-default'), ['10.1.1.0/24']);
    assert.deepEqual(await carve(site, { prefix_length: 24 }, 'in-red'), ['10.0.0.0/24']);
  });

  it('a network plan avoids a CIDR that a cloud already uses, also inside a container that the plan creates', async () => {
    const site = await startDriftSite();
    await site.see([vpc('10.0.0.0/16'), FOREIGN]);
    const web = { name: 'web', prefix_length: 24 };
    assert.deepEqual(await plan(site, '10.0.0.0/16', web), ['10.0.0.0/16', '10.0.1.0/24']);
    await site.add('10.0.0.0/16', { kind: 'container', name: 'main' });
    assert.deepEqual(await plan(site, 'main', web), ['10.0.1.0/24']);
    assert.deepEqual(await plan(site, 'main', { name: 'same', cidr: '10.0.0.0/24' }), ['10.0.0.0/24']);
  });

  it('a saved network plan becomes outdated when a cloud starts to use one of its CIDRs, unless the user chose that CIDR explicitly', async () => {
    const site = await startImported();
    const save = async (requirement: object) =>
      (await site.post<SavedPlan>('/plans?save=true', { container: 'main', requirements: [requirement] })).body.id;
    const chosen = await save({ name: 'web', prefix_length: 24 });
    const requested = await save({ name: 'same', cidr: '10.0.0.64/28' });
    await site.see([subnet('small', '10.0.0.64/28')]);
    assertError(await site.post(`/plans/${chosen}/apply`, {}), 409, 'plan_outdated');
    await site.post(`/plans/${chosen}/rebase`);
    assert.equal((await site.post<Plan>(`/plans/${chosen}/apply`, {})).body.blocks[0]?.cidr, '10.0.1.0/24');
    assert.equal((await site.post(`/plans/${requested}/apply`, {})).status, 200);
  });

  it("a container's list of free blocks leaves out the CIDRs that a cloud already uses", async () => {
    const site = await startImported();
    await site.add('10.0.128.0/17');
    await site.see([subnet('a', '10.0.0.0/18'), subnet('b', '10.0.96.0/20')]);
    const blocks = async (query: string) =>
      (await site.get<ContainerBlock[]>(`/networks/main/blocks?${query}`)).body
        .map(({ cidr, status }) => `${cidr.slice('10.0.'.length)} ${status}`)
        .join(', ');
    assert.equal(await blocks(''), '0.0/18 used, 64.0/19 free, 96.0/20 used, 112.0/20 free, 128.0/17 used');
    assert.equal(await blocks('status=free'), '64.0/19 free, 112.0/20 free');
    assert.equal(await blocks('status=free&prefix_length=20'), '64.0/20 free, 80.0/20 free, 112.0/20 free');
    assert.equal(await blocks('prefix_length=18'), '0.0/18 used, 64.0/18 partial, 128.0/18 used, 192.0/18 used');
  });

  it('ippool does not recommend growing a full network into a CIDR that a cloud already uses', async () => {
    const site = await startImported();
    await site.give({ network: (await site.add('10.0.0.0/28')).id, count: 13 });
    await site.see([subnet('own', '10.0.0.0/28')]);
    assert.deepEqual(await steps(site), ['Resize 10.0.0.0/28 to 10.0.0.0/27', 'Add the network 10.0.0.16/28']);
    await site.see([subnet('next', '10.0.0.16/28')]);
    assert.deepEqual(await steps(site), ['Add the network 10.0.0.32/28']);
    assert.doesNotMatch((await site.get('/check')).text, /network resize/);
  });

  it('ippool does not recommend defragmenting a container by moving a network to a CIDR that a cloud already uses', async () => {
    const site = await startImported();
    for (let third = 16; third < 256; third += 32) await site.add(`10.0.${third}.0/24`);
    const [before = ''] = await steps(site);
    const [, target] = /^Add the network (\S+), and renumber /.exec(before) ?? assert.fail(before);
    await site.see([subnet('foreign', target)]);
    const after = await steps(site);
    assert.equal(after.length, 1);
    assert.ok(!after.join().includes(target), after.join());
  });
});

describe('a subnet that a provider keeps for itself', () => {
  it('a subnet that the cloud reserves for its own use provides no addresses after it is imported or matched to a network', async () => {
    const site = await startImported();
    await site.add('10.0.2.0/24', { name: 'nat' });
    await site.see([
      subnet('proxy', '10.0.1.0/24', { is_reserved: true }),
      subnet('nat', '10.0.2.0/24', { is_reserved: true }),
    ]);
    await site.apply('import');
    for (const network of ['proxy', 'nat']) {
      const { body } = await site.post<{ code: string }>('/allocations', { network, vm_id: 'vm' });
      assert.equal(body.code, 'network_draining');
    }
  });

  it('drift is reported if the cloud reserves an already imported subnet for its own use', async () => {
    const site = await startImported();
    await site.see([subnet('proxy', '10.0.1.0/24')]);
    await site.apply('import');
    await site.see([subnet('proxy', '10.0.1.0/24', { is_reserved: true })]);
    assert.deepEqual(await site.lines(), ['in_use_but_free 10.0.1.1']);
    await site.apply('link');
    assert.deepEqual(await site.lines(), []);
  });
});

describe('a second VPC with the CIDR of a linked one', () => {
  it("a second VPC with the CIDR of an imported VPC is reported as an overlap, and does not hide the first VPC's new subnets", async () => {
    const site = await startImported();
    const twin = vpc('10.0.0.0/16', { id: 'twin' });
    await site.see([twin, subnet('new', '10.0.1.0/24'), subnet('other', '10.0.2.0/24', { network: 'twin' })]);
    assert.deepEqual(await site.lines(), ['overlap 10.0.0.0/16', 'overlap 10.0.0.0/16', 'unmanaged 10.0.1.0/24']);
    const overlaps: Drift[] = await site.list('?kind=overlap');
    for (const { problem } of overlaps) {
      assert.ok(problem.includes(`ippool mapping set ${keyOf(twin)} --to-vrf`), problem);
    }
  });
});
