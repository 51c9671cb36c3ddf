import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TenantTable } from '../../../../src/core/access/tenant-table.ts';
import { type ErrorCode, PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { finish } from '../../../../src/base/collections/steps.ts';
import { AllocationIds } from '../../../../src/core/pool/allocation/allocation-id.ts';
import { decideAddContainer } from '../../../../src/core/pool/decide/container.ts';
import { decideMove } from '../../../../src/core/pool/decide/move.ts';
import { decideAddNetwork, decideRemoveNetwork } from '../../../../src/core/pool/decide/network.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { Visibility } from '../../../../src/core/engine/scope/visibility.ts';
import { Setting } from '../../pool/setting.ts';

const ALL: Scope = { actor: 'anna', requestId: 'r-1' };
const only = (...networks: string[]): Scope => ({ ...ALL, networks: new Set(networks) });

function start() {
  const pool = new AddressSpace();
  const add = (id: string, text: string, more: object = {}) => {
    const cidr = parseCidr(text) ?? assert.fail(text);
    const origin = { at: 1, actor: 'anna', request_id: 'r-1' };
    for (const event of decideAddNetwork(pool, id, { cidr, ...more }, origin)) pool.apply(event);
  };
  add('n-1', '10.1.0.0/24', { name: 'vms' });
  add('n-2', '10.1.0.0/24', { name: 'vms', vrf: 'blue' });
  add('n-3', 'fd00::/64', { name: 'six' });
  const visibility = new Visibility(pool);
  const find = (scope: Scope, text: string, vrf?: string) => visibility.findNetwork(scope, text, vrf)?.id;
  return { add, pool, visibility, find };
}

describe('Visibility', () => {
  it('looking up a network finds it by its ID, its name, or its CIDR in any spelling', () => {
    const { find } = start();
    for (const text of ['n-3', 'six', 'fd00::/64', 'FD00:0:0:0::/64', 'fd00:0000::0/64']) {
      assert.equal(find(ALL, text), 'n-3');
    }
    for (const text of ['n-4', 'seven', 'fd00::/65', 'fd00::1/64', 'fd00::', '10.1.0.0', '']) {
      assert.equal(find(ALL, text), undefined);
    }
  });

  it('looking up a network by a name or CIDR that exists in two VRFs fails, unless a VRF is given or the caller sees only one', () => {
    const { find } = start();
    for (const text of ['vms', '10.1.0.0/24']) {
      assert.throws(() => find(ALL, text), hasCandidates('n-1', 'n-2'));
      assert.equal(find(ALL, text, 'blue'), 'n-2');
      assert.equal(find(only('n-1', 'n-3'), text), 'n-1', 'not ambiguous for whoever sees one of them');
      assert.equal(find(only('n-1'), text, 'blue'), undefined);
    }
    assert.equal(find(ALL, 'n-2', 'blue'), 'n-2');
    assert.equal(find(ALL, 'n-2', 'default'), undefined, 'an id in another VRF');
  });

  it("if one network's ID equals another network's name, a lookup returns the network with that ID, unless the caller may not see it", () => {
    const { add, find } = start();
    add('six', '10.9.0.0/24');
    assert.equal(find(ALL, 'six'), 'six');
    assert.equal(find(only('n-3'), 'six'), 'n-3');
  });

  it('a limited token sees only the events of its own networks and VRFs, including networks that its tenant gains later', () => {
    const tenants = new TenantTable();
    const visibility = new Visibility(new AddressSpace(), tenants);
    const set = (networks: Record<string, number>) => {
      const more = { vrfs: [['blue', 5]] as const, networks: Object.entries(networks) };
      tenants.apply({ type: 'tenant_set', name: 'acme', at: 9, actor: 'anna', request_id: 'r-1', ...more });
    };
    set({ 'n-1': 7 });
    const all = visibility.within({ tenant: 'acme' });
    const one = visibility.within({ ...only('n-2'), tenant: 'acme' });
    assert.deepEqual([[...all!.networks], [...all!.vrfs]], [[['n-1', 7]], [['blue', 5]]]);
    assert.deepEqual([[...one!.networks], [...one!.vrfs]], [[['n-2', 5]], []]);
    set({ 'n-1': 7, 'n-2': 8 });
    assert.deepEqual([...all!.networks.keys()], ['n-1', 'n-2']);
    assert.deepEqual([...one!.networks], [['n-2', 8]]);
    assert.deepEqual([...visibility.within(only('n-2'))!.networks], [['n-2', -Infinity]]);
    assert.equal(visibility.within(ALL), undefined);
  });

  it("if a CIDR or address matches networks in several VRFs, the lookup's error lists only the networks that the caller may see", () => {
    const { add, find, visibility } = start();
    add('n-5', '10.1.0.0/24', { vrf: 'red' });
    const scope = only('n-2', 'n-5');
    assert.throws(() => find(scope, '10.1.0.0/24'), hasCandidates('n-2', 'n-5'));
    assert.throws(() => visibility.networkAt(scope, '10.1.0.9'), hasCandidates('n-2', 'n-5'));
    assert.equal(visibility.networkAt(only('n-5'), '10.1.0.9')?.id, 'n-5');
    assert.equal(visibility.networkAt(only('n-3'), '10.1.0.9'), undefined);
  });

  it('listing networks for a tenant or a network-limited token does not scan the networks of others', () => {
    const { add, pool } = start();
    add('n-6', '10.6.0.0/24', { vrf: 'blue', meta: { site: 'a' } });
    const tenants = new TenantTable();
    const acme = {
      name: 'acme',
      vrfs: [['blue', 1]],
      networks: [['n-3', 1]],
      at: 1,
      actor: 'anna',
      request_id: 'r-2',
    } as const;
    tenants.apply({ ...acme, type: 'tenant_set' });
    const visibility = new Visibility(pool, tenants);
    const all = () => assert.fail('looks at all networks');
    Object.defineProperty(pool, 'networks', { get: all });
    Object.defineProperty(pool.tree, 'containers', { get: all });
    const ids = (blocks: readonly { id: string }[]) => blocks.map(({ id }) => id).sort();
    const tenant = { ...ALL, tenant: 'acme' };
    assert.deepEqual(ids(visibility.networks(tenant)), ['n-2', 'n-3', 'n-6']);
    assert.deepEqual(ids(visibility.blocks(tenant, 'blue')), ['n-2', 'n-6']);
    assert.deepEqual(ids(visibility.networks(tenant, undefined, { site: 'a' })), ['n-6']);
    assert.deepEqual(ids(visibility.blocks({ ...tenant, networks: new Set(['n-1', 'n-2', 'n-9']) })), ['n-2']);
    assert.deepEqual(ids(visibility.blocks(only('n-1', 'n-2'))), ['n-1', 'n-2']);
    assert.deepEqual(visibility.networks({ ...ALL, tenant: 'nobody' }), []);
  });

  it('looking up a network that the caller may not see gives the same error as looking up one that does not exist', () => {
    const { visibility } = start();
    for (const text of ['n-1', 'vms', '10.1.0.0/24']) {
      assert.throws(
        () => visibility.resolveNetwork(only('n-3'), text),
        (error) => error instanceof PoolError && error.code === 'network_not_found' && error.details.network === text,
      );
    }
  });
});

const TENANT: Scope = { ...ALL, tenant: 'acme' };
const HOST: Scope = { ...ALL, host: 'hv1' };
const JOINING: Scope = { ...ALL, join: { host: 'hv1', token: 't-1' } };

/** The network `shared` and the container `c-shared`; and in the VRF `blue`, which the tenant acme owns, `own` and `c-own`. */
function startTenant() {
  const setting = new Setting();
  const { pool, origin } = setting;
  const shared = setting.add('shared', '10.1.0.0/24', { meta: { account: 'theirs' } });
  const own = setting.add('own', '10.2.0.0/24', { vrf: 'blue', meta: { account: 'ours' } });
  for (const [id, vrf] of Object.entries({ 'c-shared': 'default', 'c-own': 'blue' })) {
    setting.apply(decideAddContainer(pool, id, { cidr: parseCidr('10.0.0.0/8')!, vrf }, origin));
  }
  const tenants = new TenantTable();
  tenants.apply({ type: 'tenant_set', name: 'acme', vrfs: [['blue', 0]], networks: [], ...origin });
  return { setting, pool, origin, shared, own, tenants, visibility: new Visibility(pool, tenants) };
}

describe('Visibility: what a limited caller sees', () => {
  it('a limited caller sees no event that belongs to no network, even if its tenant owns the default VRF', () => {
    const { visibility, tenants, origin } = startTenant();
    tenants.apply({ type: 'tenant_set', name: 'acme', vrfs: [['default', 0]], networks: [], ...origin });
    for (const type of ['token_added', 'time_told']) {
      const sees = (scope: Scope) => visibility.canSeeEvent(scope, { type, ...origin });
      assert.deepEqual([ALL, TENANT, only('own'), HOST].map(sees), [true, false, false, false], type);
    }
  });

  it('a tenant sees the move of a network into its VRF, but not a move between other VRFs', () => {
    const { visibility, pool, shared, origin } = startTenant();
    const seesMoveTo = (vrf: string) => visibility.canSeeEvent(TENANT, decideMove(pool, shared, vrf, origin)[0]!);
    assert.deepEqual(['blue', 'red'].map(seesMoveTo), [true, false]);
  });

  it('a limited caller may name only the cloud accounts of its own networks', () => {
    const { visibility, pool, origin } = startTenant();
    const naming = (account: string) =>
      decideAddNetwork(pool, 'new', { cidr: parseCidr('10.3.0.0/24')!, vrf: 'blue', meta: { account } }, origin);
    assert.deepEqual(visibility.requireAccounts(TENANT, naming('ours')), naming('ours'));
    assert.deepEqual(visibility.requireAccounts(ALL, naming('unused')), naming('unused'));
    assert.throws(() => visibility.requireAccounts(TENANT, naming('theirs')), { code: 'forbidden' });
  });

  it('a tenant lists and finds only its own networks and containers', () => {
    const { visibility, own } = startTenant();
    const listed = (scope: Scope) => finish(visibility.listBlocks(scope)).map(({ id }) => id);
    assert.deepEqual(listed(ALL), ['shared', 'own', 'c-shared', 'c-own']);
    assert.deepEqual(listed(TENANT), ['own', 'c-own']);
    assert.deepEqual([visibility.find(TENANT, 'own'), visibility.find(TENANT, 'shared')], [own, undefined]);
    assert.equal(visibility.resolveContainer(TENANT, '10.0.0.0/8').id, 'c-own');
    assert.throws(() => visibility.resolveBlock(TENANT, 'c-shared'), { code: 'network_not_found' });
  });

  it('a tenant may add networks only in its own VRF, and a token for certain networks in none', () => {
    const { visibility } = startTenant();
    visibility.requireVrf(TENANT, 'blue');
    assert.throws(() => visibility.requireVrf(TENANT, 'red'), { code: 'forbidden' });
    assert.throws(() => visibility.requireVrf(only('own'), 'blue'), { code: 'forbidden' });
  });

  it("a host's token sees only the allocations of its host, and their events", () => {
    const { visibility, setting, shared } = startTenant();
    for (const [host, isSeen] of [
      ['hv1', true],
      ['hv2', false],
    ] as const) {
      const events = setting.decide(shared, `on-${host}`, { attributes: { host } });
      setting.apply(events);
      assert.equal(visibility.canSeeEvent(HOST, events[0]!), isSeen);
      assert.equal(visibility.ofOwner(HOST, shared, { vm_id: `on-${host}`, nic: '' }) !== undefined, isSeen);
    }
  });

  it('a list of networks and containers has only those of the requested VRF', () => {
    const { visibility } = startTenant();
    const ids = finish(visibility.listBlocks(ALL, 'blue')).map(({ id }) => id);
    assert.deepEqual(ids, ['own', 'c-own']);
  });

  it('networks that were added at the same time are listed in the order of their addition', () => {
    const { visibility, setting } = startTenant();
    setting.add('last', '10.0.0.0/24');
    const ids = visibility.networks(ALL).map(({ id }) => id);
    assert.deepEqual(ids, ['shared', 'own', 'last']);
  });

  it('the list of deleted networks has only those that the caller may see, in the requested VRF', () => {
    const { visibility, setting, shared, own, origin } = startTenant();
    for (const network of [shared, own]) setting.apply(decideRemoveNetwork(network, false, origin, Infinity, 60_000));
    const deleted = (scope: Scope, vrf?: string) =>
      visibility.deleted(scope, origin.at, vrf).map(({ network }) => network);
    assert.deepEqual(deleted(ALL).sort(), ['own', 'shared']);
    assert.deepEqual([deleted(ALL, 'default'), deleted(TENANT), deleted(TENANT, 'default')], [['shared'], ['own'], []]);
  });

  it('the ID of an allocation in a hidden network finds nothing', () => {
    const { visibility, setting, shared } = startTenant();
    const ip = setting.allocate(shared, 'web');
    const id = new AllocationIds().ofDerived({ vrf: 'default', ip, allocated_at: setting.now });
    assert.equal(visibility.findAllocation(ALL, id)?.allocation.vm_id, 'web');
    assert.equal(visibility.findAllocation(TENANT, id), undefined);
  });

  it("a join secret cannot use the ID of another host's allocation", () => {
    const { visibility, setting, shared } = startTenant();
    const ip = setting.allocate(shared, 'web', { attributes: { host: 'hv2' } });
    const id = new AllocationIds().ofDerived({ vrf: 'default', ip, allocated_at: setting.now });
    assert.throws(() => visibility.findAllocation(JOINING, id), { code: 'forbidden' });
  });

  it("a join secret sees an address's owner unless the address, or else its VM, is on another host", () => {
    const { visibility, setting, shared } = startTenant();
    setting.allocate(shared, 'web', { attributes: { host: 'hv2' } });
    setting.allocate(shared, '', { attributes: { host: 'hv2' } });
    const hides = (vm_id: string, host?: string) => visibility.hidesOwner(JOINING, { vm_id, attributes: { host } });
    assert.deepEqual([hides('web'), hides('new', 'hv2')], [true, true]);
    assert.deepEqual([hides('web', 'hv1'), hides('new'), hides('')], [false, false, false]);
  });
});

describe('Visibility: errors for a limited caller', () => {
  const concealed: Record<string, [Scope, ErrorCode, details: object, left: object]> = {
    'a join secret is not told which VM an error is about': [
      JOINING,
      'conflict',
      { field: 'ip', vm_id: 'web' },
      { field: 'ip' },
    ],
    "a host's token is told which row has a taken address, but not its owner": [
      HOST,
      'address_taken',
      { field: 'ip', index: 0, vm_id: 'web' },
      { field: 'ip', index: 0 },
    ],
    'a tenant is not told which hosts a network waits for': [
      TENANT,
      'agents_pending',
      { network: 'own', hosts: ['hv1'] },
      { network: 'own' },
    ],
    'a tenant is not told which hidden container its network overlaps': [
      TENANT,
      'network_overlap',
      { field: 'cidr', network: 'c-shared' },
      { field: 'cidr' },
    ],
  };
  for (const [title, [scope, code, details, left]] of Object.entries(concealed)) {
    it(title, () => {
      const error = startTenant().visibility.conceal(
        scope,
        new PoolError(code, 'hidden-name', { ...details }),
      ) as PoolError;
      assert.deepEqual([error.code, error.details], [code, left]);
      assert.doesNotMatch(error.message, /hidden-name/);
    });
  }

  const unchanged: Record<string, [Scope, Error]> = {
    'an unexpected error': [JOINING, new TypeError('a bug')],
    'an error that names no owner, for a join secret': [JOINING, new PoolError('invalid_request', 'mac is invalid')],
    'the error for an unknown network': [TENANT, new PoolError('network_not_found', 'no', { network: 'none' })],
    'an error that names hosts, for an operator': [ALL, new PoolError('agents_pending', 'no', { hosts: ['hv1'] })],
    "an overlap with the tenant's network": [TENANT, new PoolError('network_overlap', 'no', { network: 'own' })],
    "an overlap with the tenant's container": [TENANT, new PoolError('network_overlap', 'no', { network: 'c-own' })],
  };
  for (const [what, [scope, error]] of Object.entries(unchanged)) {
    it(`nothing is removed from ${what}`, () => {
      assert.equal(startTenant().visibility.conceal(scope, error), error);
    });
  }
});

function hasCandidates(...ids: string[]) {
  return (error: unknown) => {
    assert.ok(error instanceof PoolError && error.code === 'ambiguous_vrf', String(error));
    const candidates = error.details.candidates as { network: string; vrf: string }[];
    assert.deepEqual(
      candidates.map(({ network }) => network),
      ids,
    );
    return true;
  };
}
