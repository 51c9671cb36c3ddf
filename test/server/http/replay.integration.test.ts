import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { startServer } from '../../support/server.ts';
import { CHANGES, findChange } from './replay/changes.ts';
import { differences } from './replay/differences.ts';
import { readRecording, send } from './replay/exchange.ts';
import { Placeholders } from './replay/placeholders.ts';

describe('clients get the responses that an earlier build gave them', () => {
  const seen = new Set<string>();

  for (const session of readRecording()) {
    it(`the server answers the recorded requests of ${session.client} as an earlier version did, apart from a list of intentional changes`, async (t) => {
      const data = mkdtempSync(join(tmpdir(), 'ippool-replay-'));
      t.after(() => rmSync(data, { recursive: true }));
      const server = await startServer({ args: ['--data', data, ...session.args] });
      t.after(() => server.kill('SIGKILL'));
      const ids = new Placeholders();
      const unexplained = [];
      for (const exchange of session.exchanges) {
        assert.ok(exchange.response, `${exchange.request} has no recorded response`);
        const response = await send(server.url, session, exchange, ids);
        for (const difference of differences(exchange.response, response, ids)) {
          const change = findChange(exchange, difference);
          if (change === undefined) unexplained.push({ request: exchange.request, sent: exchange.json, ...difference });
          else seen.add(change.summary);
        }
      }
      assert.deepEqual(unexplained, []);
    });
  }

  it("the replay test's list of intentional API changes has no stale entry: each change appears in a replayed response", () => {
    assert.deepEqual([...seen].sort(), CHANGES.map(({ summary }) => summary).sort());
  });
});
