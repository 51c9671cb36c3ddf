// The network has 10.9.0.2 to 10.9.0.6.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { HOUR_MS } from '../../../src/base/time-units.ts';
import { Client } from '../../../src/client/client.ts';
import { ippool } from '../../cli/in-process.ts';
import { codesOf, start } from './site.ts';

const IP = '10.9.0.6';
const REASON = /10\.9\.0\.6 is listed by hv1 for its running guest a\b/;

/** The VM `a` has 10.9.0.2 on record, but hv1 lists it with 10.9.0.6. */
async function startListed(t: TestContext, { running = true, reserved = [] as string[] } = {}) {
  const site = await start(t);
  const { admin, url } = site;
  await site.allocate('a');
  for (const range of reserved) await admin.networks.reserve('lan', { range, vm_id: 'e', reason: 'mail' });
  await site.send([{ vm_id: 'a', ip: IP, running }]);

  const demand = (vm_id: string, more = {}, client = admin) =>
    client.allocations.create({ network: 'lan', vm_id, ip: IP, ...more });
  const fill = async () => {
    for (const vm of ['b', 'c', 'd']) await site.allocate(vm, { host: 'hv2' });
  };
  const token = (await admin.tokens.create({ name: 'ops', role: 'operator' })).secret;
  const run = async (line: string) => {
    const { stdout, stderr } = await ippool([...line.split(' '), '--server', url, '--token', token]);
    return stdout + stderr;
  };
  return { ...site, token, demand, fill, run };
}

describe('a free address that a host lists for a running guest', () => {
  it('a full network, a wish, a demand, the address, the check, and why all name the host and its guest', async (t) => {
    const { admin, url, token, allocate, demand, fill, run } = await startListed(t);
    const { warnings } = await allocate('b', { host: 'hv2', ip: IP });
    assert.match(warnings.join(), REASON);
    await fill();

    await assert.rejects(allocate('e', { host: 'hv2' }), { code: 'pool_exhausted', message: REASON });
    await assert.rejects(demand('e'), { code: 'address_reserved', status: 409, message: REASON });
    assert.match(await run(`address ${IP}`), /listed by hv1 for its running guest a\b/);
    assert.match(await run('check'), REASON);
    assert.match(await run('why a'), REASON);

    const headers = { Authorization: `Bearer ${token}` };
    const [row] = await (await fetch(`${url}/api/v1/networks/lan/addresses?withheld=true`, { headers })).json();
    assert.deepEqual(
      [row.ip, row.withheld, row.obstacle],
      [IP, 'running_guest', 'listed by hv1 for its running guest a'],
    );
    assert.equal((await admin.networks.stats('lan')).limited_by, 'running_guests');
  });

  it('no call gives the address to another VM, or to a device', async (t) => {
    const { admin, allocate, demand, owners, run } = await startListed(t);
    await allocate('b', { host: 'hv2' });
    const refusal = { code: 'address_reserved' };

    await assert.rejects(demand(undefined), refusal);
    await assert.rejects(demand(undefined, { ip: '10.9.0.5', count: 2 }), refusal);
    await assert.rejects(admin.vms.set('e', { nics: [{ name: 'eth0', networks: ['lan'], ips: [IP] }] }), refusal);
    await assert.rejects(admin.vms.replaceAddresses('b', { ips: [IP] }), refusal);
    assert.match(await run(`allocate e -n lan --ip ${IP} --set-aside`), REASON);
    assert.deepEqual(await owners(), ['a 10.9.0.2', 'b 10.9.0.3']);
  });

  it('an operator can force the address, as the refusal advises', async (t) => {
    const { owners, run } = await startListed(t);
    assert.match(await run(`allocate e -n lan --ip ${IP}`), /no longer uses it, add --force/);
    assert.match(await run('allocate e -n lan --force'), /--force needs --ip/);
    await run(`allocate e -n lan --ip ${IP} --force`);
    assert.deepEqual(await owners(), ['a 10.9.0.2', `e ${IP}`]);
  });

  it('a limited token learns the reason without the guest, and cannot force the address', async (t) => {
    const { admin, clientWith, demand, fill } = await startListed(t);
    await fill();

    for (const [name, limits] of Object.entries({ team: { networks: ['lan'] }, hv2: { own: true } })) {
      const client = clientWith((await admin.tokens.create({ name, role: 'allocator', ...limits })).secret);
      const isAnonymous = ({ message, details }) => {
        assert.match(message, /listed by a host for a running guest/);
        assert.deepEqual([details.guest, details.hosts], [undefined, undefined]);
        return true;
      };
      await assert.rejects(demand('e', {}, client), isAnonymous);
      await assert.rejects(demand('e', { ip: undefined }, client), isAnonymous);
      await assert.rejects(demand('e', { force: true }, client), { code: 'forbidden' });
    }
  });

  it('the listed guest itself gets the address', async (t) => {
    const { admin, owners } = await startListed(t);
    await admin.vms.replaceAddresses('a', { ips: [IP] });
    assert.deepEqual(await owners(), [`a ${IP}`]);
  });

  it('a list stops no VM that has the address on record, or reserved', async (t) => {
    const { admin, allocate, demand, send } = await startListed(t, { reserved: [IP] });
    assert.equal((await demand('e', { host: 'hv2' })).ip, IP);

    await send([{ vm_id: 'a', ip: IP, running: true }]);
    assert.equal((await allocate('e', { host: 'hv2' })).ip, IP);
    assert.equal((await demand('e')).ip, IP);
    assert.equal((await admin.ip.get('e')).ip, IP);
  });

  it('the address can be reserved for its guest, for nobody, or for its recorded VM, but for no other VM', async (t) => {
    const { admin, demand } = await startListed(t);
    const reserve = (vm_id?: string) => admin.networks.reserve('lan', { range: IP, vm_id, reason: 'mail' });
    await assert.rejects(reserve('e'), { code: 'address_reserved', message: REASON });

    for (const vm of ['a', undefined]) await admin.networks.unreserve('lan', (await reserve(vm)).id);
    await demand('e', { force: true });
    assert.equal((await reserve('e')).vm_id, 'e');
  });

  it("another host's list still records its own guest, so that the conflict is reported", async (t) => {
    const { alarms, owners, send } = await startListed(t);
    await send([{ vm_id: 'e', ip: IP, running: true }], { host: 'hv2' });
    assert.deepEqual(await owners(), ['a 10.9.0.2', `e ${IP}`]);
    assert.equal((await alarms()).length, 1);
  });

  it("another host's entry of a stopped VM does not take the address", async (t) => {
    const { owners, send } = await startListed(t);
    assert.deepEqual(codesOf(await send([{ vm_id: 'e', ip: IP }], { host: 'hv2' })), [`${IP} address_reserved`]);
    assert.deepEqual(await owners(), ['a 10.9.0.2']);
  });

  it('a reservation of one address does not open a range with a second guest', async (t) => {
    const { allocate, demand, send } = await startListed(t, { reserved: ['10.9.0.5'] });
    await allocate('b');
    await send([
      { vm_id: 'b', ip: '10.9.0.5', running: true },
      { vm_id: 'a', ip: IP, running: true },
    ]);
    await assert.rejects(demand('e', { ip: '10.9.0.5', count: 2 }), { code: 'address_reserved' });
  });

  it('an import records the address for a row without a VM, and refuses it to another VM', async (t) => {
    const { admin, owners } = await startListed(t);
    const row = { network: 'lan', ip: IP, hostname: 'a' };
    await assert.rejects(admin.import({ allocations: [{ ...row, vm_id: 'e' }] }), { code: 'import_refused' });
    assert.deepEqual(await owners(), ['a 10.9.0.2']);
    await admin.import({ allocations: [row] });
    assert.deepEqual(await owners(), ['a 10.9.0.2', `null ${IP}`]);
  });

  it('the guests of two hosts with one ID both keep their addresses', async (t) => {
    const { demand, send } = await startListed(t);
    await send([{ vm_id: 'a', ip: '10.9.0.5', running: true }], { host: 'hv2' });
    for (const ip of ['10.9.0.5', IP]) await assert.rejects(demand('e', { ip }), { code: 'address_reserved' });
  });

  it('a token with a quota keeps no more addresses from others than it has allocations', async (t) => {
    const { admin, clientWith, allocate, send } = await start(t);
    const { secret } = await admin.tokens.create({ name: 'hv1', role: 'allocator', own: true, addresses: 1 });
    await allocate('a');
    const live = [
      ['a', 3],
      ['a', 4],
      ['x', 5],
    ].map(([vm_id, last]) => ({ vm_id, ip: `10.9.0.${last}`, running: true }));
    await send(live, {}, clientWith(secret));
    assert.deepEqual(
      [(await allocate('b', { host: 'hv2' })).ip, (await allocate('c', { host: 'hv2' })).ip],
      ['10.9.0.4', '10.9.0.5'],
    );
  });

  it('a corrected list protects the address although a refused list had it too', async (t) => {
    const { admin, clientWith, allocate, send } = await start(t);
    const client = clientWith((await admin.tokens.create({ name: 'timer', role: 'operator', addresses: 9 })).secret);
    for (const vm of ['a', 'c']) await allocate(vm, { host: 'hv2' });
    await allocate('b');
    const listed = { vm_id: 'a', ip: IP, running: true };
    await assert.rejects(send([listed, 'c'], {}, client), { code: 'unsafe_reconcile' });
    await send([listed, 'b'], {}, client);
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'e', ip: IP }), { status: 409 });
  });

  it('the refusal ends when the host no longer lists the address, or after an hour', async (t) => {
    for (const end of [({ send }) => send([{ vm_id: 'a', ip: '10.9.0.2' }]), ({ app }) => app.pass(HOUR_MS)]) {
      const site = await startListed(t);
      await end(site);
      assert.equal((await site.demand('e')).ip, IP);
    }
  });

  it('an address that its recorded owner releases stays away from other VMs until the next list brings it back', async (t) => {
    const { admin, allocate, owners, send } = await start(t);
    const list = [{ vm_id: 'a', ip: '10.9.0.2', running: true }];
    await allocate('e', { host: 'hv2' });
    await send(list);
    await admin.ip.release('e');

    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'f', ip: '10.9.0.2' }), { status: 409 });
    await allocate('e', { host: 'hv2' });
    await send(list);
    assert.deepEqual(await owners(), ['a 10.9.0.2', 'e 10.9.0.3']);
  });

  it('an address that its recorded owner releases stays away from other VMs although the list has a quota', async (t) => {
    const { admin, clientWith, allocate, send } = await start(t);
    const { secret } = await admin.tokens.create({ name: 'hv1', role: 'allocator', own: true, addresses: 100 });
    await allocate('b', { host: 'hv2', ip: IP });
    await send([{ vm_id: 'a', ip: IP, running: true }], {}, clientWith(secret));
    await admin.ip.release('b');
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'e', ip: IP }), { message: REASON });
  });

  it('the first list after the release of a running guest protects its address, and raises no alarm yet', async (t) => {
    const { admin, alarms, allocate, send } = await start(t);
    await allocate('a', { ip: IP });
    await admin.ip.release('a');
    await allocate('b', { host: 'hv2', ip: IP });
    await send([{ vm_id: 'a', ip: IP, running: true }]);
    assert.deepEqual(await alarms(), []);

    await admin.ip.release('b');
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'e', ip: IP }), { message: REASON });
  });
});

it('an address that a host lists for a stopped VM is not chosen, and a demand gets it with a warning', async (t) => {
  const { url, token, allocate, fill } = await startListed(t, { running: false });
  await fill();
  await assert.rejects(allocate('e'), { code: 'pool_exhausted', message: /listed by hv1 for its VM a\b/ });

  const warnings: string[] = [];
  const client = new Client({ server: url, token, onWarning: (text) => void warnings.push(text) });
  assert.equal((await client.allocations.create({ network: 'lan', vm_id: 'e', ip: IP })).ip, IP);
  assert.match(warnings.join(), /10\.9\.0\.6 is listed by hv1 for its VM a\b/);
});
