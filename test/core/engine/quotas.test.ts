import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Scope } from '../../../src/core/engine/scope.ts';
import { settled } from '../../support/manual-store.ts';
import { requestOf, SCOPE, startService } from '../../support/service.ts';

async function start() {
  const service = await startService();
  const { tokens, durable } = service;
  await durable(tokens.add(SCOPE, { name: 'root', digest: 'r', role: 'admin' }));
  await durable(tokens.add(SCOPE, { name: 'ci', digest: 'c', role: 'operator', addresses: 1 }));
  const ci: Scope = { actor: 'ci', role: 'operator', requestId: 'r-3' };
  return { ...service, ci };
}

describe('the quota of a token', () => {
  it("a token's quota counts allocations that are not durable yet", async () => {
    const { allocations, durable, ci } = await start();
    const first = allocations.allocate(ci, requestOf('a'));
    const second = assert.rejects(allocations.allocate(ci, requestOf('b')), { code: 'quota_exceeded' });
    await durable(first);
    await durable(second);
  });

  it("a token's quota counts an import that is not durable yet", async () => {
    const { imports, allocations, durable, ci } = await start();
    const first = imports.import(
      ci,
      [{ list: 'allocations', index: 0, row: requestOf('a', { ip: '10.0.0.3' }) }],
      false,
    );
    await settled();
    const second = assert.rejects(allocations.allocate(ci, requestOf('b')), { code: 'quota_exceeded' });
    await durable(first);
    await durable(second);
  });
});
