import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { AdvisedNames } from '../../src/cli/advice/advised-names.ts';
import { macOf, nicOf, startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

const UUID = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';

/** A site with the host hv1. Commands write to a terminal unless they are piped. */
async function start(t: TestContext) {
  const site = await startSite(t);
  await site.admin.networks.update('lan', { domain: 'vm.test' });
  const hv1 = await site.register(1);
  await hv1.report({ reports_guests: true });
  const { secret } = await site.admin.tokens.create({ name: 'user', role: 'admin' });
  const env = { IPPOOL_SERVER: site.url, IPPOOL_TOKEN: secret };
  const piped = (...args: string[]) => ippool(args, { env });
  const run = async (...args: string[]) => {
    const { stdout, stderr } = await ippool(args, { env, columns: 400 });
    return stdout + stderr;
  };
  /** Runs the commands that follow `run: ` in a text. */
  const follow = async (text: string) => {
    for (const line of (/run: (.*?)(?: \(\w+\))?$/m.exec(text)?.[1] ?? assert.fail(text)).split(' && ')) {
      const { code, stderr } = await piped(...line.replaceAll("'", '').split(' ').slice(1));
      assert.equal(code, 0, stderr);
    }
  };
  const narrow = async (...args: string[]) =>
    stripVTControlCharacters((await ippool(args, { env, columns: 80 })).stdout);
  return { ...site, hv1, piped, run, narrow, follow };
}

describe('the names of a VM', () => {
  it('ippool why, vm show, and search find a VM by its name in the hypervisor, its DNS name, an alias, or its PTR name', async (t) => {
    const { admin, hv1, run } = await start(t);
    await hv1.declare(1, { hostname: 'my-vm' });
    await hv1.declare(2, { hostname: 'my-vm2' });
    await admin.vms.update('vm1', { aliases: ['shop'], ptr: 'mail.example.org' });
    for (const name of ['my_vm', 'My VM', 'mý_vm', 'my-vm.vm.test', 'shop', 'SHOP.vm.test.', 'mail.example.org']) {
      assert.match(await run('why', name), /^VM vm1:/m, name);
      assert.match(await run('vm', 'show', name), /^VM vm1:/, name);
      assert.deepEqual((await run('search', name)).match(/10\.9\.0\.[2-6]\b/g), ['10.9.0.2'], name);
      assert.equal((await admin.vms.page({ search: name }, { limit: 9 })).rows.length, 1, name);
    }
    await admin.vms.update('vm2', { aliases: ['shop'] });
    assert.match(await run('why', 'shop.vm.test'), /several VMs \(vm1, vm2\)/);
  });

  it('"vm set --hostname" changes or clears a VM\'s host name, and keeps all of the VM\'s addresses', async (t) => {
    const { admin, piped } = await start(t);
    const nics = [1, 2].map((n) => ({ name: `eth${n}`, ...nicOf(n) }));
    await admin.vms.set(UUID, { hostname: 'web2', aliases: ['www'], nics });
    await admin.allocations.create({
      network: 'lan',
      vm_id: UUID,
      nic: 'vip',
      ip: '10.9.0.6',
      floating: true,
      hostname: 'vip',
    });
    const before = await admin.vms.get(UUID);
    for (const flags of [['--dry-run'], []]) {
      const { code, stderr } = await piped('vm', 'set', 'web2', '--hostname', 'shop2', ...flags);
      assert.deepEqual([code, stderr], [0, '']);
    }
    assert.deepEqual(await admin.vms.get(UUID), { ...before, hostname: 'shop2' });
    assert.match((await piped('vm', 'set', 'web2', '--hostname', 'shop2')).stderr, /not found/);
    await piped('vm', 'set', 'shop2', '--hostname=');
    assert.equal((await admin.vms.get(UUID)).hostname, null);
  });

  it('"vm set" does not change a host name that comes from libvirt, and suggests renaming the libvirt domain or adding a DNS alias', async (t) => {
    const { admin, hv1, piped, follow } = await start(t);
    await hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', hostname: 'web2', nics: [nicOf(1)] });
    await admin.vms.update(UUID, { hostname: 'web2', aliases: ['www'] });
    const { stderr } = await piped('vm', 'set', 'web2', '--hostname', 'shop2');
    assert.match(stderr, new RegExp(`virsh domrename ${UUID} shop2 on hv1`));
    await follow(stderr);
    const { hostname, aliases } = await admin.vms.get(UUID);
    assert.deepEqual([hostname, aliases?.toSorted()], ['web2', ['shop2', 'www']]);
  });

  it('"vm set" refuses to rename a Proxmox guest, and says where to change the name in Proxmox', async (t) => {
    const { hv1, piped } = await start(t);
    await hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', hostname: 'web2', nics: [nicOf(1)] });
    await hv1.report({ inventory: [] });
    const { code, stderr } = await piped('vm', 'set', 'web2', '--hostname', 'shop2');
    assert.equal(code, 2);
    assert.match(stderr, /in Proxmox \(Options > Name.*--aliases shop2/);
  });

  it('a manually entered VM can be renamed, and keeps the new name when its hypervisor starts it', async (t) => {
    const { admin, hv1, piped } = await start(t);
    await admin.vms.set('entered', { hostname: 'web2', nics: [{ name: 'eth0', ...nicOf(1) }] });
    const boot = () => hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', hostname: 'web2', nics: [nicOf(1)] });
    await boot();
    await piped('vm', 'set', 'web2', '--hostname', 'shop2');
    assert.equal((await boot()).vm.hostname, 'shop2');
  });

  it('a VM keeps its addresses if a user mistakes its host name for its ID in "vm set --network", "vm move", or "vm delete"', async (t) => {
    const { admin, hv1, piped, follow } = await start(t);
    await hv1.declare(1, { hostname: 'web2', nics: [nicOf(1), nicOf(2)] });
    const before = await admin.vms.get('vm1');
    for (const line of ['vm set web2 -n lan --hostname shop2', 'vm move web2 --to hv9 --force', 'vm delete web2']) {
      await follow(/^Warning: web2 was taken.*/m.exec((await piped(...line.split(' '))).stderr)?.[0] ?? line);
    }
    assert.equal((await piped('vm', 'set', 'web2', '--aliases', 'www')).code, 1);
    assert.deepEqual(await admin.vms.get('vm1'), before);
    const { stdout, stderr } = await piped('why', 'web2');
    assert.equal(stdout, (await piped('why', 'vm1')).stdout);
    assert.match(stderr, /^Warning: This is VM vm1, .* ID web2 was deleted\n$/);
  });

  it('"ippool why NAME" suggests "vm restore" for a deleted VM, but not for a name that no VM ever had', async (t) => {
    const { admin, hv1, piped } = await start(t);
    await hv1.declare(1, { hostname: 'shop' });
    for (const name of ['nobody', 'shop.other.test', 'No body']) {
      const { code, stdout } = await piped('why', name);
      assert.deepEqual([code, stdout.includes('no such VM'), stdout.includes('restore')], [1, true, false], name);
    }
    await admin.vms.delete('vm1');
    assert.match((await piped('why', 'shop')).stdout, /10\.9\.0\.2 was released.*\n.*ippool vm restore vm1/);
  });

  it('if a manually entered VM has the same name as a running guest, "ippool why" prints working commands to merge the two records', async (t) => {
    const { admin, hv1, run, follow } = await start(t);
    await run('vm', 'set', 'pin1', '--network', 'lan', '--ip', '10.9.0.5', '--hostname', 'pin1');
    await hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', hostname: 'pin1', nics: [nicOf(1)] });
    const name_fault = { name: 'pin1.vm.test', kind: 'shared' } as const;
    const address = { vrf: 'default', ip: '10.9.0.2', mac: macOf(1), guest: 'booting', name_fault } as const;
    await hv1.client.hosts.reportGuests('hv1', { addresses: [address] });
    assert.match(await run('why', UUID), /VM pin1 has the same name\n.*--hostname NAME.*\n.*vm delete pin1/);
    const text = await run('why', 'pin1');
    assert.match(text, new RegExp(`VM ${UUID} on hv1 has the same name`));
    await follow(text);
    assert.equal((await admin.vms.get(UUID)).nics[0]?.addresses[0]?.ip, '10.9.0.5');
  });
});

describe('a second address', () => {
  it('given a VM\'s host name instead of its ID, "ippool allocate" suggests a working command that adds an address to that VM', async (t) => {
    const { admin, hv1, piped, follow } = await start(t);
    const boot = () => hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', hostname: 'web1', nics: [nicOf(1)] });
    await boot();
    await follow(`run: ippool allocate --vm ${UUID} --nic eth0#1 --network lan`);
    await follow((await piped('allocate', '--vm', 'web1', '--network', 'lan')).stderr);
    await boot();
    assert.equal((await admin.vms.get(UUID)).nics.flatMap(({ addresses }) => addresses).length, 3);
    assert.equal((await admin.vms.why(UUID)).broken, null);
  });
});

describe("a guest at its neighbor's address", () => {
  it('if a guest uses another VM\'s address, "ippool why" and "ippool status" name both VMs, but a limited token cannot see who else is involved', async (t) => {
    const { app, admin, hv1, register, clientWith, run, piped } = await start(t);
    await hv1.declare(1);
    await (await register(2)).declare(2);
    await hv1.client.hosts.reportSightings('hv1', {});
    app.pass(40_000);
    const device = { vrf: 'default', ip: '10.9.0.2', mac: macOf(2) };
    await hv1.client.hosts.reportSightings('hv1', { seen: [{ ...device, source: 'neighbor', age: 0 }] });
    assert.match(await run('why', 'vm1'), /VM vm2 on hv2 \(52:.*\) was seen at 10\.9\.0\.2/);
    assert.match(await run('why', 'vm1'), /^Address conflict: VM vm2 /);
    assert.match(await run('why', 'vm2'), /seen at 10\.9\.0\.2, which belongs to VM vm1 on hv1/);

    await admin.drift.summary({});
    const status = await run('status');
    assert.match(status, /Address conflict: 10\.9\.0\.2 is used by VM vm2 on hv2 .* VM vm1 on hv1/);
    assert.doesNotMatch(status, /critical difference/);
    assert.match((await piped('status')).stdout, /ippool has found 1 critical difference in all/);
    const show = ['drift', 'show', /drift show (\S+)/.exec(status)![1]!];
    assert.match((await piped(...show)).stdout, /tenure=/);
    const shown = await run(...show);
    assert.deepEqual([shown.includes('host=hv1'), shown.includes('tenure')], [true, false]);

    const viewer = clientWith((await admin.tokens.create({ name: 'v', role: 'viewer', networks: ['lan'] })).secret);
    assert.doesNotMatch(JSON.stringify([await hv1.client.vms.why('vm1'), await viewer.summary({})]), /vm2|hv2/);
    assert.doesNotMatch(JSON.stringify(await viewer.vms.why('vm2')), /vm1|hv1/);
    app.pass(40_000);
    await hv1.client.hosts.reportSightings('hv1', { gone: [device] });
    assert.doesNotMatch(await run('why', 'vm2'), /belongs to/);
  });
});

describe('the words for people', () => {
  it('"ippool why" mentions neither agents nor dnsmasq for a VM without them in a terminal, and keeps its piped rows', async (t) => {
    const { admin, narrow, piped } = await start(t);
    await admin.networks.add({ name: 'static', cidr: '10.50.0.0/24' });
    await admin.allocations.create({ network: 'static', vm_id: 'plain' });
    const text = await narrow('why', 'plain');
    assert.match(text, /^No problem in ippool's records\.\n\nVM plain:\n.* DHCP +ippool runs no DHCP /s);
    assert.doesNotMatch(text, /dnsmasq|Last seen/);
    assert.match(
      (await piped('why', 'plain')).stdout,
      /^VM plain:\n.*skipped +dnsmasq +ippool runs no DHCP .*\nNo problem in ippool's records\.\n$/s,
    );
  });

  it('"ippool status" says what a critical drift is, in a terminal and in a pipe', async (t) => {
    const { app, admin, hv1, run, piped } = await start(t);
    await hv1.client.hosts.reportSightings('hv1', {});
    app.pass(40_000);
    const device = { vrf: 'default', ip: '10.9.0.5', mac: macOf(9), source: 'neighbor', age: 0 } as const;
    await hv1.client.hosts.reportSightings('hv1', { seen: [device] });
    await admin.drift.summary({});
    assert.match(await run('status'), /error: 10\.9\.0\.5 is used by /);
    assert.match(await run('status', '--check'), /error critical_drift: 10\.9\.0\.5 is used by /);
    assert.match((await piped('status', '--check')).stdout, /critical_drift: 10\.9\.0\.5 is used by /);
  });

  it('a VM that its host no longer lists is "VM not found" in a terminal, and "Missing" in a pipe', async (t) => {
    const { admin, run, piped } = await start(t);
    await admin.allocations.create({ network: 'lan', vm_id: 'gone', host: 'hv9', ip: '10.9.0.4' });
    await admin.reconcile({ host: 'hv9', live: [], allow_empty: true, dry_run: false });
    for (const command of [['list'], ['vm', 'list'], ['show', '10.9.0.4']]) {
      assert.match(await run(...command), /VM not found/);
    }
    assert.match((await piped('show', '10.9.0.4')).stdout, /Missing: +since/);
  });

  it('the hints of "ippool why" and the network names in "host list" appear in a terminal, but not in piped standard output', async (t) => {
    const { admin, hv1, run, piped } = await start(t);
    await hv1.declare(1);
    const address = { vrf: 'default', ip: '10.9.0.2', mac: macOf(1), guest: 'running', lease: 'current' } as const;
    await hv1.client.hosts.reportGuests('hv1', { addresses: [address] });
    assert.match(
      await run('why', 'vm1'),
      /^No problem found\. Could not check: Last seen\.\n.*ippool's part is in order\..* run ippool why vm1 as root on hv1/s,
    );
    assert.match((await piped('why', 'vm1')).stderr, /^ippool's part is in order\. .* as root on hv1/);
    assert.match((await piped('why', 'vm1')).stdout, /\nNo problem found\. Could not check: Last seen\.\n$/);
    for (const [name, cidr] of Object.entries({ a: 'fd00::/64', b: '10.10.0.0/24' })) {
      await admin.networks.add({ name, cidr, unique_mac: true });
    }
    await hv1.report({ bindings: [{ networks: ['a', 'b', 'lan'] }] });
    for (const command of ['status', 'stats']) {
      assert.doesNotMatch(await run(command), /e\+19/);
      assert.match((await piped(command)).stdout, /1\.8e\+19/);
    }
    for (const args of [['list'], ['show', 'hv1']]) {
      assert.match(await run('host', ...args), /lan 10\.9\.0\.0\/29, b 10\.10\.0\.0\/24, a fd00/);
      assert.doesNotMatch((await piped('host', ...args)).stdout, /lan/);
    }
  });

  it('in a terminal, the commands that "ippool why" suggests use a VM\'s name instead of its UUID, unless the name is ambiguous', async (t) => {
    const { admin, hv1, run, piped } = await start(t);
    const nics = (number: number) => [{ name: 'eth0', ...nicOf(number) }];
    await admin.vms.set(UUID, { hostname: 'web1', host: 'hvv1', nics: nics(1) });
    assert.match(await run('why', 'web1'), new RegExp(`\nVM web1 \\(${UUID}\\):.*ippool vm move web1 --to hv1`, 's'));
    assert.match((await piped('why', 'web1')).stdout, new RegExp(`^VM ${UUID}:.*ippool vm move ${UUID} `, 's'));
    await admin.vms.set('twin', { hostname: 'web1', nics: nics(2) });
    assert.match(await run('why', UUID), new RegExp(`ippool vm move ${UUID} `));

    // The token of a host does not see the other VM.
    await admin.vms.move(UUID, { host: 'hv1', force: true });
    const names = new AdvisedNames(hv1.client);
    assert.equal(await names.apply(`ippool vm move ${UUID}`), `ippool vm move ${UUID}`);
  });

  it('"ippool why" stops reporting a VM\'s refused start as a current problem once the VM has started successfully', async (t) => {
    const { app, hv1, piped } = await start(t);
    await hv1.declare(1);
    app.pass(1000);
    await hv1.client.hosts.reportGuests('hv1', { refusals: [{ vm_id: 'vm1', macs: [], text: 'No dnsmasq', age: 0 }] });
    assert.match((await piped('why', 'vm1')).stdout, /broken +Start/);
    app.pass(1000);
    await hv1.declare(1, {}, (await hv1.get(1)).epoch);
    const { code, stdout } = await piped('why', 'vm1');
    assert.match(stdout, /Latest refused start \(past: .*No dnsmasq/);
    assert.equal(code, 0);
  });

  it('"network resize" prints a follow-up command that runs successfully as printed', async (t) => {
    const { hv1, run, follow } = await start(t);
    await hv1.report({ subnets: [{ vrf: 'default', cidr: '10.9.0.0/29', needs: [] }] });
    await follow(await run('network', 'resize', '10.9.0.0/29', '--cidr', '10.9.0.0/28'));
  });
});

describe('a terminal of 80 columns', () => {
  it('in an 80-column terminal, "ippool why" explains how a problem affects the guest, and prints the suggested command on one line', async (t) => {
    const { admin, narrow, piped } = await start(t);
    await admin.vms.set('reports', { host: 'hvv1', nics: [{ name: 'eth0', ...nicOf(1) }] });
    const text = await narrow('why', 'reports');
    assert.match(text, /^ +ippool vm move reports --to hv1 --force --from hvv1$/m);
    assert.match(
      text,
      /^No agent has registered as hvv1\. The address is allocated, but may not reach\sthe\sguest\.\n\nVM /,
    );
    assert.match((await piped('why', 'reports')).stdout, /\nNo agent has registered as hvv1\. The address .*\n$/);
    const table = await narrow('check', '--severity', 'info');
    assert.match(table, /^ {10}.*under that name$/m);
    assert.doesNotMatch(table, /….|^.{81}/m);
    assert.doesNotMatch(await narrow('host', 'list'), /Held/);
    assert.match((await piped('host', 'list')).stdout, /Held/);
  });

  it('"ippool list --sort seen" puts addresses that were never seen in use at the top', async (t) => {
    const { hv1, narrow, piped } = await start(t);
    await hv1.declare(1);
    await hv1.declare(2);
    const seen = [{ vrf: 'default', ip: '10.9.0.2', mac: macOf(1), source: 'neighbor', age: 0 }] as const;
    await hv1.client.hosts.reportSightings('hv1', { seen });
    assert.match(await narrow('list', '--seen', '--sort', 'seen'), /10\.9\.0\.3 .* never\n.*10\.9\.0\.2 .* \d+\w ago /);
    assert.match((await piped('list', '--sort', 'last_seen')).stdout, /\n10\.9\.0\.2 .*\n10\.9\.0\.3 /);
  });
});
