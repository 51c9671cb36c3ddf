import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startLan } from '../features/hypervisors/agent/service.ts';
import { ippool } from './in-process.ts';

describe('ippool host show', () => {
  it('host show suggests "host declare-dead" for an offline host, but not for a host that is online or already declared dead', async (t) => {
    const { app, admin, url } = await startLan(t);
    const { secret } = await admin.tokens.create({ name: 'operator', role: 'admin' });
    const env = { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret };
    const advice = async (...flags: string[]) => (await ippool(['host', 'show', 'hv1', ...flags], { env })).stderr;
    await admin.hosts.report('hv1', { bindings: [] });
    assert.equal(await advice(), '');

    app.pass(100_000);
    assert.match(await advice(), /run: ippool host declare-dead hv1\n$/);
    assert.equal(await advice('--json'), '');

    assert.equal((await ippool(['host', 'declare-dead', 'hv1'], { env })).code, 0);
    assert.equal(await advice(), '');
  });
});
