// What a command tells its user when the service stops answering.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request as forward } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { addressesIn, type CommandSite, siteFor } from './command-site.ts';
import { newMachine } from './preparations.ts';
import { type Loss, LossyProxy } from './proxy.ts';

const FIRST_ANSWER: Loss = { part: 'response', nth: 1, isOutage: true };
const SECOND_REQUEST: Loss = { part: 'request', nth: 2, isOutage: true };

async function runCutOff(t: TestContext, site: CommandSite, line: string, loss: Loss) {
  const proxy = new LossyProxy(site.url, () => Promise.resolve());
  t.after(() => proxy.stop());
  proxy.lose(loss);

  const result = await site.run(line, await proxy.start());
  assert.notEqual(result.code, 0);
  return result;
}

/**
 * Starts a front for a site. Its nth change is `done`, is done but `lost`, is `hidden` behind a proxy's 503, is `unrouted` by a proxy whose
 * backend has gone, is `guarded` by a proxy's own login, or is refused with a status.
 */
async function frontOf(t: TestContext, { app, url }: CommandSite, fates: readonly (string | number)[]) {
  let changes = 0;
  const server = createServer((request, response) => {
    const fate = request.method === 'GET' ? 'done' : (fates[changes++] ?? 'done');
    if (fate === 'done') return void app.handler(request, response);
    if (fate === 'guarded') return void response.writeHead(401).end('Authorization Required');
    if (fate === 'unrouted') return void response.writeHead(404).end('404 page not found');
    if (typeof fate === 'number') {
      const body = { error: 'Not now', code: fate === 429 ? 'rate_limited' : 'not_ready', status: fate, details: {} };
      return void response.writeHead(fate, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    }

    const { method, headers } = request;
    const end = () => (fate === 'lost' ? response.destroy() : response.writeHead(503).end('upstream reset'));
    request.pipe(
      forward(`${url}${request.url ?? ''}`, { method, headers, agent: false }, (answer) =>
        answer.resume().on('end', end),
      ),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe("token rotate of the caller's own token", () => {
  for (const fates of [
    ['lost', 429],
    ['lost', 'done', 429],
    ['lost', 'done', 503],
    ['hidden'],
    ['lost', 'unrouted'],
    ['lost', 'done', 'unrouted'],
  ]) {
    it(`prints the secret that works if its requests are: ${fates.join(', ')}`, async (t) => {
      const site = await siteFor(t, {});
      const { stdout } = await site.run('token rotate root -q', await frontOf(t, site, fates));
      assert.equal((await new Client({ server: site.url, token: stdout.trim() }).tokens.list()).length, 2);
    });
  }

  it('prints no secret if a proxy lets no request pass', async (t) => {
    const site = await siteFor(t, {});
    const { stdout, stderr } = await site.run('token rotate root -q', await frontOf(t, site, ['guarded', 'guarded']));
    assert.equal(stdout, '');
    assert.match(stderr, /Authorization Required/);
  });

  it('prints no secret if the token is refused', async (t) => {
    const site = await siteFor(t, { given: ['token revoke root'] });
    const { stdout, stderr } = await site.run('token rotate root -q');
    assert.equal(stdout, '');
    assert.match(stderr, /unauthorized/);
  });
});

describe('a command that is cut off', () => {
  it('allocate --from prints the rows that are done, and says where the others begin', async (t) => {
    const rows = Array.from({ length: 501 }, (_, nth) => `vm-${nth}\n`).join('');
    const site = await siteFor(t, {
      given: ['network add 10.8.0.0/22 --name big'],
      files: { 'vms.csv': `vm_id\n${rows}` },
    });

    const { stdout, stderr } = await runCutOff(t, site, 'allocate --from @vms.csv -n big -q', SECOND_REQUEST);
    assert.equal(stdout.trim().split('\n').length, 500);
    assert.match(stderr, /stopped after 500 rows; from line 502 on.*Repeat the command to finish/);
  });

  it('vm move --from prints the VMs that have moved, also as JSON', async (t) => {
    const site = await siteFor(t, { given: ['a', 'b', 'c'].map((vm) => `allocate vm-${vm} --host hv1`) });
    const line = 'vm move --from hv1 --to hv2 --force';

    assert.deepEqual((await runCutOff(t, site, line, SECOND_REQUEST)).stdout.match(/vm-\w/g), ['vm-a']);
    const { stdout } = await runCutOff(t, site, `${line} --json`, SECOND_REQUEST);
    assert.deepEqual(stdout.match(/vm-\w/g), ['vm-b']);
  });

  it('allocate without a VM names the key with which a repetition gets the same address', async (t) => {
    const site = await siteFor(t, {});
    const { stderr } = await runCutOff(t, site, 'allocate --hostname printer', FIRST_ANSWER);
    const [key = ''] = /--idempotency-key \S+/.exec(stderr) ?? [];

    const repeated = await site.run(`allocate --hostname printer -q ${key}`);
    assert.deepEqual(await addressesIn(site), [repeated.stdout.trim()]);
    assert.notEqual((await site.run('allocate --hostname printer -q')).stdout, repeated.stdout);
  });

  it("token rotate prints the new secret of the caller's own token, whose old secret no longer works", async (t) => {
    const site = await siteFor(t, {});
    const { stdout } = await runCutOff(t, site, 'token rotate root', FIRST_ANSWER);

    assert.notEqual((await site.run('token list')).code, 0);
    assert.equal((await new Client({ server: site.url, token: stdout.trim() }).tokens.list()).length, 2);
  });

  it('reconcile asks for a fresh list, because the same list would confirm its own marks', async (t) => {
    const site = await siteFor(t, { given: ['allocate a', 'allocate b', 'allocate c'], files: { live: 'a\nb\n' } });
    const { stderr } = await runCutOff(t, site, 'reconcile --live @live --grace 0 --apply', FIRST_ANSWER);
    assert.match(stderr, /repeat the command with a fresh list/);
  });

  it('host replace advises no blind repetition, which could accept the old machine again', async (t) => {
    const site = await siteFor(t, { given: ['network add 10.1.0.0/24 --name lan'], prepare: newMachine });
    const { stderr } = await runCutOff(t, site, 'host replace hv1 --force', FIRST_ANSWER);
    assert.match(stderr, /only if the new machine is still refused/);
  });

  it('webhook add prints the secret that the webhook has', async (t) => {
    const site = await siteFor(t, {});
    const line = 'webhook add https://hooks.example.com/a';
    const { stdout } = await runCutOff(t, site, line, FIRST_ANSWER);

    assert.notEqual((await site.run(line)).code, 0);
    assert.equal((await site.run(`${line} --secret ${stdout.trim()}`)).code, 0);
  });
});
