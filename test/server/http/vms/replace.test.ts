import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { userLabelsOf } from '../../../../src/core/own-labels.ts';
import { nicOf, startSite as startHostSite } from '../../../features/hypervisors/hosts/site.ts';
import { startRenumberable } from '../../../support/renumbering.ts';
import { ipsOf, MAC, nic, OTHER_MAC, startVmSite } from './site.ts';

const OLD = '10.1.0.2';
const NEW = '10.1.0.50';
const DETAILS = { mac: MAC, hostname: 'www', host: 'hv1', description: 'shop', tags: ['a'], labels: { team: 'web' } };

/** A plain allocation has made the VM `web`, so its NIC has no name. */
async function start(more = {}) {
  const site = await startVmSite();
  await site.give({ network: 'lan', vm_id: 'web', ip: OLD, ...DETAILS, ...more });
  return {
    ...site,
    replace: (ips: string[], rest = {}, query = '') =>
      site.post(`/vms/web/replace-addresses${query}`, { ips, ...rest }),
    reserved: async () => (await site.get('/networks/lan/reservations')).body.map(({ range }) => range),
    stored: () => site.pool.ofVm('web').map(({ allocation: { nic, attributes } }) => ({ nic, ...attributes })),
  };
}

describe('replacing an address', () => {
  it("changing a VM's address keeps the allocation's attributes, and reserves the old address until a user deletes the reservation", async () => {
    const { replace, stored, post, remove, give, pass } = await start({ ttl: 600, role: 'web' });
    const before = stored();
    pass(1000);
    const { body } = await replace([NEW]);
    assert.deepEqual([ipsOf(body), stored()], [{ '': [NEW] }, before]);
    const [{ ip, replaced_by, reservation }] = body.released;
    assert.deepEqual([ip, replaced_by], [OLD, NEW]);
    const other = { network: 'lan', vm_id: 'other', ip: OLD };
    assert.equal((await post('/allocations', other)).body.code, 'address_reserved');
    await remove(`/networks/lan/reservations/${reservation}`);
    await give(other);
  });

  it("after a VM's address is changed from A to B and B is released, the VM's next allocation returns A only if nothing else is free", async () => {
    const { replace, patch, remove, give } = await start();
    const restart = async () => {
      await remove('/ip/release/web?network=*');
      return (await give({ network: 'lan', vm_id: 'web' })).ip;
    };
    await patch('/networks/lan', { sticky_seconds: 600, cooldown_seconds: 0, ranges: [OLD, NEW] });
    await replace([NEW]);
    assert.equal(await restart(), NEW);
    await patch('/networks/lan', { sticky_seconds: 0 });
    assert.equal(await restart(), NEW);
    await remove('/ip/release/web?network=*');
    await give({ network: 'lan', vm_id: 'other' });
    assert.equal(await restart(), OLD);
  });

  it('with sticky addresses, a VM that was moved to an address inside a pool gets that address again after releasing it', async () => {
    const { replace, patch, remove, give } = await start();
    const pools = [{ name: 'static', range: '10.1.0.40-10.1.0.60' }];
    assert.equal((await patch('/networks/lan', { sticky_seconds: 600, pools })).status, 200);
    await replace([NEW]);
    await remove('/ip/release/web?network=*');
    assert.equal((await give({ network: 'lan', vm_id: 'web' })).ip, NEW);
  });

  it("a VM's address can be changed and then changed back, even in a network that has a cool-down and has reached its quota", async () => {
    const { replace, reserved, patch, ips } = await start();
    assert.equal((await patch('/networks/lan', { cooldown_seconds: 600, max_addresses: 1 })).status, 200);
    assert.deepEqual(ipsOf((await replace([NEW], {}, '?dry_run=true')).body), { '': [NEW] });
    assert.deepEqual([await ips(''), await reserved()], [[OLD], []]);
    const both = await Promise.all([replace([NEW]), replace([NEW])]);
    assert.deepEqual(both.map(({ body }) => body.released.length).sort(), [0, 1]);
    await replace([OLD]);
    assert.deepEqual([await ips(''), await reserved()], [[OLD], [NEW]]);
  });

  it('a request to replace several addresses of a VM replaces all of them or none', async () => {
    const { replace, give, reserved, vm } = await start();
    await give({ network: 'lan6', vm_id: 'web', ip: 'fd00:1::5' });
    await give({ network: 'lan6', vm_id: 'other', ip: 'fd00:1::6' });
    for (const [second, code] of [
      ['fd00:1::6', 'address_taken'],
      ['fd00:1::1', 'address_reserved'],
      ['10.2.0.7', 'invalid_address'],
      ['nonsense', 'invalid_address'],
      ['10.1.0.51', 'invalid_request'],
    ]) {
      assert.equal((await replace([NEW, second])).body.code, code, second);
    }
    assert.deepEqual([ipsOf(await vm('web')), await reserved()], [{ '': [OLD, 'fd00:1::5'] }, []]);
    assert.deepEqual(ipsOf((await replace([NEW, 'FD00:1::7'])).body), { '': [NEW, 'fd00:1::7'] });
  });

  it("replacing an address needs the NIC's name or MAC if the VM has several NICs, and never replaces a floating address", async () => {
    const { replace, give } = await start();
    await give({ network: 'lan', vm_id: 'web', nic: 'vip', ip: '10.1.0.99', floating: true });
    assert.equal((await replace([NEW], { nic: 'vip' })).body.code, 'address_mismatch');
    assert.equal((await replace([NEW])).body.released[0].ip, OLD);
    await give({ network: 'lan', vm_id: 'web', nic: 'eth1', mac: OTHER_MAC });
    assert.equal((await replace(['10.1.0.60'])).body.code, 'address_mismatch');
    assert.equal((await replace(['10.1.0.60'], { nic: 'eth7' })).body.code, 'invalid_request');
    await replace(['10.1.0.60'], { nic: 'eth1' });
    const { body } = await replace(['10.1.0.61'], { nic: MAC });
    assert.deepEqual(ipsOf(body), { '': ['10.1.0.61'], eth1: ['10.1.0.60'], vip: ['10.1.0.99'] });
  });

  it('replacing an address is refused during a migration or a renumbering', async () => {
    const { replace, declare, put, post } = await start();
    const codes = async () =>
      [await replace([NEW]), await put('web', { nics: [nic('eth0', { ips: [NEW] })], replace: true })].map(
        ({ body }) => body.code,
      );
    await declare('web', [nic('eth0')], { host: 'hv2', migrating: true });
    assert.deepEqual(await codes(), ['host_mismatch', 'host_mismatch']);
    await declare('web', [nic('eth0')], { host: 'hv2', migrating: false });
    await post('/networks/lan/renumbering', { to: 'wan' });
    assert.deepEqual(await codes(), ['renumbering_conflict', 'renumbering_conflict']);
  });

  it("when a VM's address is replaced, the new address gets a pool's lease time only if it is inside that pool", async () => {
    const { replace, patch, stored } = await start();
    await patch('/networks/lan', { pools: [{ name: 'leased', range: '10.1.0.50-10.1.0.59', ttl: 60 }] });
    await replace([NEW]);
    assert.equal(stored()[0].ttl, 60);
    await replace(['10.1.0.70']);
    assert.equal(stored()[0].expires_at, undefined);
  });

  it("in a network with a quota, replacing a VM's address requires the operator role, because the old address stays reserved", async () => {
    const { replace, patch, limit } = await start();
    await patch('/networks/lan', { max_addresses: 5 });
    limit({ role: 'allocator' });
    assert.equal((await replace([NEW])).body.code, 'forbidden');
    limit({ role: 'operator' });
    assert.equal((await replace([NEW])).status, 200);
  });

  it("a PUT of a VM that renames a NIC and changes its address keeps the NIC's MAC, and reserves the old address", async () => {
    const { declare, put, reserved } = await start();
    await declare('web', [nic('net0')]);
    const unspecific = await put('web', { nics: [nic('net0', { networks: ['wan'] })], replace: true });
    assert.equal(unspecific.body.code, 'invalid_request');
    const { nics } = await declare('web', [nic('eth0', { ips: [NEW] })], { replace: true });
    assert.deepEqual([nics[0].mac, await reserved()], [MAC, [OLD]]);
  });

  it("changing a VM's address is refused if the current address lies in a temporary reservation", async () => {
    const { post, replace } = await start();
    await post('/networks/lan/reservations', { range: OLD, vm_id: 'web', reason: 'brief', ttl: 60 });
    assert.equal((await replace([NEW])).body.code, 'reservation_overlap');
  });

  it('a request to replace addresses refuses the same new address for two NICs', async () => {
    const { declare, put } = await start();
    await declare('web', [nic('eth0'), nic('eth1')]);
    const nics = ['eth0', 'eth1'].map((name) => nic(name, { ips: [NEW] }));
    assert.equal((await put('web', { nics, replace: true })).body.code, 'invalid_request');
  });

  it('changing the IPv4 address of a dual-stack NIC without a recorded MAC is refused if the network ties the new address to a MAC', async () => {
    const { patch, give, replace } = await start({ mac: null });
    await give({ network: 'lan6', vm_id: 'web' });
    await patch('/networks/lan', { fixed_macs: { [NEW]: MAC } });
    assert.equal((await replace([NEW])).body.code, 'address_mismatch');
  });

  it("changing a VM's address gives a warning if the NIC keeps a MAC that the network ties to the old address", async () => {
    const { patch, put, post, remove, replace } = await start({ nic: 'eth0' });
    const changed = await patch('/networks/lan', { ranges: [OLD, NEW], fixed_macs: { [OLD]: MAC } });
    assert.equal(changed.status, 200, changed.text);
    const warning = /keeps the MAC \S+, which is fixed to 10\.1\.0\.2\b/;
    const declaration = { nics: [nic('eth0', { ips: [NEW] })], replace: true };
    assert.match((await replace([NEW])).get('Warning') ?? '', warning);
    assert.equal((await replace([OLD])).get('Warning'), undefined);
    const declared = await put('web', declaration);
    assert.match(declared.get('Warning') ?? '', warning);

    await remove(`/networks/lan/reservations/${declared.body.released[0].reservation}`);
    const other = () => post('/allocations', { network: 'lan', vm_id: 'other' });
    assert.match((await other()).text, /any other NIC that has it/);
    await put('web', { nics: [nic('eth0', { mac: OTHER_MAC })] });
    assert.equal((await other()).body.ip, OLD);
  });

  it("changing a VM's address is refused if the new address is tied to a different MAC, and the error shows how to change the MAC too", async () => {
    const { patch, put, replace } = await start({ nic: 'eth0' });
    await patch('/networks/lan', { fixed_macs: { [OLD]: MAC, [NEW]: OTHER_MAC } });
    const { code, error } = (await replace([NEW])).body;
    assert.equal(code, 'address_reserved');
    assert.ok(error.includes(`,ip=${NEW},mac=${OTHER_MAC} --replace`), error);
    const { body, headers } = await put('web', { nics: [nic('eth0', { ips: [NEW], mac: OTHER_MAC })], replace: true });
    assert.deepEqual([ipsOf(body), body.nics[0].mac, headers.warning], [{ eth0: [NEW] }, OTHER_MAC, undefined]);
  });

  it('if a PUT changes the address of a NIC that has no MAC and sets mac=auto, the MAC is derived from the new address', async () => {
    const { declare } = await start({ mac: null });
    const { nics } = await declare('web', [nic('eth0', { ips: [NEW], mac: 'auto' })], { replace: true });
    assert.equal(nics[0].mac, '02:69:0a:01:00:32');
  });

  it("PUT of a VM needs replace=true to change a NIC's address, and the new address may be in a different network", async () => {
    const { declare, put, stored, reserved } = await start();
    const replaced = await declare('web', [nic('eth0', { ips: [NEW] })], { replace: true, hostname: 'new' });
    assert.deepEqual(ipsOf(replaced), { eth0: [NEW] });
    const [{ mac, hostname, host, tags, meta }] = stored();
    assert.deepEqual([mac, hostname, host, tags, meta.labels.team], [MAC, 'new', 'hv1', ['a'], 'web']);
    assert.equal((await put('web', { nics: [nic('eth0', { ips: [OLD] })] })).body.code, 'address_mismatch');
    const before = stored();
    const moved = await declare('web', [nic('eth0', { networks: ['wan'], ips: ['10.2.0.7'] })], { replace: true });
    assert.deepEqual([ipsOf(moved), stored(), await reserved()], [{ eth0: ['10.2.0.7'] }, before, [OLD, NEW]]);
  });
});

describe('a NIC that moves to another network', () => {
  const NOTES = { description: 'Shop', tags: ['web'], role: 'app', labels: { env: 'prod' } };

  async function startDeclared(nics: object[]) {
    const site = await startVmSite();
    await site.add('fd00:2::/64', { name: 'wan6' });
    await site.declare('m1', nics, { hostname: 'm1', aliases: ['www'] });
    const allocationIn = async (network: string) =>
      (await site.get(`/allocations?vm_id=m1&network=${network}`)).body[0];
    const edit = async (network: string, change: object) =>
      assert.equal((await site.patch(`/allocations/${(await allocationIn(network)).id}`, change)).status, 200);
    const notesIn = async (network: string) => {
      const { description, tags, role, labels } = await allocationIn(network);
      return { description, tags, role, labels: userLabelsOf({ labels }) };
    };
    return { ...site, allocationIn, edit, notesIn };
  }
  const BLANK = { description: '', tags: [], role: undefined, labels: {} };

  it('keeps its labels, tags, description, and aliases, until its address is released', async () => {
    const { declare, edit, notesIn, allocationIn, remove } = await startDeclared([nic('eth0')]);
    await edit('lan', NOTES);
    await declare('m1', [nic('eth0', { networks: ['wan'] })]);
    assert.deepEqual([await notesIn('wan'), (await allocationIn('wan')).aliases], [NOTES, ['www']]);
    await declare('m1', [nic('eth0', { networks: ['lan6'] })], { description: null });
    assert.deepEqual(await notesIn('lan6'), { ...NOTES, description: '' });
    await remove('/vms/m1');
    await declare('m1', [nic('eth0', { networks: ['lan6'] })]);
    assert.deepEqual(await notesIn('lan6'), BLANK);
  });

  it('passes the notes of each address to the new address of its family, and only the description to another NIC', async () => {
    const { declare, edit, notesIn } = await startDeclared([nic('eth0', { networks: ['lan', 'lan6'] })]);
    await edit('lan', NOTES);
    await edit('lan6', { description: 'Six', purpose: 'test' });
    await declare('m1', [nic('eth1'), nic('eth0', { networks: ['wan6', 'wan'] })]);
    assert.deepEqual(await notesIn('wan'), NOTES);
    assert.deepEqual(await notesIn('wan6'), { ...BLANK, description: 'Six' });
    assert.deepEqual(await notesIn('lan'), { ...BLANK, description: NOTES.description });
    await declare('m1', [nic('eth0', { networks: ['lan6'] })]);
    assert.deepEqual(await notesIn('lan6'), { ...NOTES, description: 'Six' });
  });

  it('is recognized by its MAC under another name, and keeps a host name of its own', async () => {
    const second = (name: string, network: string) => nic(name, { networks: [network], mac: MAC });
    const { declare, edit, notesIn, allocationIn } = await startDeclared([nic('eth0'), second('eth1', 'wan')]);
    await edit('wan', { ...NOTES, hostname: 'm1-backup', aliases: ['backup'] });
    await declare('m1', [nic('eth0'), second('backup', 'wan6')]);
    const { hostname, aliases } = await allocationIn('wan6');
    assert.deepEqual([await notesIn('wan6'), hostname, aliases], [NOTES, 'm1-backup', ['backup']]);
  });

  it('keeps its notes if its agent reports it on another bridge', async (t) => {
    const { admin, register } = await startHostSite(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24', unique_mac: true });
    const agent = await register(1, { networks: ['lan', 'dmz'] });
    await agent.declare(1);
    await admin.allocations.update((await admin.allocations.page({})).rows[0].id, NOTES);
    await agent.declare(1, { nics: [nicOf(1, 'dmz')] });
    const [{ description, labels }] = (await admin.allocations.page({ network: 'dmz' })).rows;
    assert.deepEqual([description, labels.env], ['Shop', 'prod']);
  });

  it('keeps the notes that are written during a renumbering', async () => {
    const { begin, work, confirm, get, patch } = await startRenumberable();
    await begin();
    await work();
    const [{ id, vm_id }] = (await get('/allocations?network=default')).body;
    await patch(`/allocations/${id}`, { ...NOTES, aliases: ['www'] });
    await confirm(vm_id);
    const [{ description, tags, role, labels, aliases }] = (await get(`/allocations?network=new&vm_id=${vm_id}`)).body;
    assert.deepEqual({ description, tags, role, labels, aliases }, { ...NOTES, aliases: ['www'] });
  });
});
