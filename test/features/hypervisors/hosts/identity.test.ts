import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { machineOf, startSite } from './site.ts';

const CONFLICT = { code: 'host_conflict', status: 409 };

/** `hv1` runs `vm1`. Its clone has the same name and token, and has not reported yet. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  await hv1.declare(1);
  return { ...site, hv1, clone: await site.agentOf('hv1', { identity: machineOf(2) }) };
}

describe('the identity of a host', () => {
  it("a cloned machine that uses a host's name and token cannot start VMs or change, release, or unblock addresses", async (t) => {
    const { admin, hv1, clone, holds } = await start(t);
    await hv1.declare(2);
    await admin.vms.delete('vm2');
    const before = await hv1.get(1);
    await assert.rejects(clone.report({ confirmed: await hv1.held(2) }), CONFLICT);
    await assert.rejects(clone.get(1), CONFLICT);
    await assert.rejects(clone.declare(1, { force: true }), CONFLICT);
    await assert.rejects(clone.update(1, { hostname: 'other' }), CONFLICT);
    await assert.rejects(clone.release(1), CONFLICT);
    assert.deepEqual([await hv1.get(1), await holds()], [before, ['10.9.0.3 hv1']]);
  });

  it("a cloned machine that uses a host's name is reported as a problem, and does not make the real host count as online", async (t) => {
    const { app, admin, hv1, clone } = await start(t);
    const { last_seen } = await admin.hosts.get('hv1');
    app.pass(100_000);
    await assert.rejects(clone.get(1), CONFLICT);
    const offline = await admin.hosts.get('hv1');
    assert.deepEqual([offline.status, offline.last_seen], ['offline', last_seen]);
    assert.match(offline.problems.join(), /Another machine.*ippool host replace hv1/);
    assert.equal((await hv1.report()).in_step, false);
    app.pass(151_000);
    assert.equal((await hv1.report()).in_step, true);
  });

  it("the rejected requests of a cloned machine that uses a host's name are recorded at most once a minute", async (t) => {
    const { app, clone } = await start(t);
    const storedAt = async (ms: number) => {
      app.pass(ms);
      await assert.rejects(clone.report(), CONFLICT);
      return [...app.reducers.snapshot().events].find(({ type }) => type === 'host_reported')?.at;
    };
    const first = (await storedAt(1000)) ?? 0;
    assert.deepEqual([await storedAt(30_000), await storedAt(30_000)], [first, first + 60_000]);
  });

  it('a host keeps the hardware identifiers that it first registered, even if later reports add a MAC or omit the identifiers', async (t) => {
    const { admin, agentOf, clone } = await start(t);
    const withMarks = (...machine: string[]) => agentOf('hv1', { identity: { version: '2.1.0', machine } });
    assert.equal((await (await withMarks(...machineOf(1).machine, 'mac:22222222')).report()).agent_version, '2.1.0');
    await assert.rejects((await withMarks('dmi:00000001', 'mac:22222222')).report(), CONFLICT);
    await (await agentOf('hv1')).report();
    assert.equal((await admin.hosts.get('hv1')).agent_version, null);
    await assert.rejects(clone.report(), CONFLICT);
  });

  it("after an administrator replaces a host's machine, the service accepts the new machine's agent and refuses the old machine's agent", async (t) => {
    const { app, admin, hv1, clone } = await start(t);
    await assert.rejects(admin.hosts.replace('hv1'), { code: 'invalid_request', message: /start the agent/ });
    await assert.rejects(clone.report(), CONFLICT);
    await assert.rejects(clone.client.hosts.replace('hv1', { force: true }), { code: 'forbidden' });
    await assert.rejects(admin.hosts.replace('hv1'), { code: 'host_alive' });
    assert.deepEqual((await admin.hosts.replace('hv1', { force: true })).problems, []);
    assert.equal((await clone.get(1)).dhcp.length, 1);
    await assert.rejects(hv1.report(), CONFLICT);
    app.pass(91_000);
    await admin.hosts.replace('hv1');
    await hv1.report();
  });

  it("another machine can use a host's name after the host was declared dead", async (t) => {
    const { admin, hv1, clone } = await start(t);
    await admin.hosts.declareDead('hv1', { force: true });
    assert.equal((await clone.report()).in_step, true);
    await assert.rejects(hv1.report(), CONFLICT);
  });

  it('a host that was declared dead comes back online with a fresh report from its agent, but not with a delayed one', async (t) => {
    const { admin, url, hv1 } = await start(t);
    await admin.hosts.declareDead('hv1', { force: true });
    const late = await fetch(`${url}/api/v1/hosts/hv1`, {
      method: 'PUT',
      headers: { authorization: `Bearer ${hv1.token}`, 'content-type': 'application/json', 'x-agent-version': '2.0.0' },
      body: JSON.stringify({ bindings: [{ networks: ['lan'] }] }),
    });
    assert.match(await late.text(), /"stale_request"/);
    assert.equal((await admin.hosts.get('hv1')).status, 'dead');
    assert.equal((await hv1.report()).status, 'online');
  });

  it("an agent's request succeeds if its change was stored just before the host's name was reassigned to another machine", async (t) => {
    const { app, hv1 } = await start(t);
    const report = [...app.reducers.snapshot().events].find(({ type }) => type === 'host_reported');
    const apply = app.reducers.apply.bind(app.reducers);
    t.mock.method(app.reducers, 'apply', (event) => {
      apply(event);
      apply({ ...report, machine: machineOf(9).machine });
    });
    assert.equal((await hv1.declare(2)).dhcp.length, 1);
    await assert.rejects(hv1.get(2), CONFLICT);
  });

  it("an agent's request with a malformed X-Machine, X-Agent-Version, or X-Epoch header is refused with an error that names the header", async (t) => {
    const { app, hv1 } = await start(t);
    const cases = [
      ['X-Machine', ''],
      ['X-Machine', 'dmi:XYZ'],
      ['X-Machine', Array.from({ length: 34 }, () => 'mac:11111111').join(' ')],
      ['X-Agent-Version', '2 0'],
      ['X-Epoch', ''],
      ['X-Epoch', '-1'],
      ['X-Epoch', '1e3'],
      ['X-Epoch', '1000000000000000'],
    ] as const;
    for (const [name, value] of cases) {
      const call = request(app.handler).delete('/api/v1/hosts/hv1/vms/vm1').auth(hv1.token, { type: 'bearer' });
      const { status, text } = await call.set(name, value);
      assert.deepEqual([status, text.includes(`${name} is invalid: it must be`)], [400, true], `${name}: ${value}`);
    }
    assert.equal((await hv1.get(1)).dhcp.length, 1);
  });
});
