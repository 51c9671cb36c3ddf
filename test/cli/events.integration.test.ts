import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Event } from '../../src/client/client.ts';
import { SECRET, startReceiver } from '../server/webhooks/receiver.ts';
import { runCli } from '../support/cli.ts';
import { type Server, startServer } from '../support/server.ts';
import { spawnCli } from '../support/spawn-cli.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-events-'));
const args = ['--data', join(dir, 'data'), '--network', '10.1.0.0/24', '--webhook-allow', '127.0.0.1'];
let server: Server;
before(async () => {
  server = await startServer({ args });
});
after(async () => {
  await server.kill('SIGKILL');
  rmSync(dir, { recursive: true });
});

const run = (...words: string[]) => runCli(words, { env: { IPPOOL_SERVER: server.url } });
/** The stdout of a command that succeeds. */
async function output(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...words);
  assert.deepEqual([code, stderr], [0, ''], words.join(' '));
  return stdout;
}

describe('ippool watch', () => {
  it('ippool watch prints each change once, even if the server is killed meanwhile', async (t) => {
    const env = { IPPOOL_SERVER: server.url };
    const text = spawnCli(['watch', '--type', 'ip_allocated', '--since', '2000-01-01'], env);
    const lines = spawnCli(['watch', '--json', '--since', '2000-01-01'], env);
    t.after(() => [text, lines].forEach((each) => each.kill()));
    await output('allocate', '--vm', 'vm-1', '-H', 'web');
    await Promise.all([text, lines].map((each) => each.printed(/vm-1/)));
    await server.kill('SIGKILL');
    server = await startServer({ args, port: Number(new URL(server.url).port) });
    await output('release', '--vm', 'vm-1');
    await output('allocate', '--vm', 'vm-2');
    await Promise.all([text, lines].map((each) => each.printed(/vm-2.*\n/)));
    assert.match(
      text.stdout(),
      /^\S+Z {2}ip_allocated +10\.1\.0\.2 +by \S+ {2}vm_id=vm-1 .*\n\S+Z {2}ip_allocated +10\.\S+ +by \S+ {2}vm_id=vm-2 .*\n$/,
    );
    const events = lines
      .stdout()
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Event);
    const types = events.map(({ type }) => type);
    assert.deepEqual(types, ['network_added', 'ip_allocated', 'ip_released', 'ip_allocated']);
  });
});

describe('ippool webhook', () => {
  it('ippool webhook adds, tests, lists, and deletes webhooks, and resends failed deliveries', async (t) => {
    const { url, received } = await startReceiver(t);
    const added = await output('webhook', 'add', url, '--event', 'ip_allocated,ip_released', '--secret', SECRET);
    assert.match(added, /^Webhook hook\S+ added successfully:\n/);
    assert.match(await output('webhook', 'test', url), /has confirmed the message/);
    assert.equal(received[0]?.type, 'ping');
    const list = await output('webhook', 'list');
    assert.match(list, /ip_allocated,ip_released/);
    assert.ok(!list.includes(SECRET));
    assert.equal(await output('webhook', 'failed', url), 'It has got every event.\n');
    assert.match(await output('webhook', 'resend', url), /^0 sent, 0 left/);
    await output('webhook', 'add', 'http://127.0.0.1:1/');
    const refused = await run('webhook', 'test', 'http://127.0.0.1:1/');
    assert.deepEqual([refused.code, /ECONNREFUSED/.test(refused.stdout)], [1, true]);
    await output('webhook', 'delete', url, 'http://127.0.0.1:1/');
    assert.equal(await output('webhook', 'list'), 'No webhooks found.\n');
  });
});

describe('ippool list --watch', () => {
  it('ippool list --watch prints new rows into a pipe', async (t) => {
    const watch = spawnCli(['list', '-w', '-o', 'csv', '--vm-prefix', 'seen-'], { IPPOOL_SERVER: server.url });
    t.after(() => watch.kill());
    await watch.printed(/^ip,/m);
    for (const vm of ['seen-1', 'seen-2']) {
      await output('allocate', '--vm', vm);
      await watch.printed(new RegExp(`,${vm},`));
    }
    assert.equal(watch.stdout().match(/seen-1/g)?.length, 1);
  });
});

describe('ippool audit --follow', () => {
  it('ippool audit --follow prints the most recent entries and then streams new entries, in order and without duplicates', async (t) => {
    for (const vm of ['f-1', 'f-2', 'f-3']) await output('allocate', '--vm', vm);
    const follow = spawnCli(['audit', '-f', '-l', '2'], { IPPOOL_SERVER: server.url });
    t.after(() => follow.kill());
    await follow.printed(/f-3/);
    await output('allocate', '--vm', 'f-4');
    await follow.printed(/f-4/);
    assert.deepEqual(follow.stdout().match(/f-\d/g), ['f-2', 'f-3', 'f-4']);
  });
});
