import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { MemoryEngine, Shelf } from '../../../features/cluster/log/memory-engine.ts';
import { logStore } from '../../../features/cluster/log/node.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { sized } from '../../../support/size.ts';
import { startBlue, startOvn } from './clusters.ts';

const VM = { owner: 'vm/shop/db' };
const countOf = ({ networks }: AddressSpace) => [...networks].reduce((sum, { count }) => sum + count, 0);

describe('a workload of OVN-Kubernetes', () => {
  it("the OVN API refuses to allocate a pod's address in a network that gives each VM its own subnet", async () => {
    const { east, patch } = await startBlue();
    assert.equal((await patch('/networks/blue-ipv4?vrf=ovn-blue', { subnet_length: 30 })).status, 200);
    const { status, body } = await east.allocate('shop/web/1');
    assert.equal(status, 400);
    assert.match(body.detail, /--subnet-length none/);
  });

  it('the OVN API gives a pod an IPv4 and an IPv6 address, and returns the same addresses for a repeated request', async () => {
    const { east, west } = await startBlue();
    const first = await east.allocate('shop/web/1', { metadata: { node: 'n1' } });
    const references = [{ workload_id: 'shop/web/1', cluster: 'east' }];
    const body = {
      workload_id: 'shop/web/1',
      network: 'blue',
      ips: ['10.50.0.2/29', 'fd50::1/64'],
      owner: '',
      references,
    };
    assert.deepEqual([first.status, first.body], [201, body]);
    const again = await east.allocate('shop/web/1', VM);
    assert.deepEqual([again.status, again.body], [200, body]);
    assert.equal((await west.allocate('shop/web/1')).status, 201, 'of another cluster');
    assert.equal((await east.allocate('shop_web_1')).status, 201, 'that looks the same in the id of a VM');
    assert.equal((await west.allocate('x', { owner: 'east/shop/web/1' })).status, 201, 'an owner of that name');
  });

  it("the OVN API releases a workload's IPs even if its ID has quotes or backslashes, or its labels have non-ASCII text", async () => {
    const { east, pool, get, patch } = await startBlue();
    for (const id of ['a"b', 'a\\b', 'plain']) {
      await east.allocate(id, { requested_ips: [`fd50::${id.length}${id.charCodeAt(1)}`] });
    }
    const { id, labels } =
      (await get<NetworkAllocation[]>('/allocations')).body.find(({ vm_id }) => vm_id?.includes('plain')) ??
      assert.fail();
    assert.ok((await patch(`/allocations/${id}`, { labels: { ...labels, city: 'Łódź' } })).ok);
    for (const workload of ['a"b', 'a\\b', 'plain']) await east.release(workload);
    assert.equal(countOf(pool), 0);
  });

  it('the OVN API accepts network, namespace, and pod names of the maximum length that Kubernetes allows', async () => {
    const { cluster, pool, api, get, post } = await startOvn();
    const networks = ['a', 'b'].map((last) => 'n'.repeat(252) + last);
    const [east, other] = networks.map((network) => cluster('east', { network }));
    for (const each of [east, other]) assert.equal((await each.register()).status, 204);
    assert.deepEqual(Object.keys((await api.get('/ovn/v1/status')).body.pools).sort(), networks);

    const name = `${'s'.repeat(63)}/${'p'.repeat(253)}`;
    const first = `${name}/${'1'.repeat(36)}`;
    const second = `${name}/${'2'.repeat(36)}`;
    const owner = `vm/${name}`;
    const listed = async () => (await east.list()).references.map((each) => [each.workload_id, each.owner]);
    assert.equal((await east.allocate(first, { owner })).body.network, networks[0]);
    assert.equal((await east.allocate(second, { owner })).status, 200);
    assert.deepEqual((await other.list()).references, []);
    const imported = await post('/import', (await get<object>('/export')).body);
    assert.equal(imported.status, 200, imported.text);
    await east.release(first);
    await east.allocate('short', { owner });
    await east.release(second);
    assert.deepEqual(await listed(), [['short', owner]]);
    await east.release('short');
    assert.equal(countOf(pool), 0);
  });

  it('the OVN API answers 204 to a release for a network or a Kubernetes cluster that is not registered', async () => {
    const { cluster } = await startBlue();
    for (const each of [cluster('north'), cluster('east', { network: 'red' }), cluster('admin@east')]) {
      assert.equal((await each.release('a')).status, 204);
      assert.equal((await each.deregister()).status, 204);
    }
  });

  it('the OVN API gives a pod exactly the IPs that it requests, or allocates nothing if any of them is unavailable', async () => {
    const { east, ips } = await startBlue();
    assert.deepEqual((await east.allocate('a', { requested_ips: ['10.50.0.5/29'] })).body.ips, ['10.50.0.5/29']);
    assert.deepEqual((await east.allocate('a')).body.ips, ['10.50.0.5/29']);
    for (const ip of ['10.50.0.5/29', '10.50.0.1/29', '10.50.0.7/29', '10.60.0.1/29']) {
      assert.equal((await east.allocate('b', { requested_ips: ['fd50::9/64', ip] })).status, 409, ip);
    }
    for (const more of [{ requested_ips: ['x'] }, { workload_id: '' }, { workload_id: 'x'.repeat(513) }]) {
      assert.equal((await east.allocate('b', more)).status, 400);
    }
    assert.deepEqual(await ips('?vrf=ovn-blue'), ['10.50.0.5']);
  });

  it('if a dual-stack network has no free IPv4 address, the OVN API answers 503 with Retry-After, and allocates nothing in IPv6 either', async () => {
    const { east, stats } = await startBlue();
    for (let nth = 0; nth < 5; nth++) await east.allocate(`w${nth}`);
    const { status, headers } = await east.allocate('late');
    assert.deepEqual([status, headers['retry-after']], [503, '5']);
    assert.equal((await stats('blue-ipv6')).allocated_ips, 5);
  });

  it('when a VM migrates between Kubernetes clusters, the OVN API gives both pods the same addresses, and frees them only after both pods are gone', async () => {
    const { east, west, ips } = await startBlue();
    const source = await east.allocate('pod-1', VM);
    const target = await west.allocate('pod-2', VM);
    assert.deepEqual([target.status, target.body.ips, target.body.references.length], [200, source.body.ips, 2]);
    assert.equal((await west.allocate('pod-3', VM)).status, 409);
    const [listed] = (await west.list()).references;
    assert.deepEqual([listed?.owner, listed?.references], [VM.owner, [{ workload_id: 'pod-2', cluster: 'west' }]]);
    await west.release('pod-1');
    await east.release('pod-1');
    assert.equal((await ips('?vrf=ovn-blue')).length, 2);
    await west.release('pod-2');
    assert.deepEqual(await ips('?vrf=ovn-blue'), []);
  });

  it("paging through the OVN API's workloads returns each one once, even if one is released between pages", async () => {
    const { east } = await startBlue();
    for (const id of ['c', 'a', 'b']) await east.allocate(id);
    const first = await east.list('?limit=2');
    await east.release('a');
    const second = await east.list(`?limit=2&continue=${first.continue}`);
    const ids = [...first.references, ...second.references].map(({ workload_id }) => workload_id);
    assert.deepEqual([ids, second.continue], [['a', 'b', 'c'], '']);
    assert.equal((await east.send('get', '/allocations?limit=0')).status, 400);
  });

  it('allocations that were made through the OVN API are unchanged after an export and an import into another server', async () => {
    const from = await startBlue();
    const to = await startOvn();
    await from.east.allocate(`-${'x/ '.repeat(80)}`);
    await from.east.allocate('pod-1', VM);
    const imported = await to.post('/import', (await from.get<object>('/export?vrf=ovn-blue')).body);
    assert.equal(imported.status, 200, imported.text);
    assert.deepEqual(await to.east.list(), await from.east.list());
  });

  it('the OVN API lets at most two pods of a VM share its address, even if three ask at once through different ippool nodes', async (t) => {
    const shelf = new Shelf();
    const open = (node: string, pool = new AddressSpace()) => {
      const store = logStore(t, new MemoryEngine(shelf), { node, reducers: reducersOf(pool) });
      return startBlue({ store, pool, timeoutMs: 60_000 });
    };
    const a = await open('n1');
    const b = await open('n2');
    const all = await Promise.all([a.east.allocate('1', VM), b.west.allocate('2', VM), b.east.allocate('3', VM)]);
    assert.deepEqual(all.map(({ status }) => status).sort(), [200, 201, 409]);
    await Promise.all([b.east.release('1'), a.west.release('2'), a.east.release('3')]);
    for (const node of [a, b]) assert.deepEqual([(await node.east.list()).references, countOf(node.pool)], [[], 0]);
  });

  it('random allocations and releases of OVN workloads give the same results as a reference model', async () => {
    const step = fc.record({
      isRelease: fc.boolean(),
      cluster: fc.constantFrom('east' as const, 'west' as const),
      workload: fc.constantFrom('a', 'A', 'a/b', 'ab'),
      owner: fc.constantFrom('', 'x', 'y'),
    });
    const agrees = async (steps: readonly (typeof step extends fc.Arbitrary<infer T> ? T : never)[]) => {
      const site = await startBlue();
      /** Whose addresses each workload uses. */
      const model = new Map<string, string>();
      for (const { isRelease, cluster, workload, owner } of steps) {
        const key = `${cluster} ${workload}`;
        if (isRelease) {
          assert.equal((await site[cluster].release(workload)).status, 204);
          model.delete(key);
        } else {
          const user = model.get(key) ?? (owner || key);
          const others = [...model.values()].filter((each) => each === user).length;
          const isFull = new Set(model.values()).size === 5;
          const expected = model.has(key) || others === 1 ? 200 : others === 2 ? 409 : isFull ? 503 : 201;
          assert.equal((await site[cluster].allocate(workload, { owner })).status, expected);
          if (expected < 400) model.set(key, user);
        }
        assert.equal(countOf(site.pool), 2 * new Set(model.values()).size);
      }
    };
    await fc.assert(fc.property(fc.array(step, { maxLength: 25, size: 'max' }), agrees), {
      numRuns: sized(2, 15),
    });
  });
});
