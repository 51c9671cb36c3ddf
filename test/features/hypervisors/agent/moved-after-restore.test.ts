import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { awaitHosts, startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

/** `vm1` and `vm2` ran on `hv1` last. After a restore, the service still waits for `hv2`. */
async function start(t: TestContext) {
  const { app, admin, url, tokenOf } = await startLan(t);
  const hostOf = async (name: string) =>
    new Hypervisor(t, name, url, { token: await tokenOf(name), dnsmasqOf: withoutProcess }).start();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  await hv2.stop();
  for (const number of [1, 2]) {
    await hv1.boot(number);
    await hv1.agent.vms.stopped(`vm${number}`);
  }
  await hv1.caughtUp();
  awaitHosts(app, 'hv2');
  return { admin, hv1 };
}

describe('a start while a restore waits for another host', () => {
  it('a VM that was moved away does not start from the cache of an agent that has not heard of the move', async (t) => {
    const { admin, hv1 } = await start(t);
    // The lock puts the start ahead of the feed's message about the move.
    const moving = hv1.agent.records.lock('vm1', () => admin.vms.move('vm1', { host: 'hv2', force: true }));
    await Promise.all([moving, assert.rejects(hv1.boot(1), { code: 'agents_pending' })]);
    assert.equal(await hv1.boot(2), '10.9.0.3');
  });
});

describe('a VM that has started on another host with a different MAC', () => {
  const IP = '10.9.0.2';
  const nicOf = (number: number, ip: string) => ({ mac: macOf(number), networks: ['lan'], ips: [ip] });

  /** `hv1` remembers the stopped `vm1` at an address that the restored pool lacks. The VM has started on `hv2` since. */
  async function startMoved(t: TestContext) {
    const { app, admin, url, tokenOf, clientWith } = await startLan(t);
    const token = await tokenOf('hv1');
    const hv1 = await new Hypervisor(t, 'hv1', url, { token, hasHypervisor: true, dnsmasqOf: withoutProcess }).start();
    await hv1.boot(1);
    await hv1.agent.vms.stopped('vm1');
    await hv1.caughtUp();
    await hv1.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('vm1');

    app.pass(1000);
    await admin.hosts.report('hv2', { bindings: [{ networks: ['lan'] }] });
    const { epoch = 0 } = await admin.hosts.declareVm('hv2', 'vm1', { reason: 'start', nics: [nicOf(2, '10.9.0.3')] });
    awaitHosts(app, 'hv1');
    return { admin, hv1, epoch, hosts: clientWith(token).hosts };
  }

  it('after a restore, the former host stops serving the lost address, and reports no problem', async (t) => {
    const { admin, hv1 } = await startMoved(t);
    await hv1.start();
    await hv1.inspect();
    await hv1.agent.reconciler.reconcile('vm1');
    await hv1.agent.reconciler.withdraw();

    assert.deepEqual(hv1.agent.status().problems, []);
    assert.deepEqual(hv1.lines('dhcp'), []);
    assert.equal((await admin.vms.get('vm1')).host, 'hv2');
  });

  it("a host's token that knows no MAC of the VM can neither take the VM nor learn its host", async (t) => {
    const { hosts, epoch } = await startMoved(t);
    const recover = (sent: number) =>
      hosts.declareVm('hv1', 'vm1', { reason: 'recover', nics: [nicOf(1, IP)] }, { epoch: sent });

    const details = { field: 'vm_id' };
    const outdated = { code: 'host_mismatch', message: /^(?!.*hv2)/, details: { ...details, started_elsewhere: true } };
    await assert.rejects(recover(epoch - 1), outdated);
    for (const sent of [epoch, epoch + 1]) await assert.rejects(recover(sent), { code: 'host_mismatch', details });
  });
});
