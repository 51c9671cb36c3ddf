import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../src/net/cidr.ts';
import { settled } from '../../support/manual-store.ts';
import { ipOf, isPending, requestOf, SCOPE, startService } from '../../support/service.ts';

type Service = Awaited<ReturnType<typeof startService>>;

/** Enough requests to be decided in slices. */
const MANY = 600;
const many = <T>(item: (n: number) => T) => Array.from({ length: MANY }, (_, n) => item(n));

async function untilCommit({ store }: Service): Promise<void> {
  while (store.commits.length === 0) await settled();
}

/** Commits everything until a change has ended, however many turns it takes. */
async function finished<T>({ store }: Service, change: Promise<T>): Promise<T> {
  while (await isPending(change)) store.commits[0]?.succeed();
  return change;
}

describe('a list of allocations that is decided in slices', () => {
  it('takes a floating address from a VM that got it meanwhile, before that VM can release it', async () => {
    const service = await startService('10.0.0.0/20');
    const { allocations, askAll, commit, store } = service;
    const floating = (vm_id: string) =>
      requestOf(vm_id, { ip: '10.0.15.9', owner: { vm_id, nic: 'vip' }, attributes: { floating: true } });
    const all = askAll(...many((n) => requestOf(`vm-${n}`)), floating('second'));
    await settled();
    const first = allocations.allocate(SCOPE, floating('first'));
    commit().succeed();
    await first;
    await untilCommit(service);
    const released = allocations.release(SCOPE, { network: 'default', owner: { vm_id: 'first', nic: 'vip' } });
    const refused = assert.rejects(released, { code: 'allocation_not_found' });
    assert.equal(store.commits.length, 1);
    await finished(service, Promise.all([all, refused]));
  });

  it('holds its address if a renumbering leads all of its requests to one allocation', async () => {
    const service = await startService('10.0.0.0/20');
    const { add, ask, askAll, durable, renumberings } = service;
    await add('10.1.0.0/20', 'new');
    await durable(ask('old'));
    await durable(renumberings.start(SCOPE, { network: 'default' }, 'new'));
    const all = askAll(requestOf('a', { network: 'new' }), ...many(() => requestOf('a')));
    await untilCommit(service);
    const [[a], b] = await finished(service, Promise.all([all, ask('b', { network: 'new' })]));
    assert.notEqual(ipOf(a!), ipOf(b));
  });

  it('does not return a lease that has expired while it waited for another change', async () => {
    const service = await startService('10.0.0.0/20');
    const { ask, askAll, durable, networks, pass } = service;
    await durable(ask('vm-0', { ttl: 10 }));
    const added = networks.add(SCOPE, { cidr: parseCidr('10.1.0.0/24')! });
    const all = askAll(...many((n) => requestOf(`vm-${n}`)));
    await settled();
    pass(11_000);
    const [[first]] = await finished(service, Promise.all([all, added]));
    assert.deepEqual([first?.created, first?.allocation.attributes.expires_at], [true, undefined]);
  });
});
