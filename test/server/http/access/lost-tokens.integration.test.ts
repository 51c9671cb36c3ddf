// A lost volume takes the tokens with it, while the hosts go on sending theirs.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newSecret } from '../../../../src/base/process/secret.ts';
import { runCli } from '../../../support/cli.ts';
import { startServer } from '../../../support/server.ts';

const SECRET = newSecret();
/** As nginx forwards a request of another machine. */
const REMOTE = { 'X-Forwarded-For': '192.0.2.7' };

async function startEmpty(t: TestContext, ...args: string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-lost-tokens-'));
  const server = await startServer({ args: ['--data', join(folder, 'data'), ...args] });
  t.after(async () => {
    await server.stop();
    rmSync(folder, { recursive: true });
  });

  const post = async (path: string, body: object, secret: string, headers: object = REMOTE) => {
    const response = await fetch(`${server.url}/api/v1/${path}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', ...(secret && { Authorization: `Bearer ${secret}` }), ...headers },
      body: JSON.stringify(body),
    });
    return { status: response.status, body: await response.json() };
  };
  const offer = (host: string, allocations: object[], secret = SECRET, headers?: object) =>
    post('reconcile/offer', { host, allocations, complete: true }, secret, headers);
  const allocate = (vm_id: string, host: string) => post('ip/allocate', { vm_id, host }, SECRET);
  return { folder, server, url: server.url, post, offer, allocate };
}

/** Returns an empty server that serves everyone, to which hv2's saved response has proven a loss. It still waits for hv1. */
async function startAfterLoss(t: TestContext) {
  const before = await startEmpty(t, '--insecure-no-auth');
  const saved: Record<string, object[]> = {};
  for (const host of ['hv1', 'hv2']) {
    await before.offer(host, []);
    saved[host] = [(await before.allocate(`vm-of-${host}`, host)).body];
  }

  const site = await startEmpty(t, '--insecure-no-auth');
  await site.offer('hv2', saved.hv2);
  return { ...site, saved };
}

describe('a token for a server that has none', () => {
  it("another machine's token gets the way back even if nothing has proven the loss, and works once it is created again", async (t) => {
    const { post, offer, allocate } = await startEmpty(t);
    for (const { status, body } of [await offer('hv1', []), await allocate('new', 'hv1')]) {
      assert.equal(status, 503);
      assert.match(body.error, /ippool token create NAME --role allocator --from-file/);
    }
    const first = { name: 'admin', role: 'admin' };
    assert.equal((await post('tokens', first, SECRET)).status, 401);

    const admin = (await post('tokens', first, '', {})).body.secret;
    assert.equal((await post('tokens', { name: 'hv1', role: 'allocator', secret: SECRET }, admin)).status, 201);
    assert.equal((await allocate('new', 'hv1')).status, 201);
  });

  it('a single host that has lost its tokens still starts VMs, stays closed to others, and logs the loss once', async (t) => {
    const { server, post } = await startEmpty(t);
    for (const vm_id of ['a', 'b']) assert.equal((await post('ip/allocate', { vm_id }, SECRET, {})).status, 201);
    assert.equal((await post('ip/allocate', { vm_id: 'c' }, '')).status, 401);
    await server.stop();
    assert.equal(server.stdout().match(/a request has a token, but no token exists.*--from-file/g)?.length, 1);
  });
});

describe('a token for a server that has none, with --insecure-no-auth', () => {
  it("after a loss, a host is told to wait for its token, and following the message ends the host's wait", async (t) => {
    const { folder, url, post, offer, allocate, saved } = await startAfterLoss(t);
    for (const { status, body } of [await offer('hv1', saved.hv1), await allocate('vm-of-hv2', 'hv2')]) {
      assert.equal(status, 503);
      assert.match(body.error, /ippool token create NAME --role allocator --from-file/);
    }

    // The operator's command line may have a lost token too.
    const admin = (await post('tokens', { name: 'admin', role: 'admin' }, newSecret())).body.secret;
    const unknown = await offer('hv1', saved.hv1);
    assert.equal(unknown.status, 401);
    assert.match(unknown.body.error, /token create .* --from-file/);

    writeFileSync(join(folder, 'secret'), SECRET);
    const create = ['token', 'create', 'hv1', '--role', 'allocator', '--from-file', join(folder, 'secret')];
    assert.equal((await runCli(create, { env: { IPPOOL_SERVER: url, IPPOOL_TOKEN: admin } })).code, 0);
    assert.equal((await offer('hv1', saved.hv1)).body.restored.length, 1);
    assert.equal((await allocate('new', 'hv1')).status, 201);
  });

  it("after a loss, the server's own machine, a placeholder, and a host without a token are served", async (t) => {
    const { offer, saved } = await startAfterLoss(t);
    assert.equal((await offer('hv2', saved.hv2, SECRET, {})).status, 200);
    assert.equal((await offer('hv2', saved.hv2, '0123456789abcdef0123456789abcdef01234567')).status, 200);
    assert.equal((await offer('hv2', saved.hv2, '')).status, 200);
  });

  it('a site that has lost nothing, or has recovered, ignores the token', async (t) => {
    const fresh = await startEmpty(t, '--insecure-no-auth', '--wait-for', 'hv1');
    assert.equal((await fresh.offer('hv1', [])).status, 200);
    assert.equal((await fresh.allocate('new', 'hv1')).status, 201);

    const { offer, allocate, saved } = await startAfterLoss(t);
    await offer('hv1', saved.hv1, '');
    assert.equal((await allocate('new', 'hv1')).status, 201);
  });
});
