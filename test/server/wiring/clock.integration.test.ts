import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { logged, scratch } from '../../faults/serving.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { startServer } from '../../support/server.ts';
import { until } from '../../support/until.ts';

/** In the process of the server: the clock begins in 1970, and is set when a file appears. */
const UNSET = `
  import { existsSync } from 'node:fs';
  const right = Date.now;
  const boot = right();
  Date.now = () => (existsSync(process.env.IS_SET) ? right() : right() - boot);
`;

const envWith = (isSet: string) => ({
  IS_SET: isSet,
  NODE_OPTIONS: `--import "data:text/javascript,${encodeURIComponent(UNSET)}"`,
});

interface Lease {
  readonly id: string;
  readonly expires_at: string;
}

describe('a server on a machine that boots in 1970', () => {
  it('a server that boots with its clock at 1970 warns, and keeps a lease and a reservation when the clock jumps to the present', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-clock-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const isSet = join(folder, 'is-set');
    const server = await startServer({
      args: ['--data', join(folder, 'data')],
      env: envWith(isSet),
    });
    t.after(() => server.kill('SIGKILL'));
    const urls = ['allocations', 'networks/default/reservations'].map((path) => `${server.url}/api/v1/${path}`);
    const [url = '', reservations = ''] = urls;
    const post = async (to: string, body: object) => {
      const headers = { 'content-type': 'application/json' };
      const made = (await (await fetch(to, { method: 'POST', headers, body: JSON.stringify(body) })).json()) as Lease;
      assert.match(made.expires_at, /^1970-01-01T01:/);
      return made;
    };
    const first = await post(url, { network: 'default', vm_id: 'vm-1', ttl: 3600 });
    const reserved = await post(reservations, { range: '172.16.0.9', reason: 'printer', ttl: 3600 });
    assert.match(server.stdout(), /the system clock is not set/);

    writeFileSync(isSet, '');
    await logged(server, 'the system clock was set; 2 ');
    const lists = await Promise.all(urls.map(async (each) => (await (await fetch(each)).json()) as Lease[]));
    const now = lists.flat();
    assert.deepEqual(
      now.map(({ id }) => id),
      [first.id, reserved.id],
    );
    for (const { expires_at } of now) assert.ok(Date.parse(expires_at) > Date.now() + 3_500_000, expires_at);
    assert.equal((await server.stop()).code, 0);
  });

  it(
    'a cluster that boots with its clocks at 1970 warns that its leases end when the clocks are set',
    { skip: missingEtcd() },
    async (t) => {
      const isSet = join(scratch(t), 'is-set');
      const etcd = await startEtcd();
      t.after(() => etcd.stop());
      const server = await startServer({ args: ['--etcd', etcd.endpoints.join()], env: envWith(isSet) });
      t.after(() => server.kill('SIGKILL'));
      assert.match(server.stdout(), /the system clock is not set; in a cluster, leases granted now end/);

      const url = `${server.url}/api/v1/allocations`;
      const body = JSON.stringify({ network: 'default', vm_id: 'vm-1', ttl: 3600 });
      const { status } = await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
      assert.equal(status, 201);
      writeFileSync(isSet, '');
      await until('the lease has ended', async () => ((await (await fetch(url)).json()) as Lease[]).length === 0, {
        everyMs: 200,
      });
    },
  );
});
