import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { reporterEvent } from '../../../../src/core/roster/loss.ts';
import { parseNote } from '../../../../src/core/roster/note.ts';
import { ADMIN } from '../../../core/roster/site.ts';
import { eventually } from '../../../support/until.ts';
import { noteOf, open, withTenants } from './notes-site.ts';

/** The host `shared` serves the site's `lan` and the tenant's `acme`. `hv3` belongs to that tenant. */
async function openShared(t: TestContext) {
  const { site, url, startOn } = await open(t);
  const { admin, addTenant, hostOf } = await withTenants(t, url);
  await addTenant('acme');
  await admin.hosts.report('shared', { bindings: [{ networks: ['lan'] }, { vrf: 'acme', networks: ['acme'] }] });
  const hv3 = await hostOf('hv3', 'acme');

  /** Loses the tenant's new agent `hv4`, which `hv3` then proves. */
  const awaitHv4 = async () => {
    const copy = [...site.events];
    const hv4 = await hostOf('hv4', 'acme');
    await hv4.boot(4);
    await hv3.agent.reporter.report();
    await Promise.all([hv3.stop(), hv4.stop()]);

    await startOn(copy);
    await hv3.start();
    await eventually(() => assert.deepEqual(site.awaited, ['hv4']));
  };
  const start = (number: number, network: string) =>
    admin.hosts.declareVm('shared', `vm${number}`, {
      reason: 'start',
      nics: [{ mac: `52:54:00:00:07:0${number}`, networks: [network], vrf: network === 'acme' ? 'acme' : undefined }],
    });
  const awaitedFor = async (vm: string) => (await admin.hosts.getVm('shared', vm)).awaited;
  return { site, admin, hv3, awaitHv4, start, awaitedFor };
}

describe("a tenant's wait on a shared host", () => {
  it("reaches only that tenant's VMs, so the others start and keep their port filter", async (t) => {
    const { awaitHv4, start, awaitedFor } = await openShared(t);
    await start(7, 'lan');
    await start(8, 'acme');

    await awaitHv4();
    assert.deepEqual([await awaitedFor('vm7'), await awaitedFor('vm8')], [undefined, 'other_hosts']);
    await start(7, 'lan');
    await assert.rejects(start(8, 'acme'), { code: 'agents_pending' });
  });

  it('leaves out a VM of the site that has only a held address', async (t) => {
    const { admin, awaitHv4, start } = await openShared(t);
    await start(7, 'lan');
    await admin.vms.delete('vm7');

    await awaitHv4();
    const { held, awaited } = await admin.hosts.getVm('shared', 'vm7');
    assert.deepEqual([held.length, awaited], [1, undefined]);
  });

  it("leaves out a VM of the site whose ID is in one of the tenant's disputes", async (t) => {
    const { site, hv3, start, awaitedFor } = await openShared(t);
    await start(7, 'lan');
    await hv3.stop();

    const report = site.events.findLast(({ type, name }) => type === 'host_reported' && name === 'hv3');
    await site.startOn([...site.events, { ...report, disputed: [{ vm_id: 'vm7', vrf: 'acme', ip: '10.8.0.5' }] }]);
    assert.equal(await awaitedFor('vm7'), undefined);
    await start(7, 'lan');
  });
});

it('a tenant keeps its networks until its awaited hosts have been heard or resumed', async (t) => {
  const { admin, hv3, awaitHv4 } = await openShared(t);
  await awaitHv4();
  await hv3.stop();
  await admin.tokens.revoke('hv3');

  const refusal = { code: 'tenant_conflict', message: /waits for hv4 .* ippool resume HOST/ };
  await assert.rejects(admin.tokens.removeTenant('acme'), refusal);
  await assert.rejects(admin.tokens.setTenant({ name: 'acme', vrfs: ['other'] }), refusal);
  await admin.tokens.setTenant({ name: 'acme', vrfs: ['acme', 'other'], addresses: 5 });

  await admin.hosts.resume('hv4');
  await admin.tokens.removeTenant('acme');
});

it("an agent that was heard after an earlier loss of the site is awaited again after its tenant's loss", async (t) => {
  const { site, hv3 } = await openShared(t);
  const hv8 = { name: 'hv8', program: 'agent', realm: '', is_inferred: true } as const;
  await site.app.changes.run(ADMIN, (origin) => [reporterEvent(hv8, 'heard', origin)]);
  site.pass(1000);
  await hv3.stop();

  const scope = { ...ADMIN, actor: 'hv3', tenant: 'acme', host: 'hv3' };
  for (const name of ['hv3', 'hv8']) {
    const note = { ...parseNote(noteOf(hv3)), run: 'lost', reporters: `${name}:agent:tenant%3Aacme` };
    await site.app.hostNotes.judge(scope, 'hv3', [note]);
  }
  assert.deepEqual(site.awaited, ['hv3', 'hv8']);
});
