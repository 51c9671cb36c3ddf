import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { byToken } from '../../../../src/server/http/access.ts';
import { listen } from '../../../../src/server/http/server/server.ts';
import { Authenticator } from '../../../../src/server/oidc/authenticator.ts';
import { OidcProvider } from '../../../../src/server/oidc/provider.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { NOW } from '../../../support/app.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { startProvider } from '../../../support/oidc.ts';
import { startSite } from '../../../support/site.ts';
import { settled } from '../../../support/manual-store.ts';
import { eventually } from '../../../support/until.ts';
import { sessionHeaders } from '../../../support/session.ts';

/** The caller of an open response is checked every second. */
const RECHECK_MS = 1000;
const ADMIN = { actor: 'root', requestId: 'r-1', role: 'admin' } as const;
const LISTS = ['/api/v1/export', '/api/v1/allocations?all=true'];

/** A site whose lists have 20 MB, more than the buffers of a connection: a client that does not read leaves them open. */
async function start(t: TestContext, options: Parameters<typeof startSite>[0] = {}) {
  const site = await startSite({ cidr: '10.0.0.0/8', ...options });
  for (let n = 0; n < 5_000; n++) {
    const ip = `10.1.${n >> 8}.${n & 255}`;
    const event = { type: 'ip_allocated', network: 'default', ip, vm_id: `vm-${n}`, nic: '', at: NOW, actor: 'a' };
    site.reducers.apply({ ...event, request_id: 'r', description: 'x'.repeat(4000) } as PoolEvent);
  }
  t.mock.timers.enable({ apis: ['setInterval'] });
  t.after(() => t.mock.timers.reset()); // before the server closes, which needs a real interval
  // A response waits unread while the others are read. It must not end for that reason.
  const server = await listen(site.handler, '127.0.0.1', 0, { stalledMs: 2 * LIMIT_MS });
  t.after(() => server.close());
  const open = (path: string, headers: Record<string, string> = {}) => fetch(server.url + path, { headers });
  const recheck = async () => {
    t.mock.timers.tick(RECHECK_MS);
    await settled();
  };
  return { ...site, open, recheck };
}

describe('a long response under way', () => {
  it("the server cuts off a list that it is still sending when the caller's token is revoked, loses rights, or expires", async (t) => {
    const { open, post, tokens, api, pass, recheck } = await start(t);
    const { secret: root } = (await post<NewToken>('/tokens', { name: 'root', role: 'admin' })).body;
    const create = async (name: string, more: object = {}) => {
      const sent = api.post('/api/v1/tokens').set('Authorization', `Bearer ${root}`);
      const { secret } = (await sent.send({ name, role: 'operator', ...more }).expect(201)).body as NewToken;
      return { Authorization: `Bearer ${secret}` };
    };
    const networks = ['default'];
    const callers = {
      unchanged: await create('unchanged', { networks }),
      rotated: await create('rotated', { networks }),
      revoked: await create('revoked'),
      narrowed: await create('narrowed', { secret: 'n'.repeat(32) }),
      expired: await create('expired', { expires_at: new Date(NOW + 60_000).toISOString() }),
    };
    const opened = Object.entries(callers).flatMap(([name, headers]) =>
      (name === 'revoked' ? LISTS : LISTS.slice(0, 1)).map(async (path) => [name, await open(path, headers)] as const),
    );
    const responses = await Promise.all(opened);
    await tokens.rotate(ADMIN, 'rotated', 'another digest', 3_600_000);
    await tokens.revoke(ADMIN, 'revoked');
    await tokens.revoke(ADMIN, 'narrowed');
    await create('narrowed', { secret: 'n'.repeat(32), role: 'viewer' });
    pass(60_000);
    await recheck();
    const complete = new Set<string>();
    for (const [name, response] of responses) {
      assert.equal(response.status, 200);
      await response.text().then(
        () => complete.add(name),
        () => undefined,
      );
    }
    assert.deepEqual([...complete], ['unchanged', 'rotated']);
  });

  it('the server cuts off an export that it is still sending to an anonymous caller when the first token is created', async (t) => {
    const { open, post, recheck } = await start(t);
    const response = await open('/api/v1/export');
    await post('/tokens', { name: 'root', role: 'admin' });
    await recheck();
    await assert.rejects(response.text());
  });

  it("the server cuts off a response that it is still sending when the user's sign-in session ends", async (t) => {
    const provider = await startProvider('http://127.0.0.1:1/login/callback');
    t.after(() => provider.stop());
    let now = Date.now();
    const log = { info: () => undefined, warn: () => undefined };
    const known = new OidcProvider({ issuer: provider.issuer, clientId: provider.clientId }, { log, elapsed: () => 0 });
    await eventually(() => known.configuration()); // a request waits only 2 s for the provider
    const tokens = new TokenTable();
    const names = { role: 'roles', roles: undefined };
    const authenticator = new Authenticator(known, provider, names, () => now, tokens.signOuts);
    const identify = t.mock.fn(byToken({ tokens, now: () => now, authenticator }));
    const { open, recheck } = await start(t, { identify });
    const recheckSessions = async () => {
      await recheck();
      await Promise.allSettled(identify.mock.calls.map(({ result }) => Promise.resolve(result)));
      await settled();
    };
    const session = await provider.sign({ aud: provider.clientId, roles: 'viewer' });
    const headers = sessionHeaders(session);
    const complete = await open('/api/v1/export', headers);
    const interrupted = await open('/api/v1/export', headers);
    await recheckSessions();
    assert.ok((await complete.text()).length > 20_000_000);
    now += 3_700_000;
    await recheckSessions();
    await assert.rejects(interrupted.text());
  });
});
