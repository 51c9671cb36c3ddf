import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { crc32 } from 'node:zlib';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-token-'));
after(() => rmSync(dir, { recursive: true }));

describe('ippool token', () => {
  it('token create --db writes a working admin token directly into the data folder, so that lost access can be restored', async () => {
    const db = join(dir, 'lost');
    const on = async (...args: string[]) => ippool(['token', ...args, '--db', db]);
    const secret = (await on('create', 'root', '--role', 'admin', '-q')).stdout.trim();
    assert.match(secret, /^ipp_[\w-]{43}[0-9a-f]{8}$/);
    assert.equal(Number.parseInt(secret.slice(-8), 16), crc32(secret.slice(0, -8)));
    const again = (await on('create', 'again', '--role', 'admin', '-q')).stdout.trim();
    await ippool(['tenant', 'set', 'acme', '--vrf', 'blue', '--db', db]);
    const tenant = (await on('create', 'acme-1', '--role', 'viewer', '--tenant', 'acme', '-q')).stdout.trim();
    const server = await startService({ data: db, network: '10.1.0.0/24' });
    try {
      const list = (env: Record<string, string>) => ippool(['list', '--server', server.url], { env });
      assert.equal((await list({})).code, 1);
      assert.equal((await list({ IPPOOL_TOKEN: again })).code, 0);
      const networks = await ippool(['network', 'list', '--server', server.url], { env: { IPPOOL_TOKEN: tenant } });
      assert.deepEqual([networks.code, networks.stdout], [0, 'No networks found.\n']);
    } finally {
      await server.stop();
    }
    assert.equal((await on('revoke', 'acme-1', 'root', 'again')).code, 0);
    assert.match((await on('list')).stdout, /nobody needs one/);
  });

  it('ippool token rotates a secret, and the old secret works only for the grace period', async (t) => {
    const server = await startService();
    t.after(() => server.stop());
    const secretOf = async (env: Record<string, string>, ...args: string[]) =>
      (await ippool(['token', ...args, '-q', '--server', server.url], { env })).stdout.trim();
    const statusOf = async (secret: string) =>
      (await fetch(`${server.url}/api/v1/networks`, { headers: { Authorization: `Bearer ${secret}` } })).status;
    const first = await secretOf({}, 'create', 'root', '--role', 'admin');
    const second = await secretOf({ IPPOOL_TOKEN: first }, 'rotate', 'root', '--grace', '1h');
    assert.deepEqual(await Promise.all([first, second].map(statusOf)), [200, 200]);
    const third = await secretOf({ IPPOOL_TOKEN: second }, 'rotate', 'root');
    assert.deepEqual(await Promise.all([first, second, third].map(statusOf)), [401, 401, 200]);
  });

  it('token list shows --own, and token revoke names the tokens that the revoked one has created', async (t) => {
    const server = await startService();
    t.after(() => server.stop());
    const as = (secret: string, line: string) =>
      ippool(`token ${line}`.split(' '), { env: { IPPOOL_SERVER: server.url, IPPOOL_TOKEN: secret } });
    const create = async (secret: string, line: string) => (await as(secret, `create ${line} -q`)).stdout.trim();
    const root = await create('', 'root --role admin');
    const anna = await create(root, 'anna --role admin');
    await create(anna, 'spare --role admin');
    await create(anna, 'hv-7 --role allocator --own');
    await create(anna, 'ci --role viewer');

    const { stdout } = await as(root, 'list');
    assert.match(stdout, / Own\n/);
    assert.deepEqual(stdout.match(/^\S+(?= .* yes$)/gm), ['hv-7']);

    const { code, stderr } = await as(root, 'revoke anna ci');
    assert.equal(code, 0);
    assert.match(stderr, /^Warning: .* anna .*: (?=.*spare \(admin\))(?=.*hv-7 \(allocator\))(?!.*ci \().*\n$/);
    assert.equal((await as(root, 'revoke spare')).stderr, '');
  });

  it("a rotation to a given secret can be repeated, but cannot take another token's secret", async (t) => {
    const server = await startService();
    t.after(() => server.stop());
    const { secret: root } = await new Client({ server: server.url }).tokens.create({ name: 'root', role: 'admin' });
    const { tokens } = new Client({ server: server.url, token: root });
    const { secret: old } = await tokens.create({ name: 'ci', role: 'viewer' });

    await assert.rejects(tokens.rotate('ci', 0, root), { code: 'token_exists' });
    await assert.rejects(tokens.rotate('ci', 0, 'short'), { code: 'invalid_request' });
    for (let times = 0; times < 2; times++) await tokens.rotate('ci', 3600, 'n'.repeat(40));
    for (const token of [old, 'n'.repeat(40)]) await new Client({ server: server.url, token }).networks.list();
  });

  it('token create accepts a given secret from the environment or a file, and succeeds again when repeated', async () => {
    const db = join(dir, 'setup');
    const secret = 'x'.repeat(40);
    const file = join(dir, 'secret');
    writeFileSync(file, `${secret}\n`);
    const create = ['token', 'create', 'root', '--role', 'admin', '--db', db, '-q'];
    for (let times = 0; times < 2; times++) {
      const { code, stdout } = await ippool([...create, '--from-env'], { env: { IPPOOL_TOKEN: secret } });
      assert.deepEqual([code, stdout], [0, `${secret}\n`]);
    }
    assert.equal((await ippool([...create, '--from-file', file])).code, 0);
    writeFileSync(file, 'too short');
    assert.equal((await ippool([...create, '--from-file', file])).code, 2);
  });
});
