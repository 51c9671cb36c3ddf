import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { logged } from '../faults/serving.ts';
import { startServer } from '../support/server.ts';

/** In the process of the server: the clock begins in 1970, and is set when a file appears. */
const UNSET = `
  import { existsSync } from 'node:fs';
  const right = Date.now;
  const boot = right();
  Date.now = () => (existsSync(process.env.IS_SET) ? right() : right() - boot);
`;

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
      env: { IS_SET: isSet, NODE_OPTIONS: `--import "data:text/javascript,${encodeURIComponent(UNSET)}"` },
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
});
