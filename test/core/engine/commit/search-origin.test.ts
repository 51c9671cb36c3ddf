import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { IpAllocated, PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { SearchOrigin } from '../../../../src/core/engine/commit/search-origin.ts';
import { rangesOf, Setting } from '../../pool/setting.ts';

const ORIGIN = { at: 1, actor: 'test', request_id: 'r' };

function allocated(ip: string, more: Partial<IpAllocated> = {}): IpAllocated {
  return { type: 'ip_allocated', network: 'n', ip, vm_id: `vm-${ip}`, nic: '', ...ORIGIN, ...more };
}

/** A network whose search has reached 10.0.0.100; the next origin is 10.0.128.0. */
function site() {
  const pool = new AddressSpace();
  const network: PoolEvent = {
    type: 'network_added',
    network: 'n',
    cidr: '10.0.0.0/16',
    excluded: [],
    strategy: 'round-robin',
    ...ORIGIN,
  };
  for (const event of [network, allocated('10.0.0.100')]) pool.apply(event);
  const scatter = new SearchOrigin(pool, () => 0.5);
  const at = () => {
    const { position: searchCursor } = pool.network('n').cursor;
    return searchCursor === undefined ? undefined : pool.network('n').ipAt(searchCursor);
  };
  return { pool, scatter, at };
}

describe('SearchOrigin', () => {
  it('a snapshot does not include the position from which an individual cluster node searches for free IPs', () => {
    const { pool, scatter, at } = site();
    const before = JSON.stringify([...snapshotOf(pool)]);
    scatter.moveAll();
    assert.equal(at(), '10.0.128.0');
    assert.equal(JSON.stringify([...snapshotOf(pool)]), before);
  });

  it('after a cluster node moves its search for free IPs to another part of a network, the search continues from the IP allocated last', () => {
    const { pool, scatter, at } = site();
    scatter.moveAll();
    pool.apply(allocated('10.0.128.1'));
    assert.equal(at(), '10.0.128.1');
  });

  it('a cluster node does not move its search for free IPs when another node allocates in a distant part of the network', () => {
    const { pool, scatter, at } = site();
    pool.apply(scatter.adopt(allocated('10.0.9.1')));
    assert.equal(pool.network('n').allocated, 2n);
    assert.equal(at(), '10.0.0.100');
  });

  it('a cluster node moves its search for free IPs to another part of the network when another node takes one of its next candidates', () => {
    for (const [ip, place] of [
      ['10.0.0.100', '10.0.128.0'],
      ['10.0.1.99', '10.0.128.0'],
      ['10.0.1.100', '10.0.0.100'],
      ['10.0.0.99', '10.0.0.100'],
    ] as const) {
      const { scatter, at } = site();
      scatter.adopt(allocated(ip));
      assert.equal(at(), place, ip);
    }
  });

  it('a cluster node does not change where it looks for free IPs when another node allocates an explicitly requested address', () => {
    const { scatter, at } = site();
    scatter.adopt(allocated('10.0.0.101', { requested: true }));
    assert.equal(at(), '10.0.0.100');
    scatter.adopt(allocated('10.9.0.1', { network: 'unknown' }));
  });

  it("a cluster node applies another node's release unchanged", () => {
    const { scatter, at } = site();
    const released = { ...allocated('10.0.0.100'), type: 'ip_released' };
    assert.deepEqual(scatter.adopt(released), released);
    assert.equal(at(), '10.0.0.100');
  });

  it("a cluster node accepts another node's allocation in a region in which its own search has no position yet", () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24');
    setting.apply([new SearchOrigin(setting.pool, () => 0.5).adopt(allocated('10.0.0.7'))]);
    assert.equal(network.cursor.position, undefined);
  });

  it('a cluster node still moves its search in a network whose pools leave no address outside them', () => {
    const setting = new Setting();
    const [range] = rangesOf(['10.0.0.0/24']);
    const network = setting.add('n', '10.0.0.0/24', { pools: [{ name: 'all', range }] });
    new SearchOrigin(setting.pool, () => 0.5).moveAll();
    assert.equal(network.pools.named('all').cursor.position, 128n);
  });

  it('a cluster node looks for free IPs elsewhere after another node has taken the IP that it chose', () => {
    const { scatter, at } = site();
    scatter.overtaken([allocated('10.0.0.101')]);
    assert.equal(at(), '10.0.128.0');
    scatter.overtaken([allocated('10.0.0.101', { network: 'unknown' })]);
  });
});
