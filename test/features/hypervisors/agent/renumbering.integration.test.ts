import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

/** The networks `lan` and `next`, and a way to add a host whose token is limited, as those of setup are. */
async function start(t: TestContext) {
  const site = await startLan(t);
  const { admin, url } = site;
  await admin.networks.add({
    name: 'next',
    cidr: '10.10.0.0/24',
    gateway: 'first',
    strategy: 'lowest',
    unique_mac: true,
  });
  const hostWith = async (name: string, networks: string[]) => {
    const { secret } = await admin.tokens.create({ name, role: 'allocator', own: true, networks });
    return new Hypervisor(t, name, url, { token: secret, networks: ['10.9.0.0/29'] }).start();
  };
  return { ...site, hostWith };
}

describe('the renumbering of a network that agents serve', () => {
  it('renumbering a network does not start while the token of an affected hypervisor has no access to the target network', async (t) => {
    const { app, admin, hostWith } = await start(t);
    const limited = await hostWith('hv1', ['lan']);
    await limited.boot(1);
    const refusal = { code: 'renumbering_conflict', message: /hv1.*10\.10\.0\.0\/24.*ippool token create/ };
    await assert.rejects(admin.renumberings.start('lan', { to: 'next' }), refusal);
    assert.equal(await limited.boot(2), '10.9.0.3');

    await limited.stop();
    await admin.tokens.revoke('hv1');
    const hv = await hostWith('hv1', ['lan', 'next']);
    await admin.renumberings.start('lan', { to: 'next' });
    await app.renumberingJob.run();
    await eventually(() => admin.renumberings.confirm('lan', ['vm1']));
    assert.equal(await hv.boot(1), '10.10.0.2');
  });

  it("renumbering does not release a VM's old address until the agent on the VM's host serves the target network", async (t) => {
    const { app, admin, clientWith, hostWith } = await start(t);
    const nics = [{ name: 'eth0', networks: ['lan'], mac: '52:54:00:00:00:01' }];
    await admin.vms.set('vm1', { host: 'hv1', nics });
    await admin.renumberings.start('lan', { to: 'next', release_at: new Date(app.clock.now + 60_000).toISOString() });
    await app.renumberingJob.run();
    const hv = await hostWith('hv1', ['lan']);
    await hv.stop();
    assert.match((await admin.hosts.get('hv1')).problems.join(), /renumbered.*token/);
    const confirm = () => admin.renumberings.confirm('lan', ['vm1']);
    await assert.rejects(confirm(), { code: 'renumbering_conflict', message: /ippool host show hv1/ });
    const statusLater = async () => {
      app.pass(61_000);
      await app.renumberingJob.run();
      return (await admin.renumberings.get('lan')).status;
    };
    assert.equal(await statusLater(), 'running');

    await admin.tokens.revoke('hv1');
    const { hosts } = clientWith((await admin.tokens.create({ name: 'hv1', role: 'allocator', own: true })).secret);
    const bindings = [{ networks: ['lan'] }];
    await hosts.report('hv1', { bindings, problems: ['dnsmasq does not listen on an address in 10.10.0.0/24'] });
    await assert.rejects(confirm(), { code: 'renumbering_conflict' });
    // A problem that does not say what it concerns may concern the new network.
    const problems = ['It fails'];
    for (const problem_details of [undefined, [{ kind: 'later' }], [{ kind: 'dnsmasq', networks: ['10.10.0.0/24'] }]]) {
      await hosts.report('hv1', { bindings, problems, problem_details });
      await assert.rejects(confirm(), { code: 'renumbering_conflict', message: /a problem that may affect 10\.10\./ });
    }
    await hosts.report('hv1', {
      bindings,
      problems,
      problem_details: [{ kind: 'dnsmasq', networks: ['10.9.0.0/29'] }],
    });
    assert.equal(await statusLater(), 'completed');
  });
});
