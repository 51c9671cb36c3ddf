import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { runCli } from '../support/cli.ts';
import { type Server, startServer } from '../support/server.ts';
import { spawnCli } from '../support/spawn-cli.ts';
import { until } from '../support/until.ts';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const TRACEPARENT = `00-${TRACE}-00f067aa0ba902b7-01`;
const JSON_TYPE = { 'Content-Type': 'application/json' };
const READY = /ready on (http:\S+):/;

type Line = Readonly<Record<string, unknown>>;

/** Stops a server, and returns its log. */
async function linesOf(server: Server): Promise<Line[]> {
  await server.stop();
  return server
    .stdout()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Line);
}

describe('the log', () => {
  it('the log has a line for each allocation and release by default, and for other changes at debug level', async () => {
    for (const [args, expected] of [
      [[], ['ip_allocated', 'ip_released']],
      [
        ['--log-level', 'debug'],
        ['ip_allocated', 'ip_updated', 'ip_released'],
      ],
    ] as const) {
      const server = await startServer({ args: ['--memory', ...args] });
      const body = JSON.stringify({ vm_id: 'vm-1', hostname: 'web' });
      const headers = { ...JSON_TYPE, 'X-Actor': 'hook', traceparent: TRACEPARENT };
      const response = await fetch(`${server.url}/api/v1/ip/allocate`, { method: 'POST', headers, body });
      assert.equal(response.headers.get('X-Request-Id'), TRACE, 'the trace leads to the response');
      await runCli(['allocation', 'edit', '172.16.0.2', '--description', 'Shop', '--server', server.url]);
      await runCli(['release', '--vm', 'vm-1', '--server', server.url, '--actor', 'anna'], { env: { TRACEPARENT } });
      const changes = (await linesOf(server)).filter(({ change, actor }) => change !== undefined && actor !== 'ippool');
      assert.deepEqual(
        changes.map(({ change }) => change),
        expected,
      );
      const { time: _, ms, ...made } = changes[0] ?? {};
      assert.ok(typeof ms === 'number' && ms >= 0 && ms < 10_000, String(ms));
      assert.deepEqual(made, {
        level: 30,
        change: 'ip_allocated',
        actor: 'hook',
        network: 'default',
        vrf: 'default',
        ip: '172.16.0.2',
        vm_id: 'vm-1',
        request_id: TRACE,
        msg: 'Allocated 172.16.0.2 to web',
      });
      const { request_id, actor, msg } = changes.at(-1) ?? {};
      assert.deepEqual([request_id, actor, msg], [TRACE, 'anna', 'Released 172.16.0.2 of web']);
    }
  });

  it('the log gives the reason of a release by a clean-up, and of one by the end of a lease', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const post = (path: string, body: object) =>
      fetch(`${server.url}/api/v1/${path}`, { method: 'POST', headers: JSON_TYPE, body: JSON.stringify(body) });
    for (const vm_id of ['running', 'crashed']) await post('ip/allocate', { vm_id });
    await post('allocations', { network: 'default', vm_id: 'leased', ttl: 1 });
    await until('the lease has ended', () => server.stdout().includes('expired'));
    await until('the clean-up has released the VM', async () => {
      await post('reconcile', { live: ['running'], dry_run: false, grace_seconds: 0 });
      return server.stdout().includes('reconciled');
    });
    const releases = (await linesOf(server)).filter(({ change }) => change === 'ip_released');
    assert.deepEqual(
      releases.map(({ reason, msg }) => [reason, msg]),
      [
        ['expired', 'Released 172.16.0.4 of leased: expired'],
        ['reconciled', 'Released 172.16.0.3 of crashed: reconciled'],
      ],
    );
  });

  it('the log counts the allocations beyond 20 a second by default, and has all of them at debug level', async () => {
    for (const [level, logged, omitted] of [
      ['info', 20, [{ allocation: 30 }]],
      ['debug', 50, []],
    ] as const) {
      const server = await startServer({ args: ['--memory', '--log-level', level] });
      const requests = Array.from({ length: 50 }, (_, index) => ({ network: 'default', vm_id: `vm-${index}` }));
      const body = JSON.stringify({ requests });
      await fetch(`${server.url}/api/v1/allocations/bulk`, { method: 'POST', headers: JSON_TYPE, body });
      const lines = await linesOf(server);
      assert.equal(lines.filter(({ change }) => change === 'ip_allocated').length, logged);
      assert.deepEqual(
        lines.flatMap((line) => line.omitted ?? []),
        omitted,
      );
    }
  });

  it('the log has a line for each repair, and one for a conflict however often a list repeats it', async () => {
    const server = await startServer({ args: ['--memory'] });
    const client = new Client({ server: server.url });
    await client.ip.allocate({ vm_id: 'new', host: 'hv2' });
    const live = [2, 3].map((last) => ({ vm_id: `vm${last}`, ip: `172.16.0.${last}` }));
    for (let run = 0; run < 2; run++) await client.reconcile({ host: 'hv1', live, complete: true, dry_run: false });
    const lines = (await linesOf(server)).filter(({ host, change }) => host === 'hv1' && change === undefined);
    assert.deepEqual(
      lines.map(({ level, msg }) => `${level} ${String(msg).split('. ')[0]}`),
      [
        '30 Brought back 172.16.0.3 for vm3 on hv1',
        '40 Address conflict: hv1 lists VM vm2 with 172.16.0.2, which is allocated to VM new on hv2',
      ],
    );
  });

  it("the log lines of an allocation request contain both its trace ID and the client's X-Request-Id", async () => {
    const server = await startServer({ args: ['--memory', '--log-level', 'debug', '--network', '10.0.0.0/30'] });
    for (const [index, path] of ['ip/allocate', 'ip/allocate', 'allocations'].entries()) {
      const headers = { ...JSON_TYPE, 'X-Request-Id': `own-${index}`, traceparent: TRACEPARENT };
      const body = JSON.stringify({ vm_id: `vm-${index}`, ...(path === 'allocations' && { network: 'default' }) });
      await fetch(`${server.url}/api/v1/${path}`, { method: 'POST', headers, body });
    }
    const lines = await linesOf(server);
    assert.deepEqual(
      lines.filter(({ trace_id }) => trace_id === TRACE).map(({ level, request_id }) => [level, request_id].join()),
      ['20,own-0', '20,own-1', '40,own-1', '20,own-2', '40,own-2'], // the network has one address
    );
  });

  it('the log includes the network and the duration of a change, also in text format', async (t) => {
    const server = spawnCli(['serve', '--memory', '--port', '0', '--log-level', 'debug', '--log-format', 'text'], {});
    t.after(() => server.kill());
    await server.printed(READY);
    await new Client({ server: READY.exec(server.stdout())?.[1] ?? '' }).ip.allocate({ vm_id: 'vm-1' });
    await server.printed(/Allocated 172.*\n/);
    assert.match(server.stdout(), /Allocated 172\S+ to vm-1 \(network default, \d+ ms\)/);
  });

  it('serve --log-format text writes human-readable log lines instead of JSON', async () => {
    const server = spawnCli(['serve', '--memory', '--port', '0', '--log-format', 'text'], {});
    await server.printed(/^\[\d\d:\d\d:\d\d\] INFO: ready on http/m).finally(() => server.kill());
  });

  it('a client cannot inject lines or escape sequences into the log, even in text format', async (t) => {
    const server = spawnCli(['serve', '--memory', '--port', '0', '--log-level', 'debug', '--log-format', 'text'], {});
    t.after(() => server.kill());
    await server.printed(READY);
    const [, url = ''] = READY.exec(server.stdout()) ?? [];
    await new Client({ server: url }).ip.allocate({ vm_id: 'vm-1', hostname: 'HOSTILE' });
    // An export may hold texts that the API refuses.
    const hostile = JSON.stringify('web\n[10:00:00] INFO: forged \u001b[2J\u009b2J\u2028\u202e');
    const exported = await (await fetch(`${url}/api/v1/export`)).text();
    const body = exported
      .replace('"HOSTILE"', hostile)
      .replaceAll('172.16.', '10.1.')
      .replaceAll('"default"', '"copy"')
      .replace(/"id":"ac10[^"]*",/, '');
    const response = await fetch(`${url}/api/v1/import`, { method: 'POST', headers: JSON_TYPE, body });
    assert.ok(response.ok, await response.text());
    await server.printed(/Allocated 10\.1\.0\.2 /);
    assert.match(server.stdout(), /Allocated 10\.1\.0\.2 to web\?\[10:00:00\] INFO: forged \?\[2J\?2J\?\? /);
  });

  // startServer looks for secrets in the logs of every server in all tests. Here, clients send them where they do not belong.
  it('the log contains no tokens, cookies, or secrets, wherever a client sends them', async () => {
    const server = await startServer({ args: ['--memory', '--debug'] });
    const post = (path: string, body: object, headers: object = {}) =>
      fetch(server.url + path, { method: 'POST', headers: { ...JSON_TYPE, ...headers }, body: JSON.stringify(body) });
    const made = await post('/api/v1/tokens', { name: 'anna', role: 'admin' });
    const { secret } = (await made.json()) as { secret: string };
    assert.match(secret, /^ipp_/);
    const authorization = { Authorization: `Bearer ${secret}` };
    const jwt = 'eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm5hIn0.c2lnbmF0dXJl';
    const webhookSecret = `whsec_${'c2VjcmV0'.repeat(4)}`;
    const hookUrl = encodeURIComponent('https://hooks.example.com:8443/services/path-of-a-hook');
    for (const [path, headers] of [
      [`/api/v1/webhooks/${hookUrl}/failed`, authorization],
      [`/api/v1/ip/${webhookSecret}`, authorization],
      [`/api/v1/networks?token=${secret}`, authorization],
      [`/api/v1/ip/${secret}`, authorization],
      [`/${jwt}/${secret}`, { Authorization: `Bearer ${jwt}`, Cookie: `__Host-ippool=${jwt}` }],
      ['/api/v1/networks', { ...authorization, 'X-Request-Id': secret }],
    ] as const) {
      await fetch(server.url + path, { headers });
    }
    await post('/api/v1/ip/allocate', { vm_id: secret, hostname: `http://anna:pass-word-1@host/` }, authorization);
    await server.stop();
    const log = server.stdout();
    assert.ok(log.includes('[redacted]') && log.includes('"request"'), log);
    assert.match(log, /hooks\.example\.com%3A8443\[redacted\]\/failed/);
    for (const hidden of [secret, jwt, 'pass-word-1', webhookSecret, 'path-of-a-hook']) {
      assert.ok(!log.includes(hidden), hidden);
    }
  });
});
