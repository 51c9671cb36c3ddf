// Whom new VMs wait for after `ippool journal repair`.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { recover } from '../../../src/core/store/journal/recover.ts';
import { repairFolder } from '../../../src/core/store/journal/repair.ts';
import { allReducers, reducersWithStates } from '../../../src/server/wiring/reducers.ts';
import { edit, flip, folderOf, garble, type Generation, type Harm, TIME } from '../store/journal/damage.ts';
import { added, allocated } from '../store/journal/history.ts';

const ORIGIN = { at: 1, actor: 'test', request_id: 'r' };
const JOURNAL = 'journal-0.jsonl';

const joined = (name: string, program = 'hook') => ({
  type: 'reporter_set',
  name,
  program,
  realm: '',
  status: 'idle',
  held_at: 1,
  ...ORIGIN,
});
const startedOn = (host: string, n: number, more = {}) => ({ ...allocated(n), host, ...more });
const agent = { type: 'host_reported', name: 'kvm', networks: [], problems: [], ...ORIGIN };

/** Records 1 to 5: a host with the hook, and one with an agent. */
const BEFORE = [added, joined('hv1'), agent, startedOn('hv1', 2), startedOn('hv1', 3)];

/** Repairs a folder, and returns who is awaited in it. */
async function awaitedAfter(t: TestContext, generations: readonly Generation[], ...harms: Harm[]): Promise<string[]> {
  const { dir } = await folderOf(t, generations, ...harms);
  await repairFolder(dir, allReducers(), true, TIME);

  const { reducers, roster, hosts } = reducersWithStates(new AddressSpace());
  await recover(dir, reducers);
  const agents = [...hosts.all.keys()].filter((name) => hosts.isAwaited(name));
  return [...roster.awaited.map(({ name, program }) => `${name} ${program}`), ...agents].sort();
}

describe('the wait after a repair', () => {
  it('a repair that loses a record awaits the hooks and the agents', async (t) => {
    assert.deepEqual(await awaitedAfter(t, [BEFORE], garble(JOURNAL, 4)), ['hv1 hook', 'kvm']);
  });

  it('a repair that loses nothing awaits nobody', async (t) => {
    assert.deepEqual(await awaitedAfter(t, [BEFORE, [startedOn('hv1', 4)]], flip('snapshot-5.json')), []);
  });

  const LOST = {
    'its first call': [joined('hv2', 'cni'), 'hv2 cni'],
    'the wait for its agent': [{ ...joined('hv2', 'agent'), status: 'awaited' }, 'hv2 agent'],
    'its only address': [startedOn('hv2', 4), 'hv2 hook'],
    'its only guest of vm-run.sh': [startedOn('hv2', 4, { lifetime: 'run' }), 'hv2 vm-run'],
  };
  for (const [what, [event, awaited]] of Object.entries(LOST)) {
    it(`a host is awaited if only the damaged record of ${what} names it`, async (t) => {
      const records = [...BEFORE, event, startedOn('hv1', 5)];
      assert.deepEqual(await awaitedAfter(t, [records], garble(JOURNAL, 6)), ['hv1 hook', awaited, 'kvm']);
      assert.deepEqual(await awaitedAfter(t, [records.slice(0, -1)], garble(JOURNAL, 6)), ['hv1 hook', awaited, 'kvm']);
    });
  }

  it('a host is awaited if its first call has vanished, and a later record names it', async (t) => {
    const records = [...BEFORE, joined('hv2'), startedOn('hv2', 4)];
    const vanish = edit(JOURNAL, (text) => text.replace(/\{"seq":6,.*/, 'x'.repeat(40)));
    assert.deepEqual(await awaitedAfter(t, [records], vanish), ['hv1 hook', 'hv2 hook', 'kvm']);
  });

  it('a damaged record does not bring a deleted agent back', async (t) => {
    const records = [...BEFORE, { ...joined('hv2', 'agent'), status: 'heard' }, startedOn('hv1', 5)];
    assert.deepEqual(await awaitedAfter(t, [records], garble(JOURNAL, 6)), ['hv1 hook', 'kvm']);
  });

  it("a damaged record neither brings a retired host back, nor makes an agent's host wait for a hook", async (t) => {
    const retired = { type: 'host_retired', name: 'hv2', ...ORIGIN };
    const records = [...BEFORE, startedOn('hv2', 4), startedOn('kvm', 5), retired];
    assert.deepEqual(await awaitedAfter(t, [records], garble(JOURNAL, 6, 7)), ['hv1 hook', 'kvm']);
  });
});
