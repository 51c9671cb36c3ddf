import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import request from 'supertest';
import type { PoolEvent } from '../../src/core/pool/events/events.ts';
import { encodeHeader, encodeRecord } from '../../src/core/store/journal/codec/format.ts';
import { MAIN } from '../support/server.ts';
import { until } from '../support/until.ts';
import { scratch } from './serving.ts';
import { LIMIT_MS } from '../support/limit.ts';

/** Enough that reading them takes about a second. */
const RECORDS = 100_000;

/** Makes a server signal itself once, when it has read some of its journal. A signal from the test might come only after the start. */
const signalWhileReading = (signal: string) => `
  import { open } from 'node:fs/promises';
  const handle = await open(process.execPath);
  const prototype = Object.getPrototypeOf(handle);
  await handle.close();
  const { read } = prototype;
  prototype.read = function (buffer, offset, length, position) {
    if (position > 0) {
      prototype.read = read;
      process.kill(process.pid, '${signal}');
    }
    return read.call(this, buffer, offset, length, position);
  };
`;

describe('a server that reads its data folder', () => {
  it('a server that is loading its data exits at once with 0 on a signal, and changes nothing', async (t) => {
    const journal = longJournal();
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      const data = scratch(t);
      const file = join(data, 'journal-0.jsonl');
      writeFileSync(file, journal);
      const preload = `--import=data:text/javascript,${encodeURIComponent(signalWhileReading(signal))}`;
      const child = spawn(process.execPath, [preload, MAIN, '--data', data, '--port', '0'], {
        timeout: LIMIT_MS,
      });
      let output = '';
      for (const stream of [child.stdout, child.stderr]) {
        stream.setEncoding('utf8').on('data', (text: string) => (output += text));
      }
      assert.deepEqual(await once(child, 'close'), [0, null], `${signal}: ${output}`);
      assert.equal(output, '', 'it was not ready yet, and logged no error');
      assert.ok(readFileSync(file).equals(journal));
    }
  });

  it('a starting server accepts an allocation as soon as it has answered its first health check', async (t) => {
    const data = scratch(t);
    const socketPath = join(data, 'socket');
    const child = spawn(process.execPath, [MAIN, '--data', data, '--socket', socketPath], { timeout: LIMIT_MS });
    const closed = once(child, 'close');
    const api = request(`http+unix://${encodeURIComponent(socketPath)}`);
    await until(() => child.exitCode !== null || api.get('/api/v1/health').catch(() => undefined), { everyMs: 2 });
    const { status } = await api.post('/api/v1/ip/allocate').send({ vm_id: 'first' });
    child.kill();
    await closed;
    assert.equal(status, 201);
  });
});

function longJournal(): Buffer {
  const origin = { at: 0, actor: 'test', request_id: 'r' };
  const network = { network: 'default', cidr: '10.0.0.0/8', gateway: '10.0.0.1', excluded: [] };
  const { line, crc } = encodeHeader(0, 0, 'now');
  const lines = [line];
  let end = line.length;
  let chain = crc;
  const add = (event: PoolEvent) => {
    const record = encodeRecord(lines.length, event, false, end, chain);
    lines.push(record.line);
    end += record.line.length;
    chain = record.crc;
  };
  add({ type: 'network_added', ...network, strategy: 'round-robin', ...origin });
  while (lines.length <= RECORDS) {
    const n = lines.length;
    const ip = `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`;
    add({ type: 'ip_allocated', network: 'default', ip, vm_id: `vm-${n}`, nic: '', ...origin });
  }
  return Buffer.from(lines.join(''));
}
