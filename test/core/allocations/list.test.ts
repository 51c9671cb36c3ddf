import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createTestApp } from '../../support/app.ts';
import { ELSEWHERE } from '../../support/service.ts';

const HELD = 20_000;
const READ = 250;
const SKIPPED = 10_000;

describe('listing.list', () => {
  it('listing allocations lets other requests run after every 250 allocations that it returns, or 10,000 that it filters out', async () => {
    const { listing, pool } = await createTestApp({ cidr: '10.0.0.0/16' });
    for (let n = 0; n < HELD; n++) {
      const ip = `10.0.${(n >> 8) + 1}.${n & 255}`;
      pool.apply({ type: 'ip_allocated', ip, vm_id: `vm-${n}`, ...ELSEWHERE });
    }
    // For a limited caller, it skips no blocks of records.
    const scope = { actor: 'test', requestId: 'r', networks: new Set(['default']) };
    for (const vmIdPrefix of ['', 'vm-19999', 'none-']) {
      let turns = 0;
      let counting = true;
      const count = () => {
        turns++;
        if (counting) setImmediate(count);
      };
      setImmediate(count);
      let found = 0;
      for await (const slice of listing.list(scope, { network: 'default', vmIdPrefix })) found += slice.length;
      counting = false;
      assert.equal(found, { '': HELD, 'vm-19999': 1 }[vmIdPrefix] ?? 0);
      assert.ok(turns >= (vmIdPrefix === '' ? HELD / READ - 2 : HELD / SKIPPED), `${turns} turns for "${vmIdPrefix}"`);
    }
  });
});
