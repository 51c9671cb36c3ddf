import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { VmsClient } from '../../src/client/vms.ts';
import { macOf, nicOf, startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

const UUID = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';
const IPS = ['10.9.0.2', '10.9.0.3'];

/** A site on which the guest UUID has NICs on hv1. With `declaredAs`, the guest is linked to a VM that has that ID. */
async function start(t: TestContext, { count = 1, guest = 'running', declaredAs = '' } = {}) {
  const site = await startSite(t);
  const { admin } = site;
  const hv1 = await site.register(1);
  await hv1.report({ reports_guests: true });

  const ips = IPS.slice(0, count);
  const nics = ips.map((_, index) => nicOf(index + 1));
  if (declaredAs) {
    await admin.vms.set(declaredAs, { hostname: 'web1', nics: nics.map((nic, at) => ({ name: `eth${at}`, ...nic })) });
  }
  await hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', hostname: 'web1', nics });
  await admin.vms.update(declaredAs || UUID, { aliases: ['shop'] });
  const addresses = ips.map((ip, index) => ({ vrf: 'default', ip, mac: macOf(index + 1), guest }));
  await hv1.client.hosts.reportGuests('hv1', { addresses });

  const { secret } = await admin.tokens.create({ name: 'user', role: 'admin' });
  const env = { IPPOOL_SERVER: site.url, IPPOOL_TOKEN: secret };
  const run = (line: string, options = {}) => ippool(line.replaceAll("'", '').split(' '), { env, ...options });
  /** What hv1's dnsmasq serves. */
  const served = async () => new Set((await hv1.client.hosts.getVm('hv1', UUID)).dhcp);
  /** Runs the commands that a warning advises. */
  const undo = async (stderr: string) => {
    const [, line] = /^Warning: The guest of VM \S+ still runs.* run: (.*)\n$/.exec(stderr) ?? assert.fail(stderr);
    for (const command of line.split(' && ')) {
      const outcome = await run(command.replace(/^ippool /, ''));
      assert.equal(outcome.code, 0, `${command}: ${outcome.stderr}`);
    }
  };
  const spans = async () => {
    const { rows } = await admin.allocations.page({ vm_id: UUID }, { limit: 10 });
    return rows.map(({ ip, end_ip, prefix }) => [ip, end_ip, prefix]);
  };
  return { admin, run, served, undo, spans };
}

describe('releasing the addresses of a running guest', () => {
  const CASES = [
    [`release --vm ${UUID}`, { count: 1 }],
    [`release --vm ${UUID}`, { count: 2 }],
    [`release ${IPS[0]}`, { count: 2 }],
    [`release ${IPS[1]}`, { count: 2, declaredAs: 'declared' }],
    ['release --vm declared', { count: 2, declaredAs: 'declared' }],
    [`vm delete ${UUID}`, { count: 2 }],
  ] as const;
  for (const [line, vm] of CASES) {
    it(`"${line}" warns that a guest with ${vm.count === 1 ? 'one NIC' : 'two NICs'} still runs, and the advised command undoes the release`, async (t) => {
      const { run, served, undo } = await start(t, vm);
      const before = await served();
      assert.equal(before.size, vm.count);

      const { code, stdout, stderr } = await run(line);
      assert.equal(code, 0);
      assert.match(stdout, /^(?:(?:IP \S+ released|VM \S+ deleted) successfully\.\n)+$/);
      assert.notDeepEqual(await served(), before);

      await undo(stderr);
      assert.deepEqual(await served(), before);
    });
  }

  for (const line of [`release --vm ${UUID}`, `release 10.9.0.5 ${IPS[0]}`]) {
    it(`after "${line}", vm restore also brings back an address that a user has added`, async (t) => {
      const { run, undo, spans } = await start(t);
      assert.equal((await run(`allocate --vm ${UUID} --nic extra --ip 10.9.0.5`)).code, 0);
      const before = await spans();

      const { stderr } = await run(line);
      assert.match(stderr, /run: ippool vm restore/);
      await undo(stderr);
      assert.deepEqual(await spans(), before);
    });
  }

  for (const [kind, flags] of [
    ['range', '--ip 10.9.0.3 --count 4'],
    ['prefix', '--network six --ip fd00:9:0:4:: --prefix-length 64'],
  ]) {
    it(`the advised command takes back a whole ${kind}`, async (t) => {
      const { admin, run, undo, spans } = await start(t);
      await admin.networks.add({ cidr: 'fd00:9::/48', name: 'six' });
      assert.equal((await run(`allocate --vm ${UUID} --nic extra --host hv1 ${flags}`)).code, 0);
      const before = await spans();

      const { stderr } = await run(`release --vm ${UUID} --nic extra`);
      await undo(stderr);
      assert.deepEqual(await spans(), before);
    });
  }

  it('release does not try a restore, which would count against the rate limit for allocations', async (t) => {
    const { run } = await start(t);
    const restore = t.mock.method(VmsClient.prototype, 'restore');
    assert.match((await run(`release --vm ${UUID}`)).stderr, /run: ippool vm restore/);
    assert.equal(restore.mock.callCount(), 0);
  });

  it('vm delete goes on without a warning if it cannot learn within 5 seconds whether the guest runs', async (t) => {
    const { run } = await start(t);
    t.mock.method(AbortSignal, 'timeout', (ms: number) =>
      ms <= 5000 ? AbortSignal.abort() : new AbortController().signal,
    );
    const { code, stderr } = await run(`vm delete ${UUID}`);
    assert.deepEqual([code, stderr], [0, '']);
  });

  it('release and vm delete do not warn if the guest is stopped', async (t) => {
    for (const line of [`release --vm ${UUID}`, `vm delete ${UUID}`]) {
      const { run } = await start(t, { guest: 'stopped' });
      const { code, stderr } = await run(line);
      assert.deepEqual([code, stderr], [0, '']);
    }
  });

  it("given an allocation's ID, release prints the address on a terminal, and the ID in a pipe", async (t) => {
    const { admin, run } = await start(t, { count: 2, guest: 'stopped' });
    const [first, second] = (await admin.allocations.page({ vm_id: UUID }, { limit: 2 })).rows;
    assert.equal((await run(`release ${first.id}`, { columns: 80 })).stdout, `IP ${first.ip} released successfully.\n`);
    assert.equal((await run(`release ${second.id}`)).stdout, `IP ${second.id} released successfully.\n`);
  });
});

describe('ippool release --vm', () => {
  it('"release --vm" frees all addresses of a VM, but not those of its namesake in another VRF', async (t) => {
    const { run } = await start(t);
    await run('network add 10.8.0.0/24 --name blue --vrf blue');
    for (const flags of ['--ip 10.9.0.5', '--ip 10.9.0.6 --nic eth1', '--ip 10.8.0.5 --network blue']) {
      assert.equal((await run(`allocate --vm web ${flags}`)).stderr, '');
    }

    const { stdout } = await run('release --vm web');
    assert.equal(stdout, 'IP 10.9.0.5 released successfully.\nIP 10.9.0.6 released successfully.\n');
    assert.equal((await run('release --vm web --vrf blue')).stdout, 'IP 10.8.0.5 released successfully.\n');
  });
});
