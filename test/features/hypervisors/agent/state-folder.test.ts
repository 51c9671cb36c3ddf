import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newRecord } from '../../../../src/features/hypervisors/agent/record.ts';
import { StateFolder } from '../../../../src/features/hypervisors/agent/state-folder.ts';

const log = { info: () => undefined, warn: (text: string): void => assert.fail(text) };

async function open(t: TestContext, warn = log.warn) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-state-'));
  const folder = await StateFolder.open(dir, { ...log, warn });
  t.after(() => {
    folder.close();
    rmSync(dir, { recursive: true });
  });
  return { dir, folder };
}

describe('StateFolder', () => {
  it('the agent can keep a state file for a VM whose ID is too long for a file name, and can delete that file', async (t) => {
    const { folder } = await open(t);
    const ids = ['a'.repeat(246), 'a'.repeat(247), `${'é'.repeat(100)}1`, `${'é'.repeat(100)}2`];
    const saved = () => folder.readVms().map(({ id }) => id);
    for (const id of ids) await folder.writeVm(id, newRecord(id));
    assert.deepEqual(saved().sort(), ids);
    for (const id of ids.slice(1)) await folder.writeVm(id, undefined);
    assert.deepEqual(saved(), ids.slice(0, 1));
  });

  it('the agent skips each damaged state file with a warning, and loads the intact files', async (t) => {
    const warnings: string[] = [];
    const { dir, folder } = await open(t, (text) => void warnings.push(text));
    await folder.writeVm('whole', newRecord('whole'));
    const fileOf = (content: unknown, version = 2) => JSON.stringify({ version, content });
    const damaged = [
      ['machine.json', fileOf({ isRefused: false }), /a field is missing/],
      ['networks.json', fileOf({ networks: {}, names: [1] }), /invalid value/],
      ['vms/empty.json', '', /JSON/],
      ['vms/null.json', 'null', /invalid value/],
      ['vms/later.json', fileOf(newRecord('later'), 5), /its version is not between 1 and 4/],
      ['vms/state.json', fileOf({ ...newRecord('state'), state: 'RUNNING' }, 1), /invalid value/],
      ['vms/images.json', fileOf({ ...newRecord('images'), images: undefined }), /a field is missing/],
    ] as const;
    for (const [name, text] of damaged) writeFileSync(join(dir, name), text);
    assert.deepEqual(
      [folder.readOwner(), folder.readNetworks(), folder.readVms()],
      [undefined, undefined, [newRecord('whole')]],
    );
    for (const [name, , reason] of damaged) {
      assert.match(warnings.find((text) => text.includes(join(dir, name))) ?? name, reason);
    }
  });

  it('an agent refuses a state folder that another agent uses, or that cannot be created', async (t) => {
    const { dir, folder } = await open(t);
    await assert.rejects(StateFolder.open(dir, log), { code: 'data_locked' });
    await folder.writeNetworks({ networks: {}, names: [] });
    await assert.rejects(StateFolder.open(join(dir, 'networks.json'), log), { code: 'usage' });
  });
});
