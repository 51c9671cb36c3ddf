import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { rejects, requestOf, SCOPE } from '../../../support/service.ts';
import { createTestApp } from '../../../support/app.ts';

interface Line {
  readonly position?: string;
  readonly state?: { readonly type: string; readonly vm_id?: string }[];
  readonly history?: [string, { readonly vm_id?: string }[]][];
  readonly end?: object;
}

describe('a backup of a running service', () => {
  it('a backup contains every change made before it began, and none made while it runs', async () => {
    const { backups, allocations } = await createTestApp({ cidr: '10.0.0.0/16' });
    const allocate = (vm_id: string) => allocations.allocate(SCOPE, requestOf(vm_id));
    for (let n = 0; n < 1000; n++) await allocate(`before-${n}`);
    const lines: Line[] = [];
    for await (const text of await backups.backup(SCOPE, '1.0', true)) {
      lines.push(JSON.parse(text) as Line);
      await allocate(`during-${lines.length}`);
    }
    assert.ok(lines.length > 8, 'it has several lines');
    const state = lines.flatMap((line) => line.state ?? []).filter(({ type }) => type === 'ip_allocated');
    const history = lines.flatMap((line) => line.history ?? []);
    const names = Array.from({ length: 1000 }, (_, n) => `before-${n}`);
    assert.deepEqual(
      state.map(({ vm_id }) => vm_id),
      names,
    );
    assert.deepEqual(
      history.map(([, [event]]) => event?.vm_id),
      names,
    );
    assert.equal(history.at(-1)?.[0], lines[0]?.position);
  });

  it('a backup is refused to a caller that is limited to a tenant, a host, or some networks', async () => {
    const { backups } = await createTestApp();
    for (const limit of [{ tenant: 'red' }, { networks: new Set(['default']) }, { host: 'h' }]) {
      await rejects(backups.backup({ ...SCOPE, ...limit }, '1.0', true), 'forbidden');
    }
  });
});
