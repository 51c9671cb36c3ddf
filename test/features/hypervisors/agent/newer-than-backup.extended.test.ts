// A restored backup lacks a host's token, or has its former hardware.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { RefusedAgents } from '../../../../src/server/http/refused-agents.ts';
import { ippool } from '../../../cli/in-process.ts';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor, withoutProcess } from './site.ts';

const IP = '10.9.0.2';
const OLD = 'dmi:00000001';
const NEW = 'dmi:00000002';

describe('a host that has joined after the backup', () => {
  it('after a restore, ippool status names a host that is missing from the backup, until that host joins again', async (t) => {
    const before = await startLan(t);
    const restored = await startLan(t);
    const options = { token: await before.tokenOf('hv2'), dnsmasqOf: withoutProcess };
    const hv2 = await new Hypervisor(t, 'hv2', before.url, options).start();
    await hv2.boot(1);
    await hv2.stop();
    await hv2.start(restored.url);

    const { secret } = await restored.admin.tokens.create({ name: 'operator', role: 'admin' });
    const status = async () =>
      (await ippool(['status', '--server', restored.url], { env: { IPPOOL_TOKEN: secret } })).stdout;
    assert.match(await status(), /reports as the host hv2,[^→]*→ ippool host add hv2 --network NETWORK\n/);
    assert.equal((await restored.admin.allocations.create({ network: 'lan', ip: '10.9.0.5' })).ip, '10.9.0.5');
    assert.equal(await hv2.boot(1), IP);
    const limited = await restored.admin.tokens.create({ name: 'lan', role: 'viewer', networks: ['lan'] });
    assert.equal((await restored.clientWith(limited.secret).summary()).refused_hosts, undefined);

    await hv2.stop();
    const joined = new Hypervisor(t, 'hv2', restored.url, { ...options, token: await restored.tokenOf('hv2') });
    joined.copyState(hv2.settings.state_dir);
    await joined.start();
    await eventually(async () => assert.equal((await restored.admin.vms.get('vm1')).nics[0]?.addresses[0]?.ip, IP));
    assert.doesNotMatch(await status(), /host add/);
  });

  it('the service remembers for 90 seconds the host names of the last 20 agents whose tokens it has refused', async () => {
    let now = 0;
    const agents = new RefusedAgents(() => now);
    const identify = agents.watching(() => {
      throw new PoolError('unauthorized', 'No');
    });
    const names = Array.from({ length: 21 }, (_, index) => `hv${10 + index}`);
    for (const name of [...names, '--force', '$(id)', 'a%1Bb', 'x'.repeat(300)]) {
      await assert.rejects(async () => identify({ url: `/api/v1/hosts/${name}` }, 'r1', 'PUT /api/v1/hosts/{host}'));
    }
    assert.deepEqual(agents.names, names.slice(1));
    now = 90_000;
    assert.deepEqual(agents.names, []);
  });
});

describe('a host whose hardware was replaced after the backup', () => {
  it("if a restored backup records a host's former hardware, the new machine can start its cached VMs unless the former machine connects too", async (t) => {
    const { app, url, admin, tokenOf } = await startLan(t);
    const token = await tokenOf('hv1');
    const machineOf = (mark: string) =>
      new Hypervisor(t, 'hv1', url, { token, machine: [mark], dnsmasqOf: withoutProcess });
    const old = machineOf(OLD);
    const hv = machineOf(NEW);
    const clone = machineOf('dmi:00000003');
    await hv.start();
    await hv.boot(1);
    await hv.agent.vms.stopped('vm1');
    await hv.stop();
    clone.copyState(hv.settings.state_dir);
    const restore = () => {
      app.pass(1000);
      const report = { networks: ['default'], problems: [], machine: [OLD], restored_at: app.clock.now };
      const origin = { at: app.clock.now, actor: 'test', request_id: 'restore' };
      app.reducers.apply({ type: 'host_reported', name: 'hv1', ...report, ...origin });
    };

    restore();
    for (const each of [clone, hv]) await each.start();
    await assert.rejects(clone.boot(1), { code: 'host_conflict' });
    await clone.stop();
    assert.equal(await hv.boot(1), IP);
    await assert.rejects(hv.boot(2), { message: /in the data from before the loss.*ippool host replace hv1$/ });
    await admin.hosts.replace('hv1', { force: true });
    await eventually(async () => assert.equal(await hv.boot(2), '10.9.0.3'));

    await hv.stop();
    restore();
    await old.start();
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).restored_at, null));
    await hv.start();
    await assert.rejects(hv.boot(1), { code: 'host_conflict' });
  });
});
