import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { ipOf, requestOf, SCOPE } from '../../../support/service.ts';
import { sized } from '../../../support/size.ts';
import { MemoryEngine, Shelf, type Weather } from './memory-engine.ts';
import { logStore } from './node.ts';

it('a VM gets one address even if two nodes select different networks for it', async (t) => {
  const shelf = new Shelf();
  const start = async (node: string, weather?: Weather) => {
    const pool = new AddressSpace();
    const store = logStore(t, new MemoryEngine(shelf, weather), { node, reducers: reducersOf(pool) });
    return { ...(await createTestApp({ store, pool, timeoutMs: 10_000 })), store };
  };
  /** While it is there, the second node hears of nothing. It ends with the next request of that node, which has decided by then. */
  let silence: { readonly end: () => void; readonly over: Promise<void> } | undefined;
  const late: Weather = {
    pass: async (what) => {
      if (what === 'request') silence?.end();
      if (what === 'delivery') await silence?.over;
    },
  };
  const first = await start('n1');
  const second = await start('n2', late);
  const select = { site: 'ams1' };
  for (const [id, cidr] of Object.entries({ small: '10.1.0.0/32', large: '10.2.0.0/24' })) {
    await first.networks.add(SCOPE, { cidr: parseCidr(cidr)!, meta: select }, id);
  }
  for (let round = 0; round < sized(3, 10); round++) {
    const other = `other-${round}`;
    const vm = `vm-${round}`;
    await first.allocations.allocate(SCOPE, requestOf(other, { network: 'small' }));
    await second.store.barrier();
    const { promise: over, resolve: end } = Promise.withResolvers<void>();
    silence = { end, over };
    await first.allocations.release(SCOPE, { network: 'small', owner: { vm_id: other, nic: '' } });
    const given = [await first.networkPicker.allocate(SCOPE, select, requestOf(vm))];
    given.push(await second.networkPicker.allocate(SCOPE, select, requestOf(vm)));
    assert.deepEqual(given.map(ipOf), ['10.1.0.0', '10.1.0.0']);
    await first.allocations.release(SCOPE, { network: 'small', owner: { vm_id: vm, nic: '' } });
  }
});
