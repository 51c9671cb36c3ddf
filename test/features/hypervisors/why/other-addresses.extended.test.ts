// What `why` and `status` say about a guest that uses another address than its own.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { ippool } from '../../../cli/in-process.ts';
import { machineOf, macOf, nicOf, startSite } from '../hosts/site.ts';

const UUID = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';
const GUEST = { vrf: 'default', ip: '10.1.0.100', mac: macOf(1), guest: 'running', lease: 'never' } as const;
const leased = (ip: string) => ({ other_lease: { server: '10.1.0.1', ip } });

/** The guest web1 runs on hv1, in a network whose range is .100 to .199. */
async function start(t: TestContext, store = new MemoryStore()) {
  const site = await startSite(t, { store });
  const { app, admin } = site;
  const shape = { cidr: '10.1.0.0/24', gateway: '10.1.0.1', ranges: ['10.1.0.100-10.1.0.199'] };
  await admin.networks.add({ name: 'office', ...shape, strategy: 'lowest', unique_mac: true });
  const hv1 = await site.register(1, { networks: ['office'], identity: machineOf(1) });
  const { hosts } = hv1.client;
  const report = (filter: object[] = [], keep_dhcp = false) =>
    hv1.report({ reports_guests: true, filter, settings: [{ binding: 0, filter: 'report', keep_dhcp }] });
  await report();
  await hosts.declareVm('hv1', UUID, { reason: 'start', hostname: 'web1', nics: [nicOf(1, 'office')] });
  const env = {
    IPPOOL_SERVER: site.url,
    IPPOOL_TOKEN: (await admin.tokens.create({ name: 'u', role: 'admin' })).secret,
  };
  const run = async (line: string, columns?: number) => {
    const { code, stdout } = await ippool(line.replaceAll("'", '').split(' '), { env, columns });
    return `${stdout}exit ${code}`;
  };
  return {
    ...site,
    hv1,
    run,
    report,
    tell: (state: object) => hosts.reportGuests('hv1', { addresses: [{ ...GUEST, ...state }] }),
    /** Reports that the guest has used an address. */
    catchAt: (ip: string, more = {}) =>
      report([{ vm_id: UUID, kind: 'address', vrf: 'default', mac: macOf(1), ip, blocked: true, ...more }]),
    see: async (ip: string, mac: string) => {
      await hosts.reportSightings('hv1', {});
      app.pass(30_000);
      await hosts.reportSightings('hv1', { seen: [{ vrf: 'default', ip, mac, source: 'neighbor', age: 0 }] });
    },
    /** Runs the command that a text advises. */
    follow: async (text: string, pattern: RegExp) =>
      assert.match(await run((pattern.exec(text) ?? assert.fail(text))[1]), /exit 0$/),
  };
}

describe('a lease of another DHCP server', () => {
  it('"ippool why" and "ippool status" report that a guest got its lease from a DHCP server other than ippool\'s, and suggest a fix', async (t) => {
    const { admin, hv1, run, tell, report } = await start(t);
    await tell({ ...leased('10.1.0.97'), answer: null });
    const cause = 'should have 10.1.0.100, but the DHCP server 10.1.0.1 gave it 10.1.0.97';
    assert.match(
      await run('why web1'),
      new RegExp(`broken +Lease +The guest ${cause}\n.*libvirt --keep-dhcp on hv1.*exit 1`, 's'),
    );
    assert.match(
      await run('status', 400),
      new RegExp(`VM web1 on hv1 ${cause}.*--keep-dhcp.*\n +→ ippool why web1\nexit 0`),
    );
    assert.match(JSON.stringify(await hv1.client.vms.why(UUID)), new RegExp(cause));
    await report([], true);
    assert.match(await run('why web1'), /has --keep-dhcp.*stop and start the VM/);
    await admin.filterExemptions.add(UUID);
    assert.match(await run('why web1'), /leaves exempt VMs alone/);
    await admin.vms.delete(UUID);
    assert.doesNotMatch(await run('status'), /gave it/);
  });

  it('if a guest is blocked for using an address that another DHCP server gave it, "ippool why" blames that server, not the guest', async (t) => {
    const { run, tell, catchAt } = await start(t);
    await tell(leased('10.1.0.150'));
    await catchAt('10.1.0.150');
    const why = await run('why web1');
    const status = await run('status');
    assert.match(why, /blocked it\. The DHCP server 10\.1\.0\.1 gave it 10\.1\.0\.150\n.*--keep-dhcp/);
    assert.doesNotMatch(why + status, /Remove that address|exemption/);
    assert.equal(status.match(/10\.1\.0\.150/g)?.length, 1);
  });

  it('"ippool why" reports no fault for a lease from another DHCP server if the guest also answers at the address from ippool', async (t) => {
    const { run, tell } = await start(t);
    await tell({ ...leased('10.1.0.97'), answer: macOf(1) });
    assert.match(await run('why web1'), /exit 0$/);
    assert.doesNotMatch(await run('status'), /gave it/);
  });

  it('if a guest uses a wrong address of unknown origin, "ippool why" mentions a second DHCP server only as a possible cause', async (t) => {
    const { run, tell, see } = await start(t);
    await tell({ answer: null });
    await see('10.1.0.97', macOf(1));
    const text = await run('why web1');
    assert.match(text, /The guest was seen at 10\.1\.0\.97 .*\n.*If it comes from another DHCP server: .*--keep-dhcp/);
    assert.doesNotMatch(text, /gave it/);
  });
});

describe('a stray router', () => {
  it('status --check advises unplugging a DHCP server outside the network, and passes once the guest has restarted', async (t) => {
    const { admin, run, tell } = await start(t);
    await tell({ other_lease: { server: '192.168.1.1', ip: '192.168.1.164' }, answer: null });
    for (const ranges of [['10.1.0.100-10.1.0.199'], ['10.1.0.150-10.1.0.199']]) {
      await admin.networks.update('office', { ranges, keep_allocations: true });
      assert.match(
        await run('status --check', 400),
        /192\.168\.1\.1 gave it 192\.168\.1\.164\n +→ That server is outside 10\.1\.0\.0\/24.* unplug it.*\nexit 1$/,
      );
    }
    await tell({ lease: 'current' });
    assert.equal(await run('status --check'), 'exit 0');
  });

  it("a DHCP server outside the network that leases the network's own addresses, as through a relay, is no stray router", async (t) => {
    const { run, tell } = await start(t);
    await tell({ other_lease: { server: '10.200.0.1', ip: '10.1.0.97' }, answer: null });
    assert.match(await run('status --check', 400), /→ Run ippool setup libvirt --keep-dhcp/);
  });
});

describe('a guest that does not answer', () => {
  const SILENT = { lease: 'earlier', answer: null };
  async function startSilent(t: TestContext) {
    const site = await start(t);
    const checkAfter = async (minutes: number, report: () => Promise<unknown> = site.report) => {
      site.app.pass(minutes * 60_000);
      await report();
      return site.run('status --check', 400);
    };
    return { ...site, checkAfter };
  }

  it('status --check warns of a guest that has leased its address and is silent for ten minutes, until it leases again', async (t) => {
    const { run, tell, checkAfter } = await startSilent(t);
    await tell(SILENT);
    assert.equal(await checkAfter(9), 'exit 0');
    assert.match(
      await checkAfter(1),
      /^warning guest_silent: VM web1 on hv1: .* not answered at 10\.1\.0\.100 .*\n +→ Open its console.*\nexit 1$/,
    );
    assert.match(await run('why web1'), /broken +Lease +The guest is running, but has not answered/);
    assert.equal(await run('status --check --ignore guest_silent'), 'exit 0');
    await tell({ lease: 'current' });
    assert.equal(await checkAfter(0), 'exit 0');
  });

  for (const [what, state] of [
    ['whose lease has ended meanwhile', { lease: 'never' }],
    ["that has its address from the router's DHCP server", { lease: 'none', external: true }],
  ] as const) {
    it(`status --check warns of a silent guest ${what}, if an agent has seen it at its address`, async (t) => {
      const { see, tell, checkAfter } = await startSilent(t);
      await see('10.1.0.100', macOf(1));
      await tell(SILENT);
      assert.equal(await checkAfter(6), 'exit 0');
      await tell({ ...state, answer: null });
      assert.match(await checkAfter(4), /^warning guest_silent/);
    });
  }

  for (const [what, state] of [
    ['leased', { lease: 'current' }],
    ['answered a probe at', { lease: 'none', answer: macOf(1) }],
  ] as const) {
    it(`status --check warns of a silent guest without a lease that has ${what} its address before a restart`, async (t) => {
      const { tell, checkAfter } = await startSilent(t);
      await tell(state);
      await tell({ guest: 'stopped', lease: undefined });
      await tell({ lease: 'never', answer: null });
      assert.match(await checkAfter(10), /^warning guest_silent/);
    });
  }

  for (const [what, state] of [
    ['restarts', { guest: 'booting', lease: undefined }],
    ['answers between two reboots', { lease: 'earlier', answer: macOf(1) }],
    ['is paused', { lease: 'earlier' }],
  ] as const) {
    it(`the ten minutes of silence begin again if the guest ${what}`, async (t) => {
      const { tell, checkAfter } = await startSilent(t);
      await tell(SILENT);
      assert.equal(await checkAfter(9), 'exit 0');
      await tell(state);
      assert.equal(await checkAfter(60), 'exit 0');
      await tell(SILENT);
      assert.equal(await checkAfter(9), 'exit 0');
    });
  }

  it('a silent guest stays a note on Proxmox, which cannot see a pause', async (t) => {
    const { hv1, tell, checkAfter } = await startSilent(t);
    await tell(SILENT);
    const report = { bindings: [{ networks: ['office'] }], reports_guests: true };
    assert.match(await checkAfter(60, () => hv1.report(report)), /^warning guest_silent/);
    assert.equal(await checkAfter(0, () => hv1.report({ ...report, inventory: [] })), 'exit 0');
    assert.equal(await checkAfter(60, () => hv1.report(report)), 'exit 0', 'an omitted inventory is unchanged');
  });

  it('a guest that has never answered stays a note, whose advice finds its real address', async (t) => {
    const { run, see, tell, report, follow, checkAfter } = await startSilent(t);
    await tell({ answer: null });
    assert.equal(await checkAfter(60), 'exit 0');
    assert.match(await run('status', 600), /note: VM web1 on hv1: .* run ippool sweep on hv1/);
    await see('10.1.0.32', macOf(1));
    await report();
    await follow(await run('status --check', 600), /run: ippool (vm set \S+ --ip 10\.1\.0\.32 --replace)/);
    assert.equal(await checkAfter(0), 'exit 0');
  });
});

describe('a VM that migrates to a host without ippool', () => {
  async function migrate(t: TestContext, mac = macOf(1)) {
    const site = await start(t);
    await site.admin.networks.update('office', { sticky_seconds: 3600 });
    await site.hv1.client.hosts.releaseVm('hv1', UUID);
    await site.see('10.1.0.100', mac);
    await site.admin.drift.summary({});
    return site;
  }

  it('status --check names the VM instead of counting a drift, and passes when its new host has joined', async (t) => {
    const { run, register } = await migrate(t);
    const printed = await run('status --check', 400);
    assert.match(printed, /^error critical_drift: VM web1 has left hv1, .*10\.1\.0\.100.*\n +→ .* join: .*\nexit 1$/);
    assert.equal(await run('status --check --ignore critical_drift'), 'exit 0');
    const [, advised] = /: ippool (host add HOST .*)/.exec(printed) ?? assert.fail(printed);
    assert.match(await run(`${advised.replace('HOST', 'hv2')} --url https://ippool.example.com`), /--join .*exit 0$/s);
    const { client } = await register(2, { networks: ['office'] });
    const { dhcp } = await client.hosts.declareVm('hv2', UUID, { reason: 'attach', nics: [nicOf(1, 'office')] });
    assert.deepEqual([dhcp[0].ip, await run('status --check')], ['10.1.0.100', 'exit 0']);
  });

  it('status --check passes if the drift of a VM that has left is ignored', async (t) => {
    const { admin, run } = await migrate(t);
    const [, id] = /"id": ?"([^"]+)"/.exec(await run('drift list --json')) ?? assert.fail();
    assert.match(await run(`drift ignore ${id} --reason moved --until 7d`), /exit 0$/);
    assert.deepEqual([await run('status --check'), (await admin.summary()).vm_problems], ['exit 0', []]);
  });

  it("another device at a released address is not taken for the address's former VM", async (t) => {
    const { run } = await migrate(t, macOf(7));
    assert.match(await run('status --check', 400), /^error critical_drift: 10\.1\.0\.100 is used by /);
  });
});

describe('an address outside the range', () => {
  const OUTSIDE = { ip: '10.1.0.37', external: true };
  async function startOutside(t: TestContext) {
    const site = await start(t);
    await site.report([], true);
    await site.admin.vms.replaceAddresses(UUID, { ips: [OUTSIDE.ip] });
    return site;
  }

  it('"ippool why" expects no DHCP lease from ippool for a VM whose address is outside the network\'s allocation ranges', async (t) => {
    const { run, tell } = await startOutside(t);
    for (const state of [leased(OUTSIDE.ip), { answer: macOf(1) }, { answer: null }, {}, { lease: 'earlier' }]) {
      await tell({ ...OUTSIDE, ...state });
      assert.match(await run('why web1'), /ok +dnsmasq +Leaves 10\.1\.0\.37 .*exit 0$/s, JSON.stringify(state));
      assert.match(await run('status'), /Nothing needs attention/);
    }
  });

  it('"ippool why" advises recording a VM\'s new address if an external DHCP server assigned it and a different device has the old address', async (t) => {
    const { admin, run, tell, see, follow } = await startOutside(t);
    await tell({ ...OUTSIDE, guest: 'stopped', lease: undefined });
    await see(OUTSIDE.ip, macOf(9));
    assert.match(await run('why web1'), /skipped +Last seen +Another device.*exit 0$/s);
    await tell({ ...OUTSIDE, ...leased('10.1.0.38') });
    await follow(await run('why web1'), /record the new address: ippool (.*)/);
    assert.equal((await admin.vms.get(UUID)).nics[0].addresses[0].ip, '10.1.0.38');
  });

  it('"ippool status" prints a working command to record the new IP that another DHCP server gave a VM', async (t) => {
    const { admin, run, tell, see, follow } = await startOutside(t);
    await tell({ ...OUTSIDE, guest: 'stopped', lease: undefined });
    await see(OUTSIDE.ip, macOf(9));
    await tell({ ...OUTSIDE, ...leased('10.1.0.38') });
    const command = `ippool vm set ${UUID} --ip 10.1.0.38 --replace`;
    const [lease] = (await admin.hosts.get('hv1')).wrong_leases ?? [];
    assert.ok(lease.text.endsWith(`Or record the new address: ${command}`), lease.text);
    assert.equal(lease.command, command);
    assert.match(await run('status'), new RegExp(`new\\s+address\\s+→ ${command}\n`));
    await follow(await run('status', 80), /→ ippool (vm set web1 .*)/);
    assert.equal((await admin.vms.get(UUID)).nics[0].addresses[0].ip, '10.1.0.38');
    assert.match(await run('status'), /Nothing needs attention/);
  });
});

describe('the use of a wrong address', () => {
  for (const witness of ['the filter', 'a sighting']) {
    it(`"ippool why" advises giving a VM its former address back if ${witness} shows that the guest still uses it`, async (t) => {
      const { admin, hv1, run, tell, catchAt, see, follow } = await start(t);
      await hv1.client.hosts.releaseVm('hv1', UUID);
      await admin.vms.set(UUID, {
        hostname: 'web1',
        host: 'hv1',
        nics: [{ name: 'eth0', ...nicOf(1, 'office'), ips: ['10.1.0.120'] }],
      });
      await tell({ ip: '10.1.0.120', answer: null });
      await (witness === 'the filter' ? catchAt(GUEST.ip) : see(GUEST.ip, macOf(1)));
      await follow(await run('why web1'), /The VM had 10\.1\.0\.100 before.* to the VM: ippool (.*)/);
      assert.equal((await admin.vms.get(UUID)).nics[0].addresses[0].ip, GUEST.ip);
    });
  }

  it('if a guest uses an address that is not allocated to it, "ippool why" prints working commands to allocate a floating address or a range', async (t) => {
    const { run, catchAt, follow } = await start(t);
    await catchAt('10.1.0.150');
    const text = await run('why web1');
    assert.doesNotMatch(text, /had 10\.1\.0\.150 before/);
    await follow(text, /ippool (allocate .*? --floating)/);
    await follow(text.replace('FIRST', '10.1.0.160').replace('SIZE', '8'), /MetalLB.*?ippool (allocate .*? --count 8)/);
  });

  it('"ippool why" distinguishes a VM named web1 from a separate VM with the ID web1', async (t) => {
    const { admin, run, catchAt, follow } = await start(t);
    await run('allocate --vm web1 --network office --ip 10.1.0.150');
    await catchAt('10.1.0.150');
    assert.match(
      await run('why web1'),
      /VM web1 on hv1 used 10\.1\.0\.150, which belongs to a separate VM with the ID web1/,
    );
    assert.match(await run('why web1'), /add 10\.1\.0\.150 to the guest with ippool allocation claim/);
    await follow(await run(`why ${UUID}`), /To give it to the guest, run: ippool (.*)/);
    assert.equal((await admin.vms.get(UUID)).nics[0].addresses.length, 2);
  });

  it('"ippool why" stops reporting a fault once a guest no longer sends packets from a wrong address', async (t) => {
    const { run, catchAt } = await start(t);
    await catchAt('10.1.0.150');
    assert.match(await run('why web1'), /exit 1$/);
    await catchAt('10.1.0.150', { past: true });
    assert.match(await run('why web1'), /unknown +Last seen +Past: .*exit 0$/s);
  });

  it("a host's report that a guest uses a wrong address is ignored if the VM or address is outside the host's networks", async (t) => {
    const { admin, register, run } = await start(t);
    const hv2 = await register(2);
    const finding = { vm_id: UUID, kind: 'address', vrf: 'default', mac: macOf(1), ip: '10.9.0.5', blocked: false };
    await hv2.report({ filter: [finding, { ...finding, vm_id: 'clone', ip: GUEST.ip }] });
    assert.doesNotMatch(await run('why web1'), /port filter/);
    assert.deepEqual(
      (await admin.hosts.get('hv2')).filter_findings?.map(({ vm_id }) => vm_id),
      ['clone'],
    );
  });
});

describe('a conflict that an agent has seen', () => {
  it('"ippool why" reports an address conflict as over once the conflicting device has not been seen for two minutes', async (t) => {
    const { app, run, see, report } = await start(t);
    for (let round = 0; round < 6; round++) await see(GUEST.ip, macOf(9));
    await report();
    assert.match(await run('why web1'), /broken +Last seen +Another device/);
    app.pass(120_000);
    await report();
    assert.match(await run('why web1'), /unknown +Last seen +Past \(2 min ago\): Another device.*exit 0$/s);
    await report([{ vm_id: 'clone', kind: 'address', vrf: 'default', mac: macOf(9), ip: GUEST.ip, blocked: false }]);
    assert.doesNotMatch(await run('why web1'), /Past/);
  });

  it('an address conflict is still shown as ongoing while the host that reported it is offline', async (t) => {
    const { app, run, register, report } = await start(t);
    const hv2 = await register(2, { networks: ['office'] });
    await hv2.client.hosts.reportSightings('hv2', {});
    app.pass(30_000);
    const seen = [{ vrf: 'default', ip: GUEST.ip, mac: macOf(9), source: 'neighbor', age: 0 }];
    await hv2.client.hosts.reportSightings('hv2', { seen });
    app.pass(600_000);
    await report();
    assert.match(await run('drift list'), /critical/);
    assert.match(await run('why web1'), /broken +Last seen +Another device.*10 min ago.* is offline.*exit 1$/s);
    await hv2.report();
    assert.match(await run('why web1'), /Past \(10 min ago\).*exit 0$/s);
  });

  it('repeated reports of a long-lasting address conflict are stored only every few minutes, but it is still shown as ongoing', async (t) => {
    const { app, run, see, report } = await start(t);
    const storedAt = new Set<number>();
    for (let round = 0; round < 240; round++) {
      await see(GUEST.ip, macOf(9));
      for (const { seen_at } of app.observed.sightedAt('default', GUEST.ip)) if (round >= 120) storedAt.add(seen_at);
    }
    assert.ok(storedAt.size <= 13, `${storedAt.size} records in the second hour`);
    const whyAfter = async (ms: number) => {
      app.pass(Math.max(...storedAt) + ms - app.clock.now);
      await report();
      return run('why web1');
    };
    assert.match(await whyAfter(390_000), /broken +Last seen +Another device/);
    assert.match(await whyAfter(420_000), /Past \(7 min ago\)/);
  });

  it('"ippool why" reports that an address conflict between two VMs is over when the guest that used the wrong address stops', async (t) => {
    const { hv1, run, see, tell } = await start(t);
    await hv1.declare(2, { nics: [nicOf(2, 'office')] });
    await see(GUEST.ip, macOf(2));
    for (const name of ['web1', 'vm2']) assert.match(await run(`why ${name}`), /broken +Last seen/);
    await tell({ ip: '10.1.0.101', mac: macOf(2), guest: 'stopped', lease: undefined });
    for (const name of ['web1', 'vm2']) assert.match(await run(`why ${name}`), /Past .* has stopped since.*exit 0$/s);
  });
});
