// A link moves an address to another VM ID without a hold, so a host may go on serving it under the ID that a user has entered.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { isWrong } from '../../../../src/features/hypervisors/agent/filter/rules.ts';
import type { ImageName } from '../../../../src/features/hypervisors/agent/record.ts';
import { UUID } from '../hosts/entered.ts';
import { startLan } from './service.ts';
import { Hypervisor, macOf, NO_KERNEL, withoutProcess } from './site.ts';

const IP = '10.9.0.2';
const servedBy = (hv: Hypervisor) => hv.lines('dhcp').map((line) => line.split(',')[2]);

/** The VM `sheet` was linked, stopped, and deleted, and all requests of its host about that ID have failed since the link. */
async function start(t: TestContext) {
  const { app, admin, url, tokenOf } = await startLan(t);
  const access = { token: await tokenOf('hv1'), hasHypervisor: true, dnsmasqOf: withoutProcess };
  const hv = new Hypervisor(t, 'hv1', url, access);
  Object.assign(hv.settings.bindings[0]!, { filter: 'enforce' });
  hv.openTable = async () => NO_KERNEL;
  await hv.start();
  await admin.allocations.create({ network: 'lan', vm_id: 'sheet', host: 'hv1', mac: macOf(1) });
  await hv.caughtUp();
  assert.deepEqual(servedBy(hv), [IP]);
  const { handler } = app;
  app.handler = (request, response) =>
    request.url?.endsWith('/hosts/hv1/vms/sheet') ? response.writeHead(502).end() : handler(request, response);
  const boot = (mac = 1) => hv.agent.starts.start({ ...hv.vm(1, mac), id: UUID });
  await boot();
  await hv.agent.vms.stopped(UUID);
  await admin.vms.delete(UUID);
  /** Lets the agent confirm whatever it can. @returns how many addresses are still held */
  const settle = async (images: ImageName[] = []) => {
    await hv.agent.reconciler.reconcile(UUID);
    await hv.inspect({ [UUID]: images });
    await hv.agent.reconciler.reconcile(UUID);
    return (await admin.hosts.get('hv1')).held_addresses;
  };
  const repair = async () => {
    app.handler = handler;
    await hv.agent.reconciler.reconcile('sheet');
  };
  const bootWithNewAddress = async (mac = 1) => {
    await settle();
    await admin.allocations.create({ network: 'lan', vm_id: UUID, host: 'hv1', mac: macOf(mac), ip: '10.9.0.5' });
    await boot(mac);
    assert.ok(servedBy(hv).includes(IP));
  };
  const forceWithoutService = async () => {
    await settle();
    const former = app.handler;
    app.handler = (_, response) => response.writeHead(502).end();
    await hv.agent.starts.start({ ...hv.vm(1), id: UUID }, { force: true });
    app.handler = former;
  };
  const isDropped = async (mac: number) => {
    const filter = hv.agent.filter!;
    await filter.setPorts(new Map([[UUID, [{ name: 'vnet0', mac: macOf(mac), binding: hv.settings.bindings[0] }]]]));
    return isWrong(filter.rules, { port: 'vnet0', kind: 'address', mac: macOf(mac), ip: IP });
  };
  return { hv, bootWithNewAddress, forceWithoutService, settle, repair, isDropped };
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
    const { hv, bootWithNewAddress, settle, repair } = await start(t);
    await bootWithNewAddress();
    await repair();
    assert.equal(await settle(), 1);
    await hv.agent.vms.stopped(UUID);
    assert.equal(await settle(), 0);
  });

  it('the port filter passes the address that a guest may lease from the outdated entry', async (t) => {
    const { bootWithNewAddress, isDropped } = await start(t);
    await bootWithNewAddress();
    assert.equal(await isDropped(1), false);
  });

  it('the port filter drops the address if the guest has another MAC than the outdated entry', async (t) => {
    const { bootWithNewAddress, isDropped } = await start(t);
    await bootWithNewAddress(2);
    assert.equal(await isDropped(2), true);
  });

  for (const kind of ['normal', 'forced'] as const) {
    it(`a snapshot that was made while dnsmasq had the outdated entry keeps the hold, after a ${kind} start`, async (t) => {
      const { hv, bootWithNewAddress, forceWithoutService, settle, repair } = await start(t);
      const snapshots: ImageName[] = [{ kind: 'snapshot', name: 'first' }];
      await (kind === 'forced' ? forceWithoutService() : bootWithNewAddress());
      await settle(snapshots);
      await repair();
      await hv.agent.vms.stopped(UUID);
      assert.equal(await settle(snapshots), 1);
      assert.equal(await settle(), 0);
    });
  }
});
