import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { machineOf, startSite } from '../service/hosts/site.ts';
import { ippool } from './in-process.ts';

/** `hv1` has an agent of this release, and `hv2` an older one. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  await site.register(2, {});
  const { secret } = await site.admin.tokens.create({ name: 'cli', role: 'admin' });
  const run = (...args: string[]) => ippool(['host', ...args, '--server', site.url], { env: { IPPOOL_TOKEN: secret } });
  return { ...site, hv1, run };
}

describe('ippool host', () => {
  it('lists the version of each agent after the other columns', async (t) => {
    const { run } = await start(t);
    const rows = (await run('list')).stdout.trim().split('\n');
    assert.match(rows[0] ?? '', /^Name +Status +DHCP and DNS +Last seen +Held +Networks +Agent$/);
    assert.match(rows.slice(1).join('\n'), /^hv1 .*\/29 +2\.0\.0\nhv2 .*\/29 +unknown$/);
  });

  it('shows what keeps each hold, and each missing VM with its remedy', async (t) => {
    const { admin, hv1, run } = await start(t);
    for (const vm of [1, 2, 3]) await hv1.declare(vm);
    for (const vm of [1, 2, 3]) await admin.vms.delete(`vm${vm}`);
    const [[saved = ''], [snapshot = '']] = [await hv1.held(1), await hv1.held(2)];
    await hv1.report({
      kept: [
        { id: saved, by: 'saved' },
        { id: snapshot, by: 'snapshot', name: 'monday' },
      ],
      missing: [{ vm_id: 'vm7', remedy: 'Run ippool vm delete vm7' }],
    });
    const lines = (await run('show', 'hv1')).stdout.trim().split('\n');
    assert.deepEqual(
      lines.slice(-4).map((line) => line.trim().split(/ {2,}/)),
      [
        ['Hold:', '10.9.0.2 for vm1: kept by the saved guest'],
        ['Hold:', '10.9.0.3 for vm2: kept by the snapshot monday'],
        ['Hold:', '10.9.0.4 for vm3: the agent has not answered'],
        ['Missing VM:', 'vm7: Run ippool vm delete vm7'],
      ],
    );
    assert.equal(JSON.parse((await run('show', 'hv1', '--json')).stdout).holds.length, 3);
  });

  it('replaces a machine that is online only with --force', async (t) => {
    const { agentOf, run } = await start(t);
    const successor = await agentOf('hv1', { identity: machineOf(3) });
    await assert.rejects(successor.report(), { code: 'host_conflict' });
    assert.match((await run('show', 'hv1')).stdout, /not in step.*ippool host replace hv1/s);
    assert.match((await run('replace', 'hv1')).stderr, /--force/);
    assert.match((await run('replace', 'hv1', '--force')).stdout, /^Host hv1 replaced/);
    assert.equal((await successor.report()).in_step, true);
  });
});
