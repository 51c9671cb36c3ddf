import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { Client, Unreachable } from '../../src/client/client.ts';
import { runCli } from '../support/cli.ts';
import { type Server, startServer } from '../support/server.ts';

const folder = mkdtempSync(join(tmpdir(), 'ippool-cli-socket-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const start = (path: string) => startServer({ args: ['--memory', '--network', '10.20.0.0/24', '--socket', path] });

describe('ippool --server unix:PATH', () => {
  it("CLI commands and the API client's streaming requests work over a Unix socket", async (t) => {
    const server = await start(join(folder, 'a'));
    t.after(() => server.kill('SIGKILL'));
    const rows: readonly (readonly [args: string, prints: RegExp])[] = [
      ['allocate --vm vm-1 -q', /^10\.20\.0\.\d+\n$/],
      ['network add 10.21.0.0/24 --name vms', /vms/],
      ['list', /vm-1/],
      ['stats', /10\.20\.0\.0\/24/],
      ['audit', /ip_allocated/],
      ['export --format csv', /vm-1/],
      ['release --vm vm-1', /10\.20\.0/],
    ];
    for (const [args, prints] of rows) {
      const { code, stdout, stderr } = await runCli([...args.split(' '), '--server', server.url]);
      assert.equal(code, 0, `${args}: ${stderr}`);
      assert.match(stdout, prints, args);
    }
    const client = new Client({ server: server.url });
    const requests = Array.from({ length: 250 }, (_, index) => ({ network: 'vms', vm_id: `vm-${index}` }));
    await client.allocations.bulk({ requests });
    const ids: string[] = [];
    for await (const { id } of client.allocations.stream({ network: 'vms' })) ids.push(id);
    assert.equal(ids.length, 250);
    await client.allocations.release(ids[0] ?? ''); // 204: no body
    await server.stop();
    await assert.rejects(client.health(), Unreachable);
  });

  it('a missing Unix socket causes the same exit code as a service that is down', async () => {
    const { code, stderr } = await runCli(['stats', '--server', `unix:${join(folder, 'none')}`]);
    assert.equal(code, 3);
    assert.match(stderr, /Cannot reach unix:.*ENOENT/);
  });
});

describe('two processes on the socket of one that was killed', () => {
  it('if two servers start at once on a stale Unix socket, only one listens, and the loser prints an error and exits with 69', async (t) => {
    const path = join(folder, 'race');
    await (await start(path)).kill('SIGKILL');
    const starts = await Promise.allSettled([start(path), start(path)]);
    const servers = starts.flatMap((one): Server[] => (one.status === 'fulfilled' ? [one.value] : []));
    t.after(() => Promise.all(servers.map((server) => server.kill('SIGKILL'))));
    assert.equal(servers.length, 1);
    const [loser] = starts.flatMap((one) => (one.status === 'rejected' ? [String(one.reason)] : []));
    assert.match(loser ?? '', /exited with 69: .*another process listens there/s);
    assert.equal((await new Client({ server: `unix:${path}` }).health()).status, 'healthy');
  });
});
