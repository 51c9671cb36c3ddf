import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation, Reservation } from '../../src/client/client.ts';
import { startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';
import { served } from './served.ts';

const { json, output, run, server } = served('10.60.0.0/24');

// What an operator does with single allocations and reservations.

describe('ippool allocate --quiet', () => {
  it('allocate --quiet prints every address of a range', async () => {
    const lines = (await output('allocate', '-k', '3', '-q')).trim().split('\n');
    assert.equal(lines.length, 3);
    assert.equal(new Set(lines).size, 3);
    for (const ip of lines) assert.equal((await json<NetworkAllocation[]>('list', '--ip', ip))[0]?.ip, lines[0]);
  });
});

describe('ippool allocation', () => {
  it('an allocation can be shown, edited, and renewed by address or by ID', async () => {
    const { ip, id } = await json<NetworkAllocation>('allocate', '--vm', 'vm-1', '-T', '1h', '-d', 'old', '-t', 'a');
    assert.match(await output('get', ip), new RegExp(`^${ip}:\n[^]* VM: +vm-1\n`));
    assert.equal((await json<NetworkAllocation>('allocation', 'show', id)).ip, ip);
    const edited = await json<NetworkAllocation>('allocation', 'edit', ip, '-H', 'web', '-d', '', '--tags', 'none');
    assert.deepEqual([edited.hostname, edited.description, edited.tags], ['web', '', []]);
    const { expires_at } = await json<NetworkAllocation>('allocation', 'renew', id, '--ttl', '2d');
    assert.ok(Date.parse(expires_at ?? '') > Date.now() + 47 * 3600 * 1000, String(expires_at));
  });

  it('allocation claim gives an ownerless allocation to a VM, and reassigns it only with --force', async () => {
    const ip = (await output('allocate', '-q')).trim();
    assert.equal((await json<NetworkAllocation>('allocation', 'claim', ip, '--vm', 'vm-new')).vm_id, 'vm-new');
    assert.equal((await run('allocation', 'claim', ip, '--vm', 'vm-other')).code, 1);
    assert.equal((await json<NetworkAllocation>('claim', ip, '--vm', 'vm-other', '--force')).vm_id, 'vm-other');
  });

  it('allocation edit refuses to run without a field to change, and allocation show fails for an address that is not allocated', async () => {
    assert.equal((await run('allocation', 'edit', '10.60.0.200')).code, 2);
    assert.match((await run('get', 'vm-0')).stderr, /No allocation has the ID vm-0: .*list --vm vm-0/);
    assert.match(
      (await run('allocation', 'show', '10.60.0.200')).stderr,
      /10\.60\.0\.200 not found: it is not allocated/,
    );
  });

  it('ippool allocation requires --vrf for an address that exists in several VRFs', async () => {
    const vrfs = ['red', 'blue'];
    for (const vrf of vrfs) await output('network', 'add', '10.61.0.0/24', '--vrf', vrf);
    for (const vrf of vrfs) await output('allocate', '-n', '10.61.0.0/24', '--vrf', vrf, '--ip', '10.61.0.7');
    const { code, stderr } = await run('release', '10.61.0.7');
    assert.equal(code, 1);
    assert.match(stderr, /--vrf/);
    await output('release', '10.61.0.7', '--vrf', 'red');
    assert.equal((await json<NetworkAllocation[]>('list', '--ip', '10.61.0.7', '--vrf', 'blue')).length, 1);
  });
});

describe('ippool release', () => {
  it('release takes several addresses, and continues after one that is not found', async () => {
    const [a = '', b = ''] = (await output('allocate', '-k', '2', '--separate', '--vm', 'vm-2', '-q')).split('\n');
    const { code, stdout, stderr } = await run('release', a, '10.60.0.201', b);
    assert.equal(code, 1);
    assert.equal(stdout, `IP ${a} released successfully.\nIP ${b} released successfully.\n`);
    assert.match(stderr, /^ippool: IP 10\.60\.0\.201 not found[^\n]*\n$/);
  });

  it('release --ignore-not-found succeeds for an unallocated address, but fails if the service is down or the URL is wrong', async () => {
    assert.equal(await output('rm', '10.60.0.201', '--ignore-not-found'), '');
    assert.equal(await output('release', '--vm', 'nobody', '--ignore-not-found'), '');
    for (const noun of ['network', 'account', 'host', 'fenced-group']) {
      assert.equal(await output(noun, 'delete', 'nothing', '--ignore-not-found'), '');
    }
    assert.equal(await output('reservation', 'rm', '10.60.0.201', '--ignore-not-found'), '');
    assert.equal(await output('reservation', 'rm', '10.60.0.201', '-n', 'nothing', '--ignore-not-found'), '');
    assert.equal(await output('release', '--vm', 'vm-1', '-n', 'nothing', '--ignore-not-found'), '');
    for (const [url, exit] of [
      ['http://127.0.0.1:2', 3],
      [`${server.url}/elsewhere`, 1],
    ] as const) {
      assert.equal((await ippool(['release', '10.0.0.1', '--ignore-not-found', '--server', url])).code, exit, url);
    }
  });
});

describe('ippool reservation', () => {
  it('ippool reservation adds a range to the network that contains it, lists it, and deletes it', async () => {
    const range = '10.60.0.100-10.60.0.110';
    const reservation = await json<Reservation>('reservation', 'add', range, '--reason', 'printers', '--ttl', '7d');
    assert.ok(Date.parse(reservation.expires_at ?? '') > Date.now() + 6 * 86_400_000);
    assert.match(
      await output('reservation', 'list'),
      new RegExp(`\n${range} +${reservation.id} +10.60.0.0/24 .*printers\n`),
    );
    assert.equal((await run('allocate', '--ip', '10.60.0.105')).code, 1);
    assert.equal(await output('reservation', 'delete', range), `Reservation ${range} deleted successfully.\n`);
    assert.equal(await output('reservation', 'ls'), 'No reservations found.\n');
    assert.match((await run('reservation', 'rm', range)).stderr, /not found/);
  });

  it('reservation delete accepts a range in the notation in which it was added', async () => {
    for (const range of ['10.60.0.128/28', '10.60.0.7/32', '10.60.0.8 - 10.60.0.9']) {
      await output('reservation', 'add', range);
      assert.equal(await output('reservation', 'rm', range), `Reservation ${range} deleted successfully.\n`);
    }
  });

  it('reservation delete lists the IDs if one network has several reservations of an address', async (t) => {
    const { admin, register, url } = await startSite(t);
    for (const number of [1, 2]) await (await register(number)).report({ addresses: ['10.9.0.5'] });
    const { secret } = await admin.tokens.create({ name: 'user', role: 'admin' });
    const env = { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret };
    const { code, stderr } = await ippool(['reservation', 'delete', '10.9.0.5'], { env });
    const ids = (await admin.networks.reservations('lan')).map(({ id }) => id);
    assert.deepEqual([code, ids.map((id) => stderr.includes(id))], [2, [true, true]], stderr);
  });

  it('reservation add explains that a range is malformed, or that no network contains the address', async () => {
    assert.match((await run('reservation', 'add', '10.60.0.9-')).stderr, /10\.60\.0\.9- is not an address/);
    assert.match((await run('reservation', 'add', '192.0.2.1')).stderr, /No network contains 192\.0\.2\.1/);
  });
});

describe('ippool pool', () => {
  it('ippool pool adds, changes, lists, and deletes pools, and allocate uses them', async () => {
    const range = '10.60.0.208-10.60.0.217';
    await output('pool', 'add', 'vip', '--range', range, '--purpose', 'vip', '--max-ttl', '1h');
    assert.match((await run('pool', 'add', 'vip', '--share', '1')).stderr, /vip already exists/);
    await output('pool', 'update', 'vip', '--max-ttl', '2h');
    assert.equal(await output('allocate', '--pool', 'vip', '--vm', 'lb-1', '-q'), '10.60.0.208\n');
    const floating = ['--ip', '10.60.0.209', '--nic', 'vip', '--floating'];
    for (const vm of ['lb-1', 'lb-2']) assert.match(await output('allocate', '--vm', vm, ...floating), new RegExp(vm));
    assert.match(
      await output('pool', 'list'),
      new RegExp(`\nvip +${range} +10.60.0.0/24 +2 of 10 +vip +- +at most 7200 s\n`),
    );
    await output('release', '10.60.0.208', '10.60.0.209');
    assert.equal(await output('pool', 'delete', 'vip'), 'Pool vip deleted successfully.\n');
    assert.equal(await output('pool', 'delete', 'vip', '--ignore-not-found'), '');
    assert.equal((await run('pools')).stdout, 'No pools found.\n');
  });

  it('concurrent changes with ippool pool lose no pool', async () => {
    await Promise.all(['a', 'b', 'c'].map((name) => output('pool', 'add', name, '--share', '1')));
    assert.equal((await json<unknown[]>('pool', 'list')).length, 3);
    await output('pool', 'delete', 'a', 'b', 'c');
  });
});

describe('ippool verify --online', () => {
  it('verify --online prints how many networks and allocations it has checked', async () => {
    const text = await output('verify', '--online');
    assert.match(
      text,
      /^No conflicts found\.\nChecked \d+ networks?, \d+ allocations?, \d+ of them in the history\.\n$/,
    );
  });
});

describe('ippool job', () => {
  it('ippool job lists and runs jobs, and reports network utilization', async () => {
    const ran = await output('job', 'run', 'ip_conflicts');
    assert.match(ran, /^Job ip_conflicts has ended, without changes:\n +high: +0\n/);
    assert.match(await output('job', 'list'), /\nip_conflicts +off .* high 0, /);
    const report = await output('report', '-o', 'csv');
    assert.match(report, /^cidr,vrf,network_id,.*,expiring_soon\n/);
    assert.match(report, /\n10\.60\.0\.0\/24,default,default,,,256,/);
  });
});

describe('ippool check', () => {
  it('ippool check reports two VMs with the same MAC, prints the remedy, and exits with 1', async () => {
    assert.match(await output('check'), /^No problems found\.\n/);
    const mac = '52:54:00:00:00:01';
    for (const vm of ['mac-1', 'mac-2']) assert.equal((await run('allocate', '--vm', vm, '--mac', mac)).code, 0);
    const { code, stdout } = await run('check');
    assert.equal(code, 1);
    assert.match(
      stdout,
      /^Severity +Rule .*\nerror +duplicate_mac +2 VMs have the MAC 52:54.* mac-1, mac-2 .*--mac MAC\n/,
    );
  });
});
