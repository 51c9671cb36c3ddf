import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { ClusterStatus } from '../../src/api/schemas/cluster.ts';
import { RAISED_LIMITS_ENV } from '../support/limit.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { Machine, missingMachine, quoted } from '../support/programs/machine.ts';

const SCRIPT = fileURLToPath(new URL('../../scripts/3-node-cluster.sh', import.meta.url));

// It runs config/three-nodes.sh. About 10 s.
describe('scripts/3-node-cluster.sh', { skip: missingEtcd() || missingMachine() }, () => {
  it('3-node-cluster.sh starts three nodes, and leaves nothing behind after Ctrl-C', async (t) => {
    const machine = await Machine.make([], [], RAISED_LIMITS_ENV);
    t.after(() => machine.stop());
    // Sorted here, because a `sort` in the shell could itself appear in the output of ps. Process 1 belongs to the machine, and may still
    // be about to replace its program.
    const processes = async () => (await machine.run('ps --deselect -p 1 -o args=')).stdout.split('\n').sort();
    const before = await processes();
    // As in a terminal: Ctrl-C goes to a process group of its own, in which SIGINT is not ignored.
    const inGroup = `python3 -c 'import os, signal, sys; os.setsid(); signal.signal(signal.SIGINT, signal.SIG_DFL); os.execvp(sys.argv[1], sys.argv[1:])'`;
    await machine.run(`IPPOOL=ippool ${inGroup} ${quoted(SCRIPT)} > three.log 2>&1 < /dev/null & echo $! > group`);
    for (const port of [8081, 8082, 8083]) {
      await machine.until(`curl --silent --fail http://127.0.0.1:${port}/readyz`);
    }
    const { stdout } = await machine.run('curl --silent http://127.0.0.1:8083/api/v1/cluster/status');
    assert.equal((JSON.parse(stdout) as ClusterStatus).nodes.length, 3);

    await machine.run('kill -INT -- -$(cat group)');
    await machine.until('! pgrep -f "[-]-initial-cluster|[t]hree-nodes.sh"');
    assert.equal((await machine.run('ls -A tmp')).stdout, '');
    assert.deepEqual(await processes(), before);
  });
});
