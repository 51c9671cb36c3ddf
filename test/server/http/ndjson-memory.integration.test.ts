import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { type Server, startServer } from '../../support/server.ts';

const ROWS = 300_000;
const AT_ONCE = 10_000;
/** All rows as lines are more than 120 MB. A few slices and the buffers of the kernel are much smaller. */
const GROWTH_MB = 40;

let server: Server;
before(async () => {
  server = await startServer({ args: ['--memory', '--network', '10.0.0.0/8'] });
  for (let begun = 0; begun < ROWS; begun += AT_ONCE) {
    const requests = Array.from({ length: AT_ONCE }, (_, i) => ({ network: 'default', vm_id: `vm-${begun + i}` }));
    const body = JSON.stringify({ requests });
    const headers = { 'Content-Type': 'application/json' };
    const answer = await fetch(`${server.url}/api/v1/allocations/bulk`, { method: 'POST', headers, body });
    assert.equal(((await answer.json()) as { created: number }).created, AT_ONCE);
  }
});
after(() => server.kill('SIGKILL'));

/** Memory of the server in megabytes: heap and total. */
function resident(): number {
  const status = readFileSync(`/proc/${server.pid}/status`, 'utf8');
  return Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1]) / 1024;
}

describe(`a stream of ${ROWS} rows`, () => {
  it('an NDJSON stream does not buffer rows for a slow client, and still delivers them all', async () => {
    const headers = { Accept: 'application/x-ndjson' };
    const [answer] = (await once(get(`${server.url}/api/v1/allocations`, { headers }), 'response')) as [
      IncomingMessage,
    ];
    const begun = resident();
    let most = begun;
    // Each request gives the server turns in which it could write more of the list.
    for (let request = 0; request < 1500; request++) {
      // The server disconnects a client that neither reads nor sends for 30 s. It ignores empty lines (RFC 9112, section 2.2).
      answer.socket.write('\r\n');
      await (await fetch(`${server.url}/livez`)).text();
      most = Math.max(most, resident());
    }
    assert.ok(most - begun < GROWTH_MB, `from ${begun} to ${most} MB while nobody reads`);
    let lines = 0;
    for await (const chunk of answer as AsyncIterable<Buffer>) {
      for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) lines++;
      most = Math.max(most, resident());
    }
    assert.equal(lines, ROWS);
    assert.ok(most - begun < 2 * GROWTH_MB, `from ${begun} to ${most} MB while it is read`);
  });
});
