import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { settled } from '../../../support/manual-store.ts';
import { ipOf, isPending, rejects, startService, requestOf } from '../../../support/service.ts';

/** The index in an error. */
async function indexOf(promise: Promise<unknown>, code: string): Promise<unknown> {
  const error = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof PoolError, String(error));
  assert.equal(error.code, code, error.message);
  return error.details.index;
}

/** Two networks: five addresses of IPv4, one of IPv6. */
async function startDual() {
  const service = await startService();
  const { id } = await service.add('fd00:1::/127', 'six');
  const other = service.pool.network(id);
  const both = (vm_id: string, more = {}) =>
    service.askAll(requestOf(vm_id, more), requestOf(vm_id, { network: 'six', ...more }));
  return { ...service, other, both };
}

describe('allocations.allocateAll', () => {
  it('a dual-stack request stores its IPv4 and IPv6 allocations in one commit', async () => {
    const { both, commit, store, durable } = await startDual();
    const allocated = both('a');
    await settled();
    assert.equal(store.commits.length, 1);
    assert.deepEqual(
      commit().events.map((event) => 'ip' in event && event.ip),
      ['10.0.0.2', 'fd00:1::'],
    );
    const addresses = await durable(allocated);
    assert.deepEqual(addresses.map(ipOf), ['10.0.0.2', 'fd00:1::']);
    assert.deepEqual(
      addresses.map(({ created }) => created),
      [true, true],
    );
  });

  it('a batch of allocation requests allocates nothing if one address is unavailable, and leaves the other addresses free', async () => {
    const { both, ask, durable, store, network, other } = await startDual();
    await durable(both('a'));
    await durable(both('b'));
    assert.equal(await indexOf(both('c'), 'pool_exhausted'), 1);
    assert.equal(store.commits.length, 0);
    assert.equal(network.available, 3n);
    assert.equal(network.free.count, 3n, 'what was decided for the first is let go of');
    assert.equal(other.free.count, 0n);
    assert.equal(ipOf(await durable(ask('c'))), '10.0.0.4');
  });

  it('a batch of allocation requests allocates nothing if its commit fails, and leaves all its addresses free', async () => {
    const { both, commit, network, other } = await startDual();
    const allocated = both('a');
    await settled();
    assert.deepEqual([network.free.count, other.free.count], [4n, 1n]);
    commit().fail();
    await rejects(allocated, 'storage_full');
    assert.deepEqual([network.free.count, other.free.count], [5n, 2n]);
    assert.deepEqual([network.count, other.count], [0, 0]);
  });

  it("a batch of allocation requests returns the VM's existing allocations, and allocates the missing ones", async () => {
    const { ask, both, durable } = await startDual();
    await durable(ask('a'));
    const allocated = await durable(both('a'));
    assert.deepEqual(
      allocated.map(({ created }) => created),
      [false, true],
    );
    const again = await durable(both('a'));
    assert.deepEqual(
      again.map(({ created }) => created),
      [false, false],
    );
    assert.deepEqual(again.map(ipOf), allocated.map(ipOf));
  });

  it("a dual-stack request waits for the VM's pending request in one of the networks, and returns the same address there", async () => {
    const { ask, both, commit, durable, store } = await startDual();
    const one = ask('a', { network: 'six' });
    await settled();
    const two = both('a');
    assert.equal(await isPending(two), true);
    assert.equal(store.commits.length, 1);
    commit().succeed();
    const allocated = await durable(two);
    assert.equal(ipOf(await one), ipOf(allocated[1] ?? assert.fail()));
  });

  it('a request for several addresses for one VM allocates all of them, or none if the network has too few', async () => {
    const { askAll, durable, network } = await startService();
    const list = (vm_id: string, count: number) =>
      askAll(
        ...Array.from({ length: count }, (_, i) => requestOf(vm_id, { owner: { vm_id, nic: i === 0 ? '' : `.${i}` } })),
      );
    const allocated = await durable(list('a', 3));
    assert.deepEqual(allocated.map(ipOf), ['10.0.0.2', '10.0.0.3', '10.0.0.4']);
    assert.equal(await indexOf(list('b', 3), 'pool_exhausted'), 2);
    assert.equal(network.free.count, 2n);
    assert.deepEqual((await durable(list('b', 2))).map(ipOf), ['10.0.0.5', '10.0.0.6']);
  });

  it('a batch of allocation requests that names one owner twice is refused before anything is allocated', async () => {
    const { askAll, store, network } = await startService();
    assert.equal(await indexOf(askAll(requestOf('a'), requestOf('b'), requestOf('a')), 'invalid_request'), 2);
    const key = { owner: { vm_id: '', nic: '', key: 'k' } };
    assert.equal(await indexOf(askAll(requestOf('', key), requestOf('', key)), 'invalid_request'), 1);
    assert.equal(store.commits.length, 0);
    assert.equal(network.free.count, 5n);
  });

  it('a batch of allocation requests may contain two requests without an owner, which do not count as duplicates', async () => {
    const { askAll, durable } = await startService();
    const allocated = await durable(askAll(requestOf(''), requestOf('')));
    assert.deepEqual(allocated.map(ipOf), ['10.0.0.2', '10.0.0.3']);
  });

  it('a batch of allocation requests does not automatically pick an address that a later request in the batch asks for', async () => {
    const { askAll, durable } = await startService();
    const allocated = await durable(askAll(requestOf('a'), requestOf('b', { ip: '10.0.0.2' })));
    assert.deepEqual(allocated.map(ipOf), ['10.0.0.3', '10.0.0.2']);
  });

  it('a batch of allocation requests that asks for one address twice is refused, also while other clients allocate', async () => {
    const { askAll, ask, store, commit, network } = await startService();
    assert.equal(
      await indexOf(askAll(requestOf('a', { ip: '10.0.0.4' }), requestOf('b', { ip: '10.0.0.4' })), 'invalid_request'),
      1,
    );
    const twice = () => askAll(requestOf('a', { ip: '10.0.0.4' }), requestOf('b', { ip: '10.0.0.3', count: 2 })); // a range over it
    assert.equal(await indexOf(twice(), 'conflict'), 1);
    const refused = indexOf(twice(), 'conflict');
    // There is always another change in flight, which must not delay it forever.
    const others: Promise<unknown>[] = [];
    const ended = { yet: false };
    void refused.then(() => (ended.yet = true));
    for (let i = 0; i < 100 && !ended.yet; i++) {
      others.push(ask('x', { ip: '10.0.0.5', attributes: { hostname: `h${i}` } }));
      await settled();
      others.push(ask('y', { ip: '10.0.0.6', attributes: { hostname: `h${i}` } }));
      await settled();
      while (store.commits.length > 0) commit().succeed();
    }
    assert.equal(await refused, 1);
    await Promise.allSettled(others);
    assert.equal(network.byOffset(4n), undefined);
  });
});

describe('a named address', () => {
  it('when two VMs ask for one address at once, the first gets it, and the second gets an error that names the first', async () => {
    const { ask, durable, commit, store } = await startService();
    const first = ask('a', { ip: '10.0.0.4' });
    const second = ask('b', { ip: '10.0.0.4' });
    assert.equal(await isPending(second), true);
    assert.equal(store.commits.length, 1);
    commit().succeed();
    assert.equal(ipOf(await first), '10.0.0.4');
    await assert.rejects(durable(second), (error) => {
      assert.ok(error instanceof PoolError);
      assert.deepEqual([error.code, error.details.vm_id, error.details.ip], ['address_taken', 'a', '10.0.0.4']);
      return true;
    });
  });

  it("when two VMs ask for one address at once, the second VM gets it if the first VM's allocation cannot be stored", async () => {
    const { ask, commit } = await startService();
    const first = ask('a', { ip: '10.0.0.4' });
    const second = ask('b', { ip: '10.0.0.4' });
    await settled();
    commit().fail();
    await rejects(first, 'storage_full');
    await settled();
    commit().succeed();
    assert.equal(ipOf(await second), '10.0.0.4');
  });

  it("a VM's request for a specific address is refused if the VM already has another one, which the error names", async () => {
    const { ask, hold } = await startService();
    await hold('a');
    await assert.rejects(ask('a', { ip: '10.0.0.4' }), (error) => {
      assert.ok(error instanceof PoolError);
      assert.deepEqual([error.code, error.details.ip, error.details.field], ['address_mismatch', '10.0.0.2', 'ip']);
      return true;
    });
  });
});

describe('an idempotency key', () => {
  const key = (text: string) => ({ owner: { vm_id: '', nic: '', key: text } });

  it('an idempotency key always gets the same address, and another key gets a different one', async () => {
    const { ask, durable } = await startService();
    const first = await durable(ask('', key('k-1')));
    const again = await durable(ask('', key('k-1')));
    assert.deepEqual([first.created, again.created], [true, false]);
    assert.equal(ipOf(again), ipOf(first));
    assert.notEqual(ipOf(await durable(ask('', key('k-2')))), ipOf(first));
  });

  it('a request waits for an earlier one with the same idempotency key, and gets the same address', async () => {
    const { ask, commit, store } = await startService();
    const first = ask('', key('k-1'));
    const second = ask('', key('k-1'));
    assert.equal(await isPending(second), true);
    assert.equal(store.commits.length, 1);
    commit().succeed();
    assert.equal(ipOf(await second), ipOf(await first));
    assert.deepEqual([(await first).created, (await second).created], [true, false]);
  });

  it('a request with the idempotency key "a" and a request for the VM "a" get different IPs', async () => {
    const { ask, durable, get } = await startService();
    const keyed = await durable(ask('', key('a')));
    const named = await durable(ask('a'));
    assert.notEqual(ipOf(keyed), ipOf(named));
    assert.equal(ipOf(await get('a')), ipOf(named));
  });
});
