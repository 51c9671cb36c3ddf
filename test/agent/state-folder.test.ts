import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newRecord } from '../../src/agent/record.ts';
import { StateFolder } from '../../src/agent/state-folder.ts';

const log = { info: () => undefined, warn: (text: string) => assert.fail(text) };

async function open(t: TestContext) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-state-'));
  const folder = await StateFolder.open(dir, log);
  t.after(() => {
    folder.close();
    rmSync(dir, { recursive: true });
  });
  return { dir, folder };
}

describe('StateFolder', () => {
  it('keeps and forgets VMs whose IDs are too long for a file name', async (t) => {
    const { folder } = await open(t);
    const ids = ['a'.repeat(246), 'a'.repeat(247), `${'é'.repeat(100)}1`, `${'é'.repeat(100)}2`];
    const saved = () => folder.readVms().map(({ id }) => id);
    for (const id of ids) await folder.writeVm(id, newRecord(id));
    assert.deepEqual(saved().sort(), ids);
    for (const id of ids.slice(1)) await folder.writeVm(id, undefined);
    assert.deepEqual(saved(), ids.slice(0, 1));
  });

  it('refuses a folder that another agent uses, or that cannot be created', async (t) => {
    const { dir, folder } = await open(t);
    await assert.rejects(StateFolder.open(dir, log), { code: 'data_locked' });
    await folder.writeNetworks({ networks: {}, names: [] });
    await assert.rejects(StateFolder.open(join(dir, 'networks.json'), log), { code: 'usage' });
  });
});
