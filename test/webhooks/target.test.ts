import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import type { lookup } from 'node:dns';
import { mkdtempSync, rmSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Sender } from '../../src/webhooks/sender.ts';
import { Targets, urlOf } from '../../src/webhooks/target.ts';
import { SECRET, startReceiver } from './receiver.ts';

const MESSAGE = { id: 'm-1', body: '{"id":"m-1","type":"ping"}' };

function senderTo(...allowed: string[]) {
  const sender = new Sender({
    targets: new Targets(allowed),
    now: () => Date.now(),
    userAgent: 'test',
    timeoutMs: 2000,
  });
  return (url: string) => sender.send(urlOf(url), SECRET, MESSAGE);
}

describe('a webhook', () => {
  it('reaches no address outside the public internet, however it is written', async (t) => {
    const { port, received } = await startReceiver(t);
    const send = senderTo();
    const hosts = [
      ...['127.0.0.1', '127.1', '2130706433', '0x7f000001', '0177.0.0.1', '0.0.0.0', 'localhost', 'LOCALHOST.'],
      ...[
        '[::1]',
        '[::]',
        '[::ffff:127.0.0.1]',
        '[::ffff:7f00:1]',
        '[64:ff9b::7f00:1]',
        '[2002:7f00:1::]',
        '[fe80::1]',
        '[fd00::1]',
      ],
      ...[
        '10.0.0.1',
        '172.16.0.1',
        '192.168.0.1',
        '100.64.0.1',
        '169.254.169.254',
        '[fd00:ec2::254]',
        '224.0.0.1',
        '255.255.255.255',
      ],
    ];
    for (const host of hosts) await assert.rejects(send(`http://${host}:${port}/`), /--webhook-allow|ENOTFOUND/, host);
    assert.deepEqual(received, []);
  });

  it('reaches what is allowed, by name, address, or CIDR, and nothing else', async (t) => {
    const { port, received } = await startReceiver(t);
    await senderTo('localhost')(`http://localhost:${port}/`);
    await senderTo('127.0.0.1')(`http://127.0.0.1:${port}/`);
    await senderTo('127.0.0.0/30')(`http://localhost:${port}/`);
    await assert.rejects(senderTo('localhost')(`http://127.0.0.1:${port}/`), /--webhook-allow/);
    await assert.rejects(senderTo('127.0.0.4/30')(`http://127.0.0.1:${port}/`), /--webhook-allow/);
    assert.equal(received.length, 3);
  });

  it('does not reach the host of a VM in Azure, whose address looks public', () => {
    assert.match(new Targets([]).refusal('hook.test', '168.63.129.16') ?? '', /--webhook-allow/);
  });

  it('follows no redirect', async (t) => {
    const inward = await startReceiver(t);
    const { port } = await startReceiver(t, (_, response) => response.writeHead(307, { Location: inward.url }).end());
    await assert.rejects(
      senderTo('localhost')(`http://localhost:${port}/`),
      /responded with 307: redirects are not followed/,
    );
    assert.deepEqual(inward.received, []);
  });

  it('gives up on a receiver that says nothing, or never ends', async (t) => {
    const silent = await startReceiver(t, () => undefined);
    const endless = (delay: number, chunk: string) => (_: unknown, response: ServerResponse) => {
      response.writeHead(200);
      const timer = setInterval(() => response.write(chunk), delay);
      response.once('close', () => {
        clearInterval(timer);
        closed++;
      });
    };
    let closed = 0;
    const [slow, flood] = [
      await startReceiver(t, endless(50, '.')),
      await startReceiver(t, endless(1, 'x'.repeat(9999))),
    ];
    const refused = assert.rejects(senderTo('127.0.0.1')(silent.url), /timeout|aborted/);
    await senderTo('127.0.0.1')(flood.url);
    await flood.until(() => closed === 1, 1500);
    await senderTo('127.0.0.1')(slow.url);
    await slow.until(() => closed === 2, 10_000);
    await refused;
  });

  it('connects to the address that was checked, although the name has another one a moment later', async () => {
    const answers = ['9.9.9.9', '127.0.0.1'].map((address) => ({ address, family: 4 }));
    const resolver = (_: string, __: object, done: (error: null, addresses: object[]) => void) => {
      done(null, [answers.shift() ?? { address: '127.0.0.1', family: 4 }]);
    };
    const targets = new Targets([], resolver as unknown as typeof lookup);
    const ask = () =>
      new Promise((resolve) => {
        targets.lookup('rebound.example', { all: true }, (error, found) => resolve(error?.message ?? found));
      });
    assert.deepEqual(await ask(), [{ address: '9.9.9.9', family: 4 }]);
    assert.match(String(await ask()), /^rebound\.example \(127\.0\.0\.1\) is not on the public internet/);
  });

  const isRoot = process.getuid?.() === 0;
  it('connects to the address that was checked, while its name changes all the time', { skip: !isRoot }, async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-hosts-'));
    t.after(() => rmSync(dir, { recursive: true }));
    const script = fileURLToPath(new URL('rebinding.ts', import.meta.url));
    // Without a network but its own loopback, and with a hosts file of its own.
    const run = `ip link set lo up && ip addr add 11.0.0.2/32 dev lo && touch ${dir}/hosts && mount --bind ${dir}/hosts /etc/hosts && exec "$0" --import tsx ${script} ${dir}/hosts`;
    const { stdout } = await promisify(execFile)('unshare', ['--mount', '--net', 'sh', '-c', run, process.execPath]);
    const { refused, tried, received, own } = JSON.parse(stdout) as Record<'refused' | 'tried' | 'received', number> & {
      own: string;
    };
    assert.match(own, /11\.0\.0\.2 is this machine/);
    assert.ok(refused > 10 && tried > 10, `${stdout}: the name had both addresses`);
    assert.equal(received, 0);
  });
});
