import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { PROFILES } from '../../src/server/http/limits/profiles.ts';
import { freePorts, type Etcd, startEtcd } from '../support/programs/etcd.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { missingNginx, startNginx } from '../support/programs/nginx.ts';
import { type Server, startServer } from '../support/server.ts';

// About 6 s.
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
    assert.ok((await sum('127.0.0.2', { 'X-Forwarded-For': '198.51.100.1' })) > before);
  });

  it("nginx with nginx.conf passes a node's 404 response and its JSON error code on to the client", async () => {
    const response = await fetch(`${url}/api/v1/ip/nobody`);
    assert.equal(response.status, 404);
    assert.equal(((await response.json()) as { code: string }).code, 'allocation_not_found');
  });

  it('nginx with nginx.conf fails over when a node is killed, and no client notices', async () => {
    await nodes[0]?.kill('SIGKILL');
    for (let i = 0; i < 12; i++) assert.ok((await allocate(`later-${i}`)).status < 300, `later-${i}`);
  });
});

/** The file with the ports of this test. */
function site(port: number, nodes: readonly Server[]): string {
  let text = readFileSync(new URL('../../config/nginx.conf', import.meta.url), 'utf8');
  for (const [i, node] of nodes.entries()) {
    const place = `127.0.0.1:${8081 + i}`;
    assert.ok(text.includes(place));
    text = text.replace(place, new URL(node.url).host);
  }
  assert.ok(text.includes('listen 127.0.0.1:8080;'));
  return text.replace('listen 127.0.0.1:8080;', `listen 127.0.0.1:${port};`);
}
