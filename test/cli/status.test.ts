import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { dir, server, run, output, json } = served();

interface Status {
  readonly server: string;
  readonly ready: boolean;
  readonly summary: { readonly networks: number } | null;
  readonly attention: readonly { readonly kind: string }[];
}

describe('ippool status', () => {
  it('status shows the server, its version, its store, and the utilization of its networks', async () => {
    await output('allocate', '--ttl', '1h');
    const text = await output('status');
    assert.match(text, new RegExp(`^ippool is ready:\n +Server: +${server.url}\n +Version: +\\d+\\.\\d+`));
    assert.match(text, /Store: +single node\n +Networks: +1\n +IPv4: +1 allocated, 252 available\n/);
    assert.match(text, /Fullest: +10\.50\.0\.0\/24, 0\.4%\n +Expiring: +1 lease .*\n\nNothing needs attention\.\n$/);
  });

  it('ippool status lists what needs attention, and still succeeds', async () => {
    for (const [name, cidr, count] of [
      ['full', '10.1.0.0/28', '14'],
      ['tight', '10.2.0.0/28', '12'],
    ] as const) {
      await output('network', 'add', cidr, '--name', name);
      await output('allocate', '-n', name, '-k', count);
    }
    assert.match(
      await output('status'),
      /Needs attention:\n +Network full \(10\.1\.0\.0\/28\) is full: .*\n +→ .*network resize .*\n.* 80% full: 1, namely tight /,
    );
    const status = await json<Status>('status');
    assert.deepEqual(
      [status.server, status.ready, status.summary?.networks, status.attention.map(({ kind }) => kind)],
      [server.url, true, 3, ['networks_full', 'networks_nearly_full']],
    );
  });

  it('ippool status lists a host whose agent reports a problem', async () => {
    const { hosts } = new Client({ server: server.url });
    await hosts.report('hv1', { bindings: [] });
    await hosts.report('hv2', { bindings: [], problems: ['dnsmasq is not running'] });
    const text = await output('status');
    assert.match(text, /Hosts whose DHCP and DNS are not in step: 1\n +→ ippool host list\n/);
    assert.doesNotMatch(text, /offline|restore/);
    assert.match(text, /Node loss: +would stop the service \(one server; see docs\/guides\/cluster\.md\)\n/);
  });

  it('ippool status warns about VMs that are recorded on a host declared dead, until they are moved to another host', async () => {
    await output('vm', 'set', 'stranded', '-n', 'default', '--host', 'hv2');
    await output('host', 'declare-dead', 'hv2', '--force');
    assert.match(
      await output('status'),
      /VMs are left on the dead host hv2\n +→ ippool vm move --from hv2 --to HOST\n/,
    );
    await output('vm', 'move', '--from', 'hv2', '--to', 'hv1');
    assert.doesNotMatch(await output('status'), /dead host/);
  });

  it('status explains the outage of a node that has lost its database, and so refuses every list', async (t) => {
    const summary = await new Client({ server: server.url }).summary();
    const health = { status: 'unavailable', reason: 'PostgreSQL does not answer' };

    const finished = await run('status', '--server', await serveHealth(t, 200, health, summary));
    assert.deepEqual([finished.code, finished.stderr], [75, '']);
    assert.match(finished.stdout, /^ippool is not ready \(PostgreSQL does not answer\)[^]*Networks: +3\n/);
  });

  it('status shows a limited token only what it may see, and fails without a token', async () => {
    const admin = (await output('token', 'create', 'root', '--role', 'admin', '-q')).trim();
    const statusWith = async (name: string, ...flags: string[]) => {
      const secret = await output('token', 'create', name, ...flags, '-q', '--token', admin);
      return output('status', '--token', secret.trim());
    };
    assert.match(await statusWith('one', '--role', 'viewer', '-n', 'tight'), /Networks: +1\n[^]*\(tight\), 85\.7%/);
    const hidden = /^ippool is ready[^]*Networks: +not shown \(this token may not .*\n$/;
    assert.match(await statusWith('hv-1', '--role', 'allocator', '--own'), hidden);
    assert.match(await statusWith('auditor', '--role', 'auditor'), hidden);
    const { code, stdout, stderr } = await run('status');
    assert.equal(code, 1);
    assert.match(stdout, /^ippool is ready/);
    assert.match(stderr, /IPPOOL_TOKEN.*\(unauthorized\)\n$/);
  });

  it('ippool status on a data folder, without a server, shows the number of networks and of allocated and available addresses', async () => {
    await output('network', 'add', 'fd00::/64', '--db', 'data');
    const { stdout } = await ippool(['status'], { env: { IPAM_DB_PATH: 'data' }, cwd: dir });
    assert.match(stdout, /^Data folder data:\n +Networks: +1\n +IPv6: +0 allocated, 1\.8e\+19 available\n/);
  });

  it('ippool status exits with 3 if the service is unreachable', async () => {
    assert.equal((await run('status', '--server', `unix:${dir}/none`)).code, 3);
  });

  it('ippool status exits with 75 while the service is loading or shutting down', async (t) => {
    for (const [code, status, reason, says] of [
      [200, 'loading', 'reading the data folder, 40 %', /^ippool is not ready \(reading the data folder, 40 %\)/],
      [503, 'draining', 'shutting down', /^ippool is not ready \(shutting down/],
    ] as const) {
      const finished = await run('status', '--server', await serveHealth(t, code, { status, reason }));
      assert.deepEqual([finished.code, finished.stderr], [75, '']);
      assert.match(finished.stdout, says);
    }
  });
});

/** A server that stays in a phase which the real service leaves at once. Returns its URL. */
async function serveHealth(t: TestContext, code: number, health: object, summary?: object): Promise<string> {
  const http = createServer(({ url }, response) => {
    if (summary && url?.startsWith('/api/v1/summary')) return void response.end(JSON.stringify(summary));
    const [status, body] = url === '/api/v1/health' ? [code, health] : [503, { error: 'Not now', code: 'loading' }];
    response.writeHead(status).end(JSON.stringify(body));
  }).listen(0, '127.0.0.1');
  t.after(() => http.close());
  await once(http, 'listening');
  return `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
}
