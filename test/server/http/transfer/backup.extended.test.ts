import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { startSite } from '../../../support/site.ts';

/** A service with two tenants, whose admin is `root`. */
async function start() {
  const site = await startSite({ cidr: '10.0.0.0/24' });
  const secrets: Record<string, string> = {};
  const as = (name: string) => ({ Authorization: `Bearer ${secrets[name] ?? ''}` });
  const create = async (token: Record<string, unknown> & { readonly name: string }) => {
    const { status, text } = await site.api.post('/api/v1/tokens').set(as('root')).send(token);
    assert.equal(status, 201, text);
    secrets[token.name] = (JSON.parse(text) as NewToken).secret;
  };
  await create({ name: 'root', role: 'admin' });
  await site.api
    .post('/api/v1/tenants')
    .set(as('root'))
    .send({ name: 'red', vrfs: ['r'] })
    .expect(200);
  const backup = (name: string, query = '') => site.api.get(`/api/v1/backup${query}`).set(as(name)).buffer(true);
  return { ...site, secrets, create, backup };
}

const namesIn = (text: string) =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => Object.keys(JSON.parse(line) as object)[0]);

describe('GET /api/v1/backup', () => {
  it('a backup is streamed as newline-delimited JSON, and includes API tokens without their secrets', async () => {
    const { backup, secrets } = await start();
    const { status, text, headers } = await backup('root');
    assert.equal(status, 200);
    assert.match(String(headers['content-type']), /^application\/x-ndjson/);
    assert.deepEqual(namesIn(text), ['v', 'state', 'history', 'end']);
    assert.match(text, /"type":"token_added"/);
    assert.ok(!text.includes(secrets.root ?? assert.fail()));
    assert.deepEqual(namesIn((await backup('root', '?history=false')).text), ['v', 'state', 'end']);
  });

  it('a backup is refused to all roles but admin and backup, because it covers all tenants', async () => {
    const { backup, create } = await start();
    await create({ name: 'operator', role: 'operator' });
    await create({ name: 'auditor', role: 'auditor' });
    await create({ name: 'red', role: 'operator', tenant: 'red' });
    for (const name of ['operator', 'auditor', 'red', 'nobody']) {
      const { status, text } = await backup(name);
      assert.equal(status, name === 'nobody' ? 401 : 403, name);
      assert.ok(!text.includes('"state"'));
    }
  });

  it('the backup role permits nothing but taking a backup', async () => {
    const { api, backup, create, secrets } = await start();
    await create({ name: 'nightly', role: 'backup' });
    const { status, text } = await backup('nightly');
    assert.equal(status, 200);
    assert.match(text, /"role":"backup"/);
    for (const path of ['networks', 'export', 'audit', 'tokens']) {
      await api
        .get(`/api/v1/${path}`)
        .auth(secrets.nightly ?? '', { type: 'bearer' })
        .expect(403);
    }
  });

  it('a backup token cannot be limited to a tenant or a network', async () => {
    const { api, secrets } = await start();
    for (const limit of [{ tenant: 'red' }, { networks: ['default'] }, { own: true }]) {
      const token = { name: 'nightly', role: 'backup', ...limit };
      const { status, text } = await api
        .post('/api/v1/tokens')
        .auth(secrets.root ?? '', { type: 'bearer' })
        .send(token);
      assert.equal(status, 400, text);
      assert.match(text, new RegExp(`"field":"${Object.keys(limit).join()}"`));
    }
  });
});
