import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { runCli } from '../../../support/cli.ts';
import { etcdBinary, missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { OwnMembers } from '../../../support/programs/own-members.ts';
import { until } from '../../../support/until.ts';

/** What a backup and a restore report about the state. */
function checksums(json: string): unknown[] {
  const { allocations, allocationsSum, othersSum } = JSON.parse(json) as Record<string, unknown>;
  return [allocations, allocationsSum, othersSum];
}

describe('a cluster of which one data folder is left', { skip: missingEtcd() }, () => {
  it("a lost cluster can be restored from a backup of one node's data folder, and the backup leaves that folder unchanged", async (t) => {
    const members = await OwnMembers.prepare(3);
    t.after(() => members.remove());
    await members.startAll();
    const { ip } = await new Client({ server: members.node(1).url }).ip.allocate({ vm_id: 'vm-1', hostname: 'web' });
    const file = join(members.folder, 'cluster.gz');
    const left = members.dataDir(3);
    const words = ['backup', file, '--node-data', left, '--etcd-binary', etcdBinary(), '--json'];
    const early = await runCli(words);
    assert.equal(early.code, 75, early.stderr);
    assert.match(early.stderr, /The etcd member in .*node3-data is running; stop its node first/);

    // The one that is left may lag: let it have everything before all of them end.
    await new Client({ server: members.node(3).url }).ip.get('vm-1');
    for (const id of [1, 2, 3]) await members.node(id).kill('SIGKILL');
    await until('its etcd is gone', () => members.processesOf(3).length === 0);
    const before = readdirSync(left, { recursive: true });
    const saved = await runCli(words);
    assert.equal(saved.code, 0, saved.stderr);
    assert.deepEqual(readdirSync(left, { recursive: true }), before);

    const next = await OwnMembers.prepare(1);
    t.after(() => next.remove());
    await next.configure(1);
    const restore = ['restore', file, '--node-data', next.dataDir(1), '--etcd-binary', etcdBinary(), '--json'];
    const restored = await runCli(restore);
    assert.equal(restored.code, 0, restored.stderr);
    assert.equal(checksums(saved.stdout)[0], 1);
    assert.deepEqual(checksums(restored.stdout), checksums(saved.stdout));
    assert.equal((await runCli(restore)).code, 78, 'it has data');
    const service = new Client({ server: (await next.start(1)).url });
    assert.equal((await service.ip.allocate({ vm_id: 'vm-1' })).ip, ip, 'the VM keeps its address');
    assert.equal((await service.history({ vm_id: 'vm-1' })).length, 1);
  });
});
