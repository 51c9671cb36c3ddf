import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { isUtf8 } from 'node:buffer';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { pageText } from '../support/page.ts';
import { missingTools } from '../support/programs/tools.ts';

/** ntfy takes a larger message, or one that is not UTF-8, for an attachment, which a server refuses by default. */
const MAX_BYTES = 4096;
const skip = missingTools({ curl: 'curl', awk: 'mawk' });

it("the manual's cron line sends ntfy the first whole lines of a long report, unchanged", { skip }, async (t) => {
  const messages: Buffer[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => response.end(String(messages.push(body))));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const dir = mkdtempSync(join(tmpdir(), 'ippool-cron-'));
  t.after(() => rmSync(dir, { recursive: true }));
  t.after(() => server.close());
  const [line = ''] = /(?<=^0 \* \* \* \* root ).*ntfy.*/m.exec(pageText('docs/operate/monitoring.md')) ?? [];
  assert.doesNotMatch(line, /%/, 'cron ends the command at a percent sign');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const local = line.replace('/usr/local/bin', dir).replace('https://ntfy.example.com', url);
  const report = String.raw`error guest_problem: VM a\c$(b) has lost the address${'\n  → ippool why a\n'}`.repeat(100);
  writeFileSync(join(dir, 'report'), report);

  for (const check of ['exit 0', `cat ${dir}/report; exit 1`]) {
    writeFileSync(join(dir, 'ippool'), `#!/bin/sh\n${check}\n`, { mode: 0o755 });
    await promisify(execFile)('sh', ['-c', local], { env: { PATH: process.env.PATH, LANG: 'C.UTF-8' } });
  }
  const [message = Buffer.of()] = messages;
  assert.equal(messages.length, 1);
  assert.ok(message.length > 3000 && message.length < MAX_BYTES && isUtf8(message), String(message.length));
  assert.ok(report.startsWith(message.toString()));
});
