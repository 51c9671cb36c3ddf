import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { startLan } from '../agent/service.ts';

const SOURCE = fileURLToPath(new URL('../../../../src', import.meta.url));
/** A value in a template that follows a command or a flag for a host, or for the token that is named after it. */
const UNQUOTED = /(?:ippool (?:host [a-z-]+|token (?:create|revoke))|--(?:to|from|host)) \$\{(?!shell)[^}]*\}/g;

describe('advice with the name of a host', () => {
  it('a command that an error suggests quotes a host name with shell characters, so that the command is safe to paste', async (t) => {
    const { admin } = await startLan(t);
    const name = 'hv$(id);';
    const report = (mark: string) => admin.hosts.as({ version: '1', machine: [mark] }).report(name, { bindings: [] });
    const advice = /ippool host replace 'hv\$\(id\);'/;
    await report('dmi:11111111');
    await assert.rejects(report('dmi:22222222'), advice);
    assert.match((await admin.hosts.get(name)).problems.join(), advice);
  });

  it('no message in the source code suggests a command with a host name that is not quoted for the shell', () => {
    const files = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' }).filter((name) => /\.tsx?$/.test(name));
    const found = files.flatMap((name) =>
      (readFileSync(join(SOURCE, name), 'utf8').match(UNQUOTED) ?? []).map((text) => `${name}: ${text}`),
    );
    assert.deepEqual(found, []);
  });
});
