import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Event } from '../../src/api/schemas/events.ts';
import { Client } from '../../src/client/client.ts';
import { until } from '../support/until.ts';
import { SECRET, startReceiver } from '../server/webhooks/receiver.ts';
import { startServer } from '../support/server.ts';
import { scratch } from './serving.ts';

const KILLS = 3;

describe('a server that is killed with SIGKILL', () => {
  // About 5 s: three starts, and a server looks for webhooks every 0.5 s.
  it('although the server is killed repeatedly, an event stream client gets each event once, and a webhook at least once and in order', async (t) => {
    // Hooks run in this order. The check of the journal needs the files of a late compaction, so the folder must go last.
    t.after(() => server.kill('SIGKILL'));
    const allow = ['--webhook-allow', '127.0.0.1'];
    const args = ['--data', scratch(t), '--network', '10.9.0.0/16', '--compact-bytes', '30000', ...allow];
    let server = await startServer({ args });
    const { url } = server;
    const client = new Client({ server: url });
    const receiver = await startReceiver(t);
    await client.webhooks.add({ url: receiver.url, secret: SECRET, types: ['ip_allocated'] });
    const seen: Event[] = [];
    let cuts = 0;
    const stream = client.watch({ since: '2000-01-01', onInterrupted: () => cuts++ });
    const reading = (async () => {
      for await (const event of stream) {
        seen.push(event);
        if (event.data.vm_id === 'last') break;
      }
    })();
    let isOver = false;
    let vms = 0;
    const load = async () => {
      while (!isOver) {
        const requests = Array.from({ length: 3 }, () => ({ network: 'default', vm_id: `vm-${vms++}` }));
        await client.allocations.bulk({ requests, atomic: true }).catch(() => sleep(20));
      }
    };
    const loads = [load(), load(), load()];
    for (let kill = 0; kill < KILLS; kill++) {
      const streamed = seen.length;
      const sent = receiver.received.length;
      await until(() => seen.length >= streamed + 30 && receiver.received.length >= sent + 5, { everyMs: 5 });
      await server.kill('SIGKILL');
      server = await startServer({ args, port: Number(new URL(url).port) });
    }
    isOver = true;
    await Promise.all(loads);
    await client.ip.allocate({ vm_id: 'last' });
    await reading;
    const audit: string[] = [];
    const allocated: string[] = [];
    for await (const { id, action } of client.audit({ limit: 1_000_000 })) {
      audit.unshift(id);
      if (action === 'ip_allocated') allocated.unshift(id);
    }
    assert.ok(cuts >= KILLS, `the stream was cut ${cuts} times`);
    assert.ok(seen.length > 100, `${seen.length} events`);
    assert.deepEqual(
      seen.map(({ id }) => id),
      audit,
    );
    const messages = () => [...new Set(receiver.received.map(({ id }) => id))];
    await receiver.until(() => messages().length >= allocated.length);
    assert.deepEqual(messages(), allocated);
    t.diagnostic(`${seen.length} events over ${cuts} cuts, ${receiver.received.length} messages`);
  });
});
