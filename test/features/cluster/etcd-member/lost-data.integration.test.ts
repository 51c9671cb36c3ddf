import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { scratch } from '../../../faults/serving.ts';
import { runCli } from '../../../support/cli.ts';
import { etcdBinary, missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { MAIN, startServer } from '../../../support/server.ts';

/** The cluster file of a first node, as setup writes it. */
const FIRST = { node_id: 'hv1', cluster_id: 7, join: false, enable_single_node: true, tls_auto: true };
const REFUSAL = /exited with 70: .*is missing.*not mounted.*ippool cluster remove-node hv1/;

/** A node whose data folder is empty, and whose cluster file is in a folder of settings. */
async function nodeWith(t: TestContext, values: object) {
  const folder = scratch(t);
  const [settings, data_dir] = ['etc', 'data'].map((name) => join(folder, name));
  for (const dir of [settings, data_dir]) mkdirSync(dir);
  const raft_addr = `127.0.0.1:${(await freePorts(1))[0]}`;
  const config = join(settings, 'cluster.json');
  writeFileSync(config, JSON.stringify({ ...values, raft_addr, data_dir }));
  const args = ['--cluster', '--config', config, '--etcd-binary', etcdBinary(), '--tls-auto'];
  const startAndStop = async () => (await startServer({ command: [process.execPath, MAIN, 'serve'], args })).stop();
  return { settings, data_dir, args, startAndStop };
}

describe('a node without data', { skip: missingEtcd() }, () => {
  for (const [which, values] of [
    ['first', FIRST],
    ['joined', { ...FIRST, join: true, enable_single_node: false, initial_members: { hv2: '127.0.0.1:1' } }],
  ] as const) {
    it(`a ${which} node of setup that has lost its whole data folder refuses to start, and creates neither a cluster nor a CA`, async (t) => {
      const { settings, data_dir, args, startAndStop } = await nodeWith(t, values);
      writeFileSync(join(settings, 'server-ca.pem'), '');
      await assert.rejects(startAndStop(), REFUSAL);
      assert.match((await runCli(['doctor', ...args])).stdout, /remove-node\s+hv1/);
      assert.deepEqual(readdirSync(data_dir), []);
    });
  }

  for (const tls_auto of [true, false]) {
    it(`a first node that was configured by hand, ${tls_auto ? 'with' : 'without'} tls_auto, founds its cluster only once`, async (t) => {
      const { data_dir, startAndStop } = await nodeWith(t, { ...FIRST, tls_auto });
      await startAndStop();
      rmSync(join(data_dir, 'etcd'), { recursive: true });
      await assert.rejects(startAndStop(), REFUSAL);
      assert.equal(existsSync(join(data_dir, 'etcd')), false);
    });
  }
});
