import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ELSEWHERE, SCOPE, startService } from '../../../support/service.ts';

const DAY = 86_400_000;

it('no lease ends early because another node, whose clock is a day ahead, has stored a change', async () => {
  const { durable, ask, store, networks, network, pass, visible } = await startService(undefined, {
    timeoutMs: 60_000,
  });
  await durable(ask('vm', { ttl: 3600 }));
  store.deliver({ type: 'ip_allocated', ip: '10.0.0.6', vm_id: 'other', ...ELSEWHERE, at: ELSEWHERE.at + DAY });
  await networks.sweep(SCOPE);
  assert.deepEqual(visible(), ['vm', 'other']);
  await durable(ask('vm2'));
  assert.deepEqual([...network.allocations()].length, 3);
  pass(3_601_000);
  await durable(networks.sweep(SCOPE));
  assert.deepEqual(visible(), ['vm2', 'other']);
});
