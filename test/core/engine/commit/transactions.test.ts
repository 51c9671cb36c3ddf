import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it, mock } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { violation } from '../../../../src/core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { NOW } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { requestOf, SCOPE, startService } from '../../../support/service.ts';
import { untilLoopIdle } from '../../../support/until.ts';

const cidr = (text: string) => parseCidr(text) ?? assert.fail(text);

/** The contradictions in a history, as the next start would report them. */
function contradictions(events: readonly PoolEvent[]): string[] {
  const pool = new AddressSpace();
  return events.flatMap((event) => {
    const contradiction = violation(pool, event);
    pool.apply(event);
    return contradiction === undefined ? [] : [contradiction];
  });
}

describe('a change of a network that is addressed by name', () => {
  it('the stored changes stay consistent if an allocation names a network that is concurrently deleted, recreated, and deleted again', async () => {
    const { networks, allocations, store, pool, durable } = await startService();
    const tiny = { cidr: cidr('10.10.0.0/28'), name: 'tiny' };
    await durable(networks.add(SCOPE, tiny));
    await durable(networks.add(SCOPE, { cidr: cidr('10.11.0.0/28'), name: 'other' }));
    const history: PoolEvent[] = [
      { type: 'network_added', network: 'default', cidr: '10.0.0.0/29', gateway: '10.0.0.1', excluded: [], ...BASE },
      ...[...pool.networks].slice(1).map(({ id, cidrText, settings }): PoolEvent => {
        return { type: 'network_added', network: id, cidr: cidrText, ...settings, ...BASE, strategy: 'lowest' };
      }),
    ];
    const queued = [
      networks.remove(SCOPE, 'tiny', false),
      networks.add(SCOPE, tiny),
      networks.update(SCOPE, 'other', { description: 'x' }),
      networks.remove(SCOPE, 'tiny', false),
    ];
    const ended = Promise.allSettled(queued);
    const commitOne = async () => {
      await settled();
      const [commit] = store.commits;
      if (!commit) return false;
      history.push(...commit.events);
      commit.succeed();
      return true;
    };
    await commitOne();
    await commitOne();
    await settled();
    // The new network `tiny` exists; its removal waits for the change of the other one.
    const requested = allocations.allocate(SCOPE, requestOf('a', { network: 'tiny' })).catch(() => undefined);
    while (await commitOne());
    await ended;
    assert.deepEqual(contradictions(history), []);
    const allocated = await requested;
    if (allocated) {
      assert.ok(pool.find(allocated.network.id)?.byOwner({ vm_id: 'a', nic: '' }), 'what was given is there');
    }
  });

  const BASE = { strategy: 'lowest', at: NOW, actor: 'anna', request_id: 'r' } as const;
});

describe('a request of a cluster that cannot write', () => {
  const PATIENCE = { timeoutMs: 500 };
  const message = 'The store did not respond in time, so the outcome is unknown: repeat the request';
  beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
  afterEach(() => mock.timers.reset());
  /** All requests are refused after one timeout, not one after the other. */
  const inTime = async (...requests: Promise<unknown>[]) => {
    const refused = Promise.all(requests.map((each) => assert.rejects(each, { code: 'store_unavailable', message })));
    await settled();
    mock.timers.tick(PATIENCE.timeoutMs);
    await Promise.race([refused, settled().then(() => assert.fail('a request still waits'))]);
  };

  it('if the cluster cannot write, allocation requests queued behind another request of the same VM fail within their time limit', async () => {
    const { ask, commit, store } = await startService(undefined, PATIENCE);
    await inTime(ask('a'), ask('a'), ask('a'));
    assert.equal(store.commits.length, 1);
    commit().fail();
    await settled();
    assert.deepEqual(store.commits, [], 'nothing is begun for whoever has gone');
  });

  it('if the cluster cannot write, a network update queued behind an allocation fails within its time limit', async () => {
    const { networks, ask, commit, store } = await startService(undefined, PATIENCE);
    await inTime(ask('a'), networks.update(SCOPE, 'default', { description: 'x' }));
    commit().fail();
    await untilLoopIdle();
    assert.deepEqual(store.commits, []);
  });

  it('if the cluster cannot write, allocation requests fail within their time limit even if expired leases await release', async () => {
    const { ask, pass, durable } = await startService(undefined, PATIENCE);
    await durable(ask('a', { ttl: 10 }));
    pass(11_000);
    await inTime(ask('b'), ask('a'));
  });

  it('while the store is not writable, an allocation request of a VM whose lease has expired fails at once, without blocking other VMs', async () => {
    const { ask, pass, durable, store, commit } = await startService(undefined, PATIENCE);
    await durable(ask('a', { ttl: 10 }));
    pass(11_000);
    store.writable = false;
    await assert.rejects(ask('a'), { code: 'store_unavailable' });
    const other = ask('b');
    await settled();
    assert.equal(commit().events[0]?.type, 'ip_allocated');
    commit().succeed();
    await other;
  });
});
