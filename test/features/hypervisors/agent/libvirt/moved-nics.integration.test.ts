// A user moves a NIC from the bound bridge to a libvirt network, as with `virt-xml VM --edit --network network=default`,
// or unplugs it and plugs it in again.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost, xmlOf } from './stand-in.ts';
import { domainXml, interfaceXml, macOf, uuidOf } from './xml.ts';

const xmlIn = (source: string) => domainXml(uuidOf(1), 'vm1', interfaceXml(macOf(1), source));
const TAP = { name: 'vnet8', mac: macOf(1).replace('52', 'fe'), bridge: 'virbr0', isUp: true };

/** `vm1` runs on br0. */
async function start(t: TestContext) {
  const { url, tokenOf, admin } = await startLan(t);
  const host = await new LibvirtHost(t, 'hv1', url, await tokenOf('hv1')).startAgent();
  host.networks.set('default', 'virbr0').set('forward', 'br0');
  await host.start(1);
  await host.reconciled();
  const hasAddress = () => admin.vms.get(uuidOf(1)).then(Boolean, () => false);
  const move = async (source: string) => {
    host.domain(1).xml = xmlIn(source);
    host.event(1, 'Defined');
    await host.reconciled();
  };
  return { host, hasAddress, move };
}

describe('a NIC that is moved to a libvirt network', () => {
  it("a stopped domain's NIC keeps its address in a network that is undefined or forwards to its bridge, and loses it in another", async (t) => {
    const { host, hasAddress, move } = await start(t);
    await host.destroy(1);
    for (const network of ['forward', 'undefined']) {
      await move(`network='${network}'`);
      assert.ok(await hasAddress(), network);
    }
    await move("network='default'");
    await eventually(async () => assert.ok(!(await hasAddress())));
  });

  it('a NIC keeps its address while the running or saved guest may have it on the bridge', async (t) => {
    const { host, hasAddress, move } = await start(t);
    await move("network='default'");
    assert.ok(await hasAddress());
    await host.managedSave(1);
    await move("network='default'");
    assert.ok(await hasAddress());
  });

  it('the agent does not advise plugging a moved NIC into its former bridge while a snapshot keeps its address', async (t) => {
    const { host, hasAddress, move } = await start(t);
    host.ports.push(TAP);
    const advice = () => host.hv.agent.guests.checkPorts().faults.map(({ text }) => text);
    assert.match(advice().join(), /ip link set vnet8 master br0/);
    host.domain(1).snapshots.push({ name: 'before', created: '1' });
    await move("bridge='br0'");
    await move("network='default' bridge='virbr0'");
    assert.ok(await hasAddress());
    assert.deepEqual(advice(), []);
  });
});

describe('a NIC that is unplugged from a bridge', () => {
  it('a NIC stays served if it is plugged in again before the agent acts on the XML that lacked it', async (t) => {
    const { host } = await start(t);
    const { records, vms } = host.hv.agent;
    const changeNics = (nics: number[], event: string) => {
      host.domain(1).xml = xmlOf(1, nics);
      host.event(1, event);
    };
    changeNics([1, 2], 'device-added');
    await host.reconciled();

    // The NIC returns at the last moment: while its removal waits for the VM's lock, as it does behind a request to a slow service.
    const removeNic = vms.removeNic.bind(vms);
    const removals = t.mock.method(vms, 'removeNic');
    removals.mock.mockImplementationOnce((...args) => {
      void records.lock(uuidOf(1), async () => changeNics([1, 2], 'device-added'));
      return removeNic(...args);
    });
    const writes = t.mock.method(records, 'put');
    const wasDropped = () => writes.mock.calls.some(({ arguments: [record] }) => record.dhcp.length < 2);
    changeNics([1], 'device-removed');
    await host.reconciled();
    assert.equal(removals.mock.callCount(), 1);
    assert.equal(wasDropped(), false);

    changeNics([1], 'device-removed');
    await host.reconciled();
    assert.equal(wasDropped(), true);
  });
});
