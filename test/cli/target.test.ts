import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { targetOf } from '../../src/cli/connect/target.ts';
import { loadConfig } from '../../src/config/load.ts';

describe('targetOf', () => {
  const url = 'http://127.0.0.1:8080';
  const rows: readonly [flags: Record<string, string>, env: Record<string, string>, target: object][] = [
    [{}, {}, { server: url, db: undefined, actor: undefined }],
    [{}, { USER: 'ada' }, { server: url, db: undefined, actor: 'ada' }],
    [{}, { USER: 'Zoë' }, { server: url, db: undefined, actor: undefined }],
    [{ actor: 'bob' }, { USER: 'ada' }, { server: url, db: undefined, actor: 'bob' }],
    [{}, { IPPOOL_SERVER: 'host:1' }, { server: 'http://host:1', db: undefined, actor: undefined }],
    [{ server: 'https://b' }, { IPPOOL_SERVER: 'http://a' }, { server: 'https://b', db: undefined, actor: undefined }],
    [{}, { IPPOOL_TOKEN: 'a' }, { server: url, db: undefined, actor: undefined, token: 'a' }],
    [{ token: 'b' }, { IPPOOL_TOKEN: 'a' }, { server: url, db: undefined, actor: undefined, token: 'b' }],
    [{}, { IPPOOL_TOKEN: 'a\n' }, { server: url, db: undefined, actor: undefined, token: 'a' }],
    [{ token: 'b\r\n' }, {}, { server: url, db: undefined, actor: undefined, token: 'b' }],
    [{ db: 'd' }, { IPPOOL_SERVER: url }, { server: url, db: 'd', actor: undefined }],
    [{}, { IPAM_DB_PATH: 'd' }, { server: url, db: 'd', actor: undefined }],
    [{ db: 'e' }, { IPAM_DB_PATH: 'd' }, { server: url, db: 'e', actor: undefined }],
    [{ server: url }, { IPAM_DB_PATH: 'd' }, { server: url, db: undefined, actor: undefined }],
    [{}, { IPAM_DB_PATH: 'd', IPPOOL_SERVER: url }, { server: url, db: undefined, actor: undefined }],
    [{}, { IPAM_DB_PATH: '', IPPOOL_SERVER: '' }, { server: url, db: undefined, actor: undefined }],
  ];
  const servers: readonly [env: Record<string, string>, server: string][] = [
    [{ IPPOOL_PORT: '9000' }, 'http://127.0.0.1:9000'],
    [{ IPPOOL_HOST: '0.0.0.0', IPPOOL_PORT: '9000' }, 'http://127.0.0.1:9000'],
    [{ IPPOOL_HOST: '0.0.0.0' }, url],
    [{ IPPOOL_HOST: '::', IPPOOL_PORT: '9000' }, 'http://127.0.0.1:9000'],
    [{ IPPOOL_HOST: '::1' }, 'http://[::1]:8080'],
    [{ IPAM_HOST: '10.0.0.5', IPAM_PORT: '9000' }, 'http://10.0.0.5:9000'],
    [{ IPPOOL_PORT: 'tcp://10.96.0.5:8080' }, url],
    [{ IPPOOL_PORT: '0' }, url],
    [{ IPPOOL_PORT: 'many' }, url],
    [{ IPPOOL_SOCKET: '/run/ippool.sock', IPPOOL_PORT: '9000' }, 'unix:/run/ippool.sock'],
    [{ IPPOOL_SERVER: 'http://a', IPPOOL_PORT: '9000' }, 'http://a'],
  ];
  for (const [env, server] of servers) {
    it(`the CLI derives the expected server URL from the environment ${JSON.stringify(env)}`, () =>
      assert.equal(targetOf({}, env).server, server));
  }

  for (const [flags, env, target] of rows) {
    it(`the CLI chooses the expected server or data folder for the flags ${JSON.stringify(flags)} and the environment ${JSON.stringify(env)}`, () =>
      assert.deepEqual(targetOf(flags, env), { token: undefined, ...target }));
  }

  it('the CLI refuses a Unix socket without an absolute path', () => {
    for (const server of ['unix:', 'unix:ippool.sock']) {
      assert.throws(() => targetOf({ server }, {}), /--server must be .* or a socket such as unix:/);
    }
  });
});

describe('loadConfig', () => {
  it("the server falls back to go-ipam's environment variables, such as IPAM_PORT, if the matching IPPOOL_ variables are not set", () => {
    const env = { IPAM_DB_PATH: 'd', IPAM_HOST: '127.0.0.2', IPAM_PORT: '1' };
    const { data, host, port, withoutEffect } = loadConfig({}, undefined, env);
    assert.deepEqual([data, host, port, withoutEffect], ['d', '127.0.0.2', 1, []]);
    const ours = loadConfig({ port: '3' }, undefined, {
      ...env,
      IPPOOL_DATA: 'e',
      IPPOOL_PORT: '2',
      IPPOOL_SERVER: 'x',
    });
    assert.deepEqual([ours.data, ours.port, ours.withoutEffect], ['e', 3, []]);
  });
});
