import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { COMMANDS } from '../../src/cli/commands.ts';
import { loginPath, saveLogin } from '../../src/cli/connect/login.ts';
import { targetOf } from '../../src/cli/connect/target.ts';

describe('the target of a user who is logged in', () => {
  const SAVED = 'https://hv1.test/ippool';
  const HOME = mkdtempSync(join(tmpdir(), 'ippool-home-'));
  before(() => void saveLogin({ server: SAVED, token: 'saved' }, { HOME }));
  after(() => rmSync(HOME, { recursive: true }));

  const cases = [
    [{}, {}, SAVED, 'saved'],
    [{ token: 'flag' }, {}, SAVED, 'flag'],
    [{}, { IPPOOL_TOKEN: 'variable' }, SAVED, 'variable'],
    [{ server: 'https://HV1.test:443/ippool/' }, {}, 'https://HV1.test:443/ippool/', 'saved'],
    [{}, { IPPOOL_SERVER: 'https://hv2.test' }, 'https://hv2.test', undefined],
    [{}, { IPPOOL_PORT: '9000' }, 'http://127.0.0.1:9000', undefined],
    [{}, { IPPOOL_SOCKET: '/run/a.sock' }, 'unix:/run/a.sock', undefined],
  ] as const;
  for (const [flags, env, server, token] of cases) {
    it(`with a saved login and the options ${JSON.stringify({ ...flags, ...env })}, the CLI connects to ${server}`, () => {
      const target = targetOf(flags, { HOME, ...env });
      assert.deepEqual([target.server, target.token], [server, token]);
    });
  }

  for (const server of ['http://hv1.test/ippool', 'https://hv1.test:8443/ippool', 'https://hv1.test', `${SAVED}2`]) {
    it(`the CLI does not use the saved login's token and CA for the different server URL ${server}`, () => {
      const { token, login } = targetOf({ server }, { HOME });
      assert.deepEqual([token, login], [undefined, undefined]);
    });
  }
});

describe('the file of a login', () => {
  it('the login file is in XDG_CONFIG_HOME or HOME, and never in the current folder', () => {
    assert.equal(loginPath({ HOME: '/a', XDG_CONFIG_HOME: '/b' }), '/b/ippool/login.json');
    assert.equal(loginPath({ HOME: '/a', XDG_CONFIG_HOME: 'b' }), '/a/.config/ippool/login.json');
    assert.equal(loginPath({}), undefined);
  });
});

describe("the agent's settings", () => {
  it("only commands that show something may use the local agent's settings, and export and backup never do", () => {
    const users = COMMANDS.filter(({ usesAgentSettings }) => usesAgentSettings).map(({ words }) => words);
    assert.deepEqual(users.sort(), ['allocation show', 'status', 'vm list', 'vm show', 'why']);
  });
});
