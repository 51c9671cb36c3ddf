import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { PROFILES } from '../../src/server/http/limits/profiles.ts';
import { freePorts, type Etcd, startEtcd } from '../support/programs/etcd.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { missingNginx, startNginx } from '../support/programs/nginx.ts';
import { missingTools } from '../support/programs/tools.ts';
import { type Server, startServer } from '../support/server.ts';
import { until } from '../support/until.ts';
import { ipIn, runHook } from './hook-run.ts';

describe('config/nginx.conf', { skip: missingEtcd() || missingNginx() }, () => {
  let etcd: Etcd;
  let nodes: Server[];
  let nginx: Awaited<ReturnType<typeof startNginx>>;
  let url: string;
  before(async () => {
    etcd = await startEtcd();
    const args = ['--etcd', etcd.endpoints.join(','), '--network', '10.9.0.0/16'];
    args.push('--limits', 'shared', '--trusted-proxy', '127.0.0.1');
    nodes = await Promise.all(['a', 'b', 'c'].map((id) => startServer({ args: [...args, '--node-id', id] })));
    const [port = 0] = await freePorts(1);
    url = `http://127.0.0.1:${port}`;
    nginx = await startNginx(site(port, nodes), url);
  });
  after(async () => {
    await nginx.stop();
    await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
    await etcd.stop();
  });

  const allocate = async (vm_id: string) => {
    const response = await fetch(`${url}/api/v1/ip/allocate`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ vm_id }),
    });
    return { status: response.status, ip: ((await response.json()) as { ip: string }).ip };
  };

  it('nginx.conf presents three nodes as one service', async () => {
    const vms = Array.from({ length: 30 }, (_, i) => `vm-${i}`);
    const allocated = await Promise.all(vms.map(allocate));
    assert.deepEqual(new Set(allocated.map(({ status }) => status)), new Set([201]));
    assert.equal(new Set(allocated.map(({ ip }) => ip)).size, vms.length);
    const again = await Promise.all(vms.map(allocate));
    assert.deepEqual(
      again.map(({ ip }) => ip),
      allocated.map(({ ip }) => ip),
    );
    // Every node served some of them.
    const health = await Promise.all(Array.from({ length: 12 }, () => fetch(`${url}/api/v1/cluster/status`)));
    const answering = await Promise.all(
      health.map(async (response) => ((await response.json()) as { node_id: string }).node_id),
    );
    assert.deepEqual([...new Set(answering)].sort(), ['a', 'b', 'c']);
  });

  it("nginx.conf passes the client's real IP to the nodes, even if the client forges X-Forwarded-For", async () => {
    /** How many requests the node has counted, by what is left. @param from an address of this machine other than that of nginx */
    const counted = (from: string, headers = {}) =>
      new Promise<number>((resolve, reject) => {
        const sent = get(`${url}/api/v1/networks`, { localAddress: from, headers, agent: false }, (response) => {
          response.resume();
          const [, left] = /r=(\d+)/.exec(String(response.headers.ratelimit)) ?? [];
          resolve(PROFILES.shared.read.requests - Number(left));
        });
        sent.on('error', reject);
      });
    const sum = async (from: string, headers?: object) => {
      const counts = [];
      for (let n = 0; n < 6; n++) counts.push(await counted(from, headers));
      return Math.max(...counts);
    };
    assert.ok((await sum('127.0.0.2')) > 1);
    assert.equal(await counted('127.0.0.3'), 1);
    const before = await sum('127.0.0.2');
    assert.ok((await sum('127.0.0.2', { 'X-Forwarded-For': '127.0.0.4' })) > before);
  });

  it("nginx with nginx.conf passes a node's 404 response and its JSON error code on to the client", async () => {
    const response = await fetch(`${url}/api/v1/ip/nobody`);
    assert.equal(response.status, 404);
    assert.equal(((await response.json()) as { code: string }).code, 'allocation_not_found');
  });

  it('nginx.conf keeps the escaped slash of a CIDR in a path', async () => {
    assert.equal((await fetch(`${url}/api/v1/networks/10.9.0.0%2F16`)).status, 200);
  });

  const skip = missingTools({ gcc: 'gcc' });
  it('nginx accepts nginx.conf if the kernel reports pages of 64 KiB, as some do on arm64', { skip }, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-pages-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const library = join(folder, 'pages.so');
    const input = 'int getpagesize(void) { return 65536; }';
    execFileSync('gcc', ['-shared', '-fPIC', '-x', 'c', '-o', library, '-'], { input });

    const [port = 0] = await freePorts(1);
    const proxyUrl = `http://127.0.0.1:${port}`;
    const proxy = await startNginx(site(port, nodes), proxyUrl, { LD_PRELOAD: library });
    t.after(() => proxy.stop());
    assert.equal((await fetch(`${proxyUrl}/api/v1/health`)).status, 200);
  });

  /** Starts another nginx, for these nodes only. @returns its URL */
  async function proxyFor(t, some: readonly Server[]) {
    const [port = 0] = await freePorts(1);
    const proxyUrl = `http://127.0.0.1:${port}`;
    const proxy = await startNginx(site(port, some), proxyUrl);
    t.after(() => proxy.stop());
    return proxyUrl;
  }

  for (const count of [2, 3]) {
    it(`behind nginx.conf, vm-hook.sh starts every VM while one of ${count} nodes hangs`, async (t) => {
      const folder = mkdtempSync(join(tmpdir(), 'ippool-hook-'));
      t.after(() => rmSync(folder, { recursive: true }));
      const surroundings = { folder, url: await proxyFor(t, nodes.slice(0, count)), seconds: '15' };
      const start = async (name: string) => {
        const { code, stdout, stderr } = await runHook(surroundings, ['start', `${name}-of-${count}`]);
        assert.equal(code, 0, stderr);
        return ipIn(stdout);
      };
      const addresses = [await start('first')];

      nodes[0].child.kill('SIGSTOP');
      t.after(() => nodes[0].child.kill('SIGCONT'));
      for (const name of 'abcde') addresses.push(await start(name));

      assert.equal(new Set(addresses).size, 6);
    });
  }

  it('behind nginx.conf, a node that has hung drops a release whose client has given up', async (t) => {
    const proxyUrl = await proxyFor(t, [nodes[1]]);
    const { ip } = await allocate('kept');

    nodes[1].child.kill('SIGSTOP');
    t.after(() => nodes[1].child.kill('SIGCONT'));
    const release = fetch(`${proxyUrl}/api/v1/ip/release/kept`, {
      method: 'DELETE',
      signal: AbortSignal.timeout(1000),
    });
    await assert.rejects(release, { name: 'TimeoutError' });
    // nginx may need a moment to close the node's connection too.
    await until('nginx has closed its side', () => hasClosedConnection(nodes[1]));
    nodes[1].child.kill('SIGCONT');
    await until('the node has dropped the release', () => nodes[1].stdout().includes('dropped a release'));

    assert.deepEqual(await allocate('kept'), { status: 200, ip });
  });

  it('nginx with nginx.conf fails over when a node is killed, and no client notices', async () => {
    await nodes[0]?.kill('SIGKILL');
    for (let i = 0; i < 12; i++) assert.ok((await allocate(`later-${i}`)).status < 300, `later-${i}`);
  });
});

/** The file with the ports of this test. With `reuseport`, connections reach all workers of nginx, as they do under load. */
function site(port: number, nodes: readonly Server[]): string {
  const text = readFileSync(new URL('../../config/nginx.conf', import.meta.url), 'utf8');
  assert.ok(text.includes('listen 127.0.0.1:8080;'));
  return text
    .replace(/server 127\.0\.0\.1:808([123])(.*)/g, (_, number, options) => {
      const node = nodes[number - 1];
      return node ? `server ${new URL(node.url).host}${options}` : '';
    })
    .replace('listen 127.0.0.1:8080;', `listen 127.0.0.1:${port} reuseport;`);
}

/** Whether a connection to the node's port is in the state CLOSE_WAIT, which Linux lists as 08. */
function hasClosedConnection(node: Server): boolean {
  const port = Number(new URL(node.url).port).toString(16).toUpperCase().padStart(4, '0');
  return new RegExp(`:${port} \\S+ 08 `).test(readFileSync('/proc/net/tcp', 'utf8'));
}
