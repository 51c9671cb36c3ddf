// Records the responses of a build to the requests in exchanges.json:
//
//   node --import tsx test/server/http/replay/record.ts PATH/dist/main.js && npx prettier --write test/server/http/replay
//
// The responses come from the last build before the names of requests were checked. Record new exchanges from the release
// that introduces them; recording old ones again would hide a difference.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startServer } from '../../../support/server.ts';
import { type Exchange, readRecording, RECORDING, send, type Session } from './exchange.ts';
import { BUILD } from './differences.ts';
import { Placeholders } from './placeholders.ts';

const [, , program] = process.argv;
if (program === undefined) throw new Error('usage: record.ts PATH/dist/main.js');

const sessions: Session[] = [];
for (const session of readRecording()) {
  const data = mkdtempSync(join(tmpdir(), 'ippool-record-'));
  const server = await startServer({
    args: ['--data', data, ...session.args],
    command: [process.execPath, program],
  });
  const ids = new Placeholders();
  const exchanges: Exchange[] = [];
  for (const exchange of session.exchanges) {
    const response = await send(server.url, session, exchange, ids);
    exchanges.push({ ...exchange, response: recorded(response, ids) as typeof response });
  }
  sessions.push({ ...session, exchanges });
  await server.stop();
  rmSync(data, { recursive: true });
}
writeFileSync(RECORDING, JSON.stringify(sessions));

function recorded(value: unknown, ids: Placeholders): unknown {
  if (typeof value === 'string') return ids.record(value);
  if (Array.isArray(value)) return value.map((item) => recorded(item, ids));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [name, name in BUILD ? `{${name}}` : recorded(member, ids)]),
  );
}
