import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../../src/api/schemas/networks.ts';
import type { SavedPlan } from '../../../../../src/api/schemas/plans.ts';
import { MARK_TAG } from '../../../../../src/features/clouds/drift/action.ts';
import { anonymous } from '../../../../../src/server/http/access.ts';
import type { Scope } from '../../../../../src/core/engine/scope/scope.ts';
import { LAB, REALIZE, refused, startLab } from './site.ts';

const WEB = { cidr: '10.0.1.0/24', name: 'web', labels: { team: 'shop' } };
/** As AWS. */
const reservedIn = () => ({ gateway: '10.0.1.1', reserved: [0, 1, 2, 3, 255].map((last) => `10.0.1.${last}`) });

describe('a network that is realized', () => {
  it('creating a network with both a cloud subnet and per-VM subnets (subnet_length) is rejected', async () => {
    const lab = await startLab();
    await refused(lab.post('/networks', { ...WEB, ...REALIZE, subnet_length: 30 }), 'invalid_request', /subnet_length/);
  });

  it('creating a network with a cloud subnet is a dry run by default, which shows the cloud API calls and the approvals needed', async () => {
    const lab = await startLab();
    await lab.require('one');
    const before = lab.store.commits.length;
    const { status, body } = await lab.post<Network>('/networks', { ...WEB, realize: true, provider: 'lab' });
    assert.deepEqual([status, body.dry_run, body.status, body.realization?.proposal], [200, true, 'reserved', null]);
    const { description, calls = [], required } = body.realization?.confirmation ?? {};
    assert.match(description ?? '', /^Create the subnet web \(10.0.1.0\/24\) of vpc in onprem:lab north/);
    assert.deepEqual([calls.map(({ operation }) => operation), required], [['CreateSubnet', 'AddTags'], 1]);
    assert.equal(lab.store.commits.length, before);
  });

  it('a network whose cloud subnet is still to be created provides no addresses yet, and excludes those that the cloud reserves', async () => {
    const identify: typeof anonymous = (request, id) => ({ ...anonymous(request, id), person: 'ada' });
    const lab = await startLab({ writer: () => ({ reservedIn }), identify });
    const { status, gateway, excluded, account, region } = await lab.add(WEB.cidr, { ...WEB, ...REALIZE });
    assert.deepEqual(
      { status, gateway, excluded, account, region },
      { status: 'reserved', gateway: '10.0.1.1', excluded: ['10.0.1.2-10.0.1.3'], ...LAB },
    );
    assert.deepEqual(
      lab.store.commits.at(-1)?.map(({ type }) => type),
      ['network_added', 'proposal_made', 'realization_set'],
    );
    assert.deepEqual([...lab.proposalTable.open.values()][0]?.made.people, ['ada']);
    await refused(lab.post('/allocations', { network_id: 'web', vm_id: 'vm' }), 'network_draining');
    await lab.settle();
    assert.equal((await lab.stats('web')).available_ips, 256 - 5);
  });

  it('a network becomes active once its cloud subnet is created, and stale reads from the cloud cause no drift', async () => {
    const lab = await startLab();
    await lab.add(WEB.cidr, { ...WEB, ...REALIZE });
    assert.deepEqual(await lab.lines(), []);
    lab.fake.faults.lag = 2;
    await lab.settle();
    const { status, realization } = await lab.show('web');
    const [subnet] = lab.subnets();
    assert.deepEqual([status, realization?.state, realization?.subnet], ['active', 'realized', subnet?.id]);
    assert.equal(
      lab.proposalTable.realizations.findMark({ provider: 'lab', ...LAB, subnet: subnet?.id ?? '' }),
      subnet?.tags?.[MARK_TAG],
    );
    for (let syncs = 0; syncs < 4; syncs++) {
      assert.deepEqual(await lab.lines(), [], `after ${syncs} syncs`);
      await lab.sync();
    }
    assert.equal((await lab.give({ network_id: 'web', vm_id: 'vm' })).ip, '10.0.1.2');
  });

  it('a cloud subnet that ippool has just created is not reported as drift if a sync finds it before its network becomes active', async () => {
    const lab = await startLab({ writer: () => ({ isParentless: true }) });
    await lab.add('10.9.0.0/24', { name: 'web', vrf: 'blue', ...REALIZE });
    await lab.execute();
    await lab.sync();
    assert.deepEqual([lab.subnets().length, (await lab.show('web')).status, await lab.lines()], [1, 'reserved', []]);
  });

  it('a cloud subnet that ippool created is reported as missing if it is deleted before any sync has seen it', async () => {
    const lab = await startLab();
    lab.fake.faults.lag = 1;
    const { realization } = await lab.realized(WEB.cidr, 'web');
    lab.fake.faults.lag = 0;
    lab.fake.remove(LAB, 'subnet', realization?.subnet ?? '');
    await lab.sync();
    assert.deepEqual(await lab.lines(), ['missing 10.0.1.0/24']);
  });

  for (const status of ['rejected', 'expired'] as const) {
    it(`a network keeps its CIDR reserved if the proposal to create its cloud subnet ends as "${status}", and the creation can be retried`, async () => {
      const lab = await startLab();
      await lab.require('one');
      const added = await lab.add(WEB.cidr, { name: 'web', ...REALIZE });
      assert.equal((await lab.update('web', REALIZE)).realization?.proposal, added.realization?.proposal);
      await lab.end(added.realization?.proposal, status, 'not now');
      await lab.settle();
      const failed = await lab.show('web');
      assert.deepEqual(
        [failed.status, failed.realization?.state, failed.realization?.problem],
        ['reserved', 'creation_failed', `${status}: not now`],
      );
      await refused(lab.patch('/networks/web', { status: 'active' }), 'network_realized', /--realize/);
      await lab.approve((await lab.update('web', { realize: true, dry_run: false })).realization?.proposal);
      await lab.settle();
      assert.deepEqual([(await lab.show('web')).status, lab.calls()], ['active', ['CreateSubnet 10.0.1.0/24']]);
    });
  }

  it("if a network's cloud subnet was created but could not be tagged, a retry tags that subnet instead of creating another", async () => {
    const lab = await startLab();
    lab.fake.control.faults.fate = ({ operation }) => (operation === 'CreateSubnet' ? undefined : 'denied');
    const { realization } = await lab.realized(WEB.cidr, 'web', WEB);
    assert.match(realization?.problem ?? '', /^half done: AddTags/);
    await refused(lab.remove('/networks/web'), 'network_realized');
    await lab.sync();
    lab.fake.control.faults = {};
    await lab.update('web', REALIZE);
    await lab.settle();
    assert.deepEqual(await lab.lines(), [], 'although the last sync has seen it without its tags');
    assert.deepEqual(
      [(await lab.show('web')).status, lab.calls()],
      ['active', ['CreateSubnet 10.0.1.0/24', 'AddTags 10.0.1.0/24']],
    );
  });

  it('an existing network can get a cloud subnet, unless it uses an address the provider reserves', async () => {
    const lab = await startLab({ writer: () => ({ reservedIn }) });
    await lab.add(WEB.cidr, { name: 'web' });
    const { id } = await lab.give({ network_id: 'web', vm_id: 'vm', ip: '10.0.1.3' });
    await refused(lab.patch('/networks/web', REALIZE), 'network_in_use', /reserves 10.0.1.3/);
    await lab.ok(lab.post(`/allocations/${id}/release`));
    const dry = await lab.update('web', { realize: true, provider: 'lab', name: 'shop' });
    assert.deepEqual([dry.name, dry.status, (await lab.show('web')).status], ['shop', 'active', 'active']);
    await lab.update('web', { ...REALIZE, name: 'shop' });
    await lab.settle();
    assert.deepEqual([lab.subnets().map(({ name }) => name), (await lab.show('shop')).status], [['shop'], 'active']);
  });

  it('a network keeps a status that an operator sets while its cloud subnet is being created', async () => {
    const lab = await startLab();
    await lab.add(WEB.cidr, { name: 'web', ...REALIZE });
    await lab.update('web', { status: 'blocked' });
    await lab.settle();
    const { status, realization } = await lab.show('web');
    assert.deepEqual([status, realization?.state], ['blocked', 'realized']);
  });

  it('one request creates several networks with cloud subnets in a container, and repeating the request creates nothing', async () => {
    const lab = await startLab();
    const carve = (more: object) =>
      lab.post<Network[]>('/networks/10.0.0.0%2F16/children', {
        prefix_length: 24,
        count: 2,
        name: 'web',
        ...REALIZE,
        ...more,
      });
    const before = lab.store.commits.length;
    assert.deepEqual(
      (await carve({ dry_run: true })).body.map(({ dry_run }) => dry_run),
      [true, true],
    );
    assert.deepEqual(
      [(await carve({})).status, (await carve({})).status, lab.store.commits.length],
      [201, 200, before + 1],
    );
    await lab.settle();
    assert.deepEqual(lab.calls(), ['CreateSubnet 10.0.0.0/24', 'CreateSubnet 10.0.1.0/24']);
  });

  it('applying a network plan adds its networks and proposes their cloud subnets in one commit', async () => {
    const lab = await startLab();
    const save = (...requirements: object[]) =>
      lab.ok(lab.post<SavedPlan>('/plans?save=true', { container: '10.0.0.0/16', requirements }));
    const first = await save(
      { name: 'web', prefix_length: 24, realize: true, provider: 'lab' },
      { name: 'db', prefix_length: 25 },
    );
    const dry = await lab.ok(lab.post<SavedPlan>(`/plans/${first.id}/apply`));
    assert.deepEqual(
      [dry.dry_run, dry.status, dry.blocks.map(({ realization }) => realization?.state)],
      [true, 'open', ['creating', undefined]],
    );
    await lab.ok(lab.post(`/plans/${first.id}/apply`, { dry_run: false }));
    assert.deepEqual(
      lab.store.commits.at(-1)?.map(({ type }) => type),
      ['network_added', 'network_added', 'plan_applied', 'proposal_made', 'realization_set'],
    );
    const second = await save({ name: 'app', prefix_length: 24, count: 2 });
    await refused(
      lab.post(`/plans/${second.id}/apply`, { ...REALIZE, account: 'aws:1' }),
      'invalid_request',
      /^account/,
    );
    await lab.ok(lab.post(`/plans/${second.id}/apply`, REALIZE));
    assert.deepEqual(
      [...lab.proposalTable.open.values()].map(({ made }) => made.plan),
      [first.id, second.id, second.id],
    );
    await lab.settle();
    assert.deepEqual(
      lab
        .subnets()
        .map(({ name }) => name)
        .sort(),
      ['app-1', 'app-2', 'web'],
    );
  });

  it('a caller that is limited to some networks cannot see, create, or delete the cloud subnet of a network', async () => {
    let limit: Partial<Scope> = {};
    const lab = await startLab({ identify: (request, id) => ({ ...anonymous(request, id), ...limit }) });
    const { id } = await lab.realized(WEB.cidr, 'web');
    const tag = (await lab.get('/networks/web')).get('ETag');
    limit = { networks: new Set([id]) };
    for (const path of ['/networks/web', '/networks', '/networks?tree=true']) {
      assert.doesNotMatch((await lab.get(path)).text, /realization|subnet/, path);
    }
    assert.equal((await lab.get('/networks/web')).get('ETag'), tag);
    for (const realize of [true, false]) await refused(lab.patch('/networks/web', { realize }), 'forbidden');
    await refused(lab.post('/networks/web/decommission'), 'forbidden');
    await refused(lab.remove('/networks/web'), 'network_realized', /^(?!.*(lab|subnet|prop-))/);
  });

  it('a network request is refused if its options for creating a cloud subnet are misspelled or would have no effect', async () => {
    const lab = await startLab();
    for (const more of [{ realise: true }, { ...REALIZE, kind: 'container' }]) {
      await refused(lab.post('/networks', { ...WEB, ...more }), 'invalid_request');
    }
    await refused(lab.patch('/networks/default', REALIZE), 'invalid_request', /default/);
    await refused(lab.patch('/networks/default', { provider: 'lab' }), 'invalid_request', /only with "realize"/);
  });

  it('adding a network without asking for a cloud subnet is refused if the request names a provider', async () => {
    const lab = await startLab();
    await refused(lab.post('/networks', { ...WEB, provider: 'lab' }), 'invalid_request', /only with "realize"/);
  });
});
