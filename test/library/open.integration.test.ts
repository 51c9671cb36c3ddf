import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { LIMIT_MS } from '../support/limit.ts';
import { startEtcd } from '../support/programs/etcd.ts';
import { Postgres } from '../support/programs/postgres.ts';

/** Runs a program that imports the built package. It must end by itself, and print nothing but one line of JSON. */
async function run(program: string, env = {}): Promise<unknown> {
  const words = ['--input-type=module', '--eval', `import { open } from 'ippool'; ${program}`];
  const cwd = fileURLToPath(new URL('../..', import.meta.url));
  const options = { cwd, env: { PATH: process.env.PATH, ...env }, timeout: LIMIT_MS };
  const { stdout, stderr } = await promisify(execFile)(process.execPath, words, options);
  assert.equal(stderr, '');
  return JSON.parse(stdout);
}

/** Two pools allocate from one database at the same time. */
async function assertShared(store: object): Promise<void> {
  const ips = await run(`
    const pools = [];
    for (const nodeId of ['a', 'b']) pools.push(await open({ ...${JSON.stringify(store)}, nodeId, network: '10.5.0.0/24' }));
    const all = await Promise.all(Array.from({ length: 20 }, (_, n) => pools[n % 2].ip.allocate({ vm_id: 'vm-' + n })));
    all.push(await pools[1].ip.allocate({ vm_id: 'vm-0' }));
    for (const pool of pools) await pool.close();
    console.log(JSON.stringify(all.map(({ ip }) => ip)));`);
  assert.equal(new Set(ips).size, 20);
  assert.equal(ips[20], ips[0]);
}

describe('the library in another program', () => {
  it('opening ippool as a library installs no signal handler, opens no port, ignores IPPOOL_ variables, and prints nothing', async () => {
    const program = `
      const before = process.eventNames();
      const pool = await open({ memory: true });
      const { ip } = await pool.ip.allocate({ vm_id: 'a' });
      const listeners = process.eventNames().filter((name) => !before.includes(name)).map(String);
      const servers = process.getActiveResourcesInfo().filter((name) => name.includes('Server'));
      console.log(JSON.stringify({ ip, listeners, servers }));`;
    const env = { IPPOOL_NETWORK: '10.9.0.0/24', IPPOOL_LOG_LEVEL: 'trace' };
    assert.deepEqual(await run(program, env), { ip: '172.16.0.2', listeners: [], servers: [] });
  });

  it('ippool as a library expires leases in the background, and closing the library ends an open event stream', async () => {
    const program = `
      const pool = await open({ memory: true });
      const since = new Date().toISOString();
      await pool.allocations.create({ network: 'default', vm_id: 'a', ttl: 1 });
      const seen = [];
      try {
        for await (const { type } of pool.watch({ since, type: 'ip_allocated,ip_released' })) {
          if (seen.push(type) === 2) await pool.close();
        }
      } catch ({ name }) {
        console.log(JSON.stringify([...seen, name]));
      }`;
    assert.deepEqual(await run(program), ['ip_allocated', 'ip_released', 'Unreachable']);
  });

  it('the library can share its state through etcd', async (t) => {
    const etcd = await startEtcd();
    t.after(() => etcd.stop());
    await assertShared({ etcd: etcd.endpoints });
  });

  it('the library can share a PostgreSQL database', async (t) => {
    const postgres = await Postgres.start();
    t.after(() => postgres.stop());
    await assertShared({ postgres: postgres.url });
  });
});
