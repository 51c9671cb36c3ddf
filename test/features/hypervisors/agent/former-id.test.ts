// A link moves an address to another VM ID without a hold, so a host may go on serving it under the ID that a user has entered.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { UUID } from '../hosts/entered.ts';
import { startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

const IP = '10.9.0.2';
const servedBy = (hv: Hypervisor) => hv.lines('dhcp').map((line) => line.split(',')[2]);

/** The VM `sheet` was linked, stopped, and deleted, and all requests of its host about that ID have failed since the link. */
async function start(t: TestContext) {
  const { app, admin, url, tokenOf } = await startLan(t);
  const access = { token: await tokenOf('hv1'), hasHypervisor: true, dnsmasqOf: withoutProcess };
  const hv = await new Hypervisor(t, 'hv1', url, access).start();
  await admin.allocations.create({ network: 'lan', vm_id: 'sheet', host: 'hv1', mac: macOf(1) });
  await hv.caughtUp();
  assert.deepEqual(servedBy(hv), [IP]);
  const { handler } = app;
  app.handler = (request, response) =>
    request.url?.endsWith('/hosts/hv1/vms/sheet') ? response.writeHead(502).end() : handler(request, response);
  const boot = () => hv.agent.starts.start({ ...hv.vm(1), id: UUID });
  await boot();
  await hv.agent.vms.stopped(UUID);
  await admin.vms.delete(UUID);
  /** Lets the agent confirm whatever it can. @returns how many addresses are still held */
  const settle = async () => {
    await hv.agent.reconciler.reconcile(UUID);
    await hv.inspect();
    await hv.agent.reconciler.reconcile(UUID);
    return (await admin.hosts.get('hv1')).held_addresses;
  };
  const repair = async () => {
    app.handler = handler;
    await hv.agent.reconciler.reconcile('sheet');
  };
  return { admin, hv, boot, settle, repair };
}

describe('a released address that is still served under the former ID of its VM', () => {
  it('a released address is held until the agent removes the DHCP entry that it wrote before the VM was linked to a UUID', async (t) => {
    const { hv, settle, repair } = await start(t);
    assert.equal(await settle(), 1);
    await repair();
    assert.equal(await settle(), 0);
    assert.deepEqual(servedBy(hv), []);
  });

  it('if a guest boots while dnsmasq has an outdated entry for its MAC, the released address in that entry is held until the guest stops', async (t) => {
    const { admin, hv, boot, settle, repair } = await start(t);
    await settle();
    await admin.allocations.create({ network: 'lan', vm_id: UUID, host: 'hv1', mac: macOf(1), ip: '10.9.0.5' });
    await boot();
    assert.ok(servedBy(hv).includes(IP));
    await repair();
    assert.equal(await settle(), 1);
    await hv.agent.vms.stopped(UUID);
    assert.equal(await settle(), 0);
  });
});
