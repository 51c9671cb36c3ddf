import assert from 'node:assert/strict';
import type { lookup } from 'node:dns';
import { EventEmitter, once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import { WebhookSender } from '../../../src/server/webhooks/sender.ts';
import { parseWebhookUrl, Targets } from '../../../src/server/webhooks/target.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { SECRET, startReceiver } from './receiver.ts';

const MESSAGE = { id: 'm-1', body: '{"id":"m-1","type":"ping"}' };

function senderTo(allowed: string, timeoutMs = LIMIT_MS) {
  const sender = new WebhookSender({
    targets: new Targets([allowed]),
    now: () => Date.now(),
    userAgent: 'test',
    timeoutMs,
  });
  return (url: string) => sender.send(parseWebhookUrl(url), SECRET, MESSAGE);
}

describe('a webhook', () => {
  it('a webhook cannot target this machine, however its address is written', async (t) => {
    const { port, received } = await startReceiver(t);
    const send = senderTo('other.test');
    const hosts = ['127.0.0.1', '127.1', '2130706433', '0x7f000001', '0177.0.0.1', 'localhost', 'LOCALHOST'];
    for (const host of [...hosts, '[::ffff:127.0.0.1]', '[::ffff:7f00:1]']) {
      await assert.rejects(send(`http://${host}:${port}/`), /--webhook-allow/, host);
    }
    assert.deepEqual(received, []);
  });

  // Nothing is sent here, so that a defect cannot make the test connect to these addresses.
  it('by default, private, loopback, link-local, and multicast addresses are refused as webhook targets', () => {
    const addresses = [
      '0.0.0.0',
      '10.0.0.1',
      '172.16.0.1',
      '192.168.0.1',
      '100.64.0.1',
      '169.254.169.254',
      '224.0.0.1',
      '255.255.255.255',
      '::1',
      '::',
      '64:ff9b::7f00:1',
      '2002:7f00:1::',
      'fe80::1',
      'fd00::1',
      'fd00:ec2::254',
    ];
    const targets = new Targets([]);
    for (const address of addresses) assert.match(targets.refusal(address, address) ?? '', /--webhook-allow/, address);
  });

  it('a webhook is delivered to a loopback receiver only if the allowlist names the receiver by host name, address, or CIDR', async (t) => {
    const { port, received } = await startReceiver(t);
    await senderTo('localhost')(`http://localhost:${port}/`);
    await senderTo('127.0.0.1')(`http://127.0.0.1:${port}/`);
    await senderTo('127.0.0.0/30')(`http://localhost:${port}/`);
    await assert.rejects(senderTo('localhost')(`http://127.0.0.1:${port}/`), /--webhook-allow/);
    await assert.rejects(senderTo('127.0.0.4/30')(`http://127.0.0.1:${port}/`), /--webhook-allow/);
    assert.equal(received.length, 3);
  });

  it('an IP range in the webhook allowlist permits its first and last addresses, but not the addresses just outside it', () => {
    const targets = new Targets(['10.0.0.5-10.0.0.9']);
    const isAllowed = (address: string) => targets.refusal('hook.test', address) === undefined;
    assert.deepEqual(['10.0.0.4', '10.0.0.5', '10.0.0.9', '10.0.0.10'].filter(isAllowed), ['10.0.0.5', '10.0.0.9']);
  });

  it("by default, a webhook cannot target Azure's internal platform address 168.63.129.16, although that address looks public", () => {
    assert.match(new Targets([]).refusal('hook.test', '168.63.129.16') ?? '', /--webhook-allow/);
  });

  it('a webhook follows no redirect', async (t) => {
    const inward = await startReceiver(t);
    const { port } = await startReceiver(t, (_, response) => response.writeHead(307, { Location: inward.url }).end());
    await assert.rejects(
      senderTo('localhost')(`http://localhost:${port}/`),
      /responded with 307: redirects are not followed/,
    );
    assert.deepEqual(inward.received, []);
  });

  it('a webhook gives up on a receiver that never responds', async (t) => {
    const { url } = await startReceiver(t, () => undefined);
    await assert.rejects(senderTo('127.0.0.1', 50)(url), /timeout|aborted/);
  });

  it("the webhook sender closes the connection if the receiver's response body is too large", async (t) => {
    const responses = new EventEmitter<{ close: [] }>();
    const { url } = await startReceiver(t, (_, response) => {
      response.once('close', () => responses.emit('close'));
      response.writeHead(200).write('x'.repeat(100_000)); // and never ends
    });
    const closed = once(responses, 'close', { signal: AbortSignal.timeout(LIMIT_MS) });
    await senderTo('127.0.0.1', 2 * LIMIT_MS)(url);
    await closed;
  });

  it('a webhook disconnects a receiver whose response has not ended at the timeout', async (t) => {
    const timeout = new AbortController();
    let open: ServerResponse | undefined;
    const { url } = await startReceiver(t, (_, response) => (open = response).writeHead(200).write('.'));
    const signal = AbortSignal.timeout(LIMIT_MS);
    t.mock.method(AbortSignal, 'timeout', () => timeout.signal);
    await senderTo('127.0.0.1')(url);
    const closed = once(open ?? assert.fail(), 'close', { signal });
    timeout.abort();
    await closed;
  });

  it('a webhook connects to the IP address that passed the target check, even if the name then resolves to loopback', async () => {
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
});
