import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TenantTable } from '../../../src/core/access/tenant-table.ts';
import { PoolError } from '../../../src/base/errors.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { decideAddNetwork } from '../../../src/core/pool/decide/network.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import type { Scope } from '../../../src/core/engine/scope.ts';
import { Visibility } from '../../../src/core/engine/visibility.ts';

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
    for (const text of ['n-3', 'six', 'fd00::/64', 'FD00:0:0:0::/64', 'fd00:0000::0/64'])
      assert.equal(find(ALL, text), 'n-3');
    for (const text of ['n-4', 'seven', 'fd00::/65', 'fd00::1/64', 'fd00::', '10.1.0.0', ''])
      assert.equal(find(ALL, text), undefined);
  });

  it('looking up a network by a name or CIDR that exists in two VRFs fails, unless a VRF is given or the caller sees only one', () => {
    const { find } = start();
    for (const text of ['vms', '10.1.0.0/24']) {
      assert.throws(() => find(ALL, text), hasCandidates('n-1', 'n-2'));
      assert.equal(find(ALL, text, 'blue'), 'n-2');
      assert.equal(find(only('n-1', 'n-3'), text), 'n-1', 'not ambiguous for whoever sees one of them');
      assert.equal(find(only('n-1'), text, 'blue'), undefined);
    }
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
    const [all, one] = [visibility.within({ tenant: 'acme' }), visibility.within({ ...only('n-2'), tenant: 'acme' })];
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
