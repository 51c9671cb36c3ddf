// The alarm for an address conflict lasts as long as the conflict, unless an operator accepts it.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { DAY_MS } from '../../src/base/time-units.ts';
import { macOf, startSite } from '../features/hypervisors/hosts/site.ts';
import { seen, startObservedSite } from '../features/hypervisors/sightings/site.ts';
import { observeLease } from '../support/observe-lease.ts';
import { ippool } from './in-process.ts';

const LAPTOP = 7;

/** A laptop answers at 10.9.0.2, the address of vm1. */
async function start(t: TestContext) {
  const site = await startObservedSite(t);
  const { admin, hv1, hv2 } = site;
  await hv1.declare(1);
  await hv1.see(seen(2, LAPTOP));
  await Promise.all([hv1.report(), hv2.report()]);
  const { secret } = await admin.tokens.create({ name: 'u', role: 'admin' });
  const env = { IPPOOL_SERVER: site.url, IPPOOL_TOKEN: secret };
  const run = (line: string, columns?: number) => ippool(line.split(' '), { env, columns });
  const id = (await run('drift list -o name')).stdout.trim();
  const check = async () => (await run('status --check')).code;
  assert.equal(await check(), 1);
  return { ...site, run, id, check };
}

describe('an address conflict', () => {
  it('drift decline does not end the alarm', async (t) => {
    const { run, id, drift } = await start(t);
    assert.match((await run(`drift decline ${id} --apply`)).stdout, /does not end the conflict/);
    assert.deepEqual(await drift(), ['critical mac_mismatch 10.9.0.2', 'info declined 10.9.0.2']);
    const { code, stdout } = await run('status --check');
    assert.equal(code, 1);
    assert.match(stdout, /10\.9\.0\.2/);
  });

  it("drift adopt does not give the VM the laptop's MAC, and drift show has the remedy of why", async (t) => {
    const { run, id, admin } = await start(t);
    await run('drift adopt --apply');
    const refused = await run(`drift adopt ${id} --apply`);
    assert.equal(refused.code, 1);
    assert.match(refused.stdout, /the owner may still use 10\.9\.0\.2/);
    assert.equal((await admin.vms.get('vm1')).nics[0]?.mac, macOf(1));
    const shown = (await run(`drift show ${id}`)).stdout;
    const remedies = Array.from(shown.matchAll(/Remedy: +(.*)\. See: ippool why vm1|Remedy/g), ([, words]) => words);
    assert.equal(remedies.length, 1, shown);
    assert.ok((await run('why vm1')).stdout.includes(remedies[0] ?? assert.fail(shown)));
  });

  it('drift ignore makes every view show the conflict as accepted, until it expires', async (t) => {
    const { run, id, check, admin, app, hv1, hv2 } = await start(t);
    const states = async () => {
      const lists = await Promise.all(['vm list', 'list'].map((line) => run(line, 120)));
      const { address_conflicts = [], accepted_conflicts = [] } = await admin.summary({});
      return [
        ...lists.map(({ stdout }) => /conflict|accepted/.exec(stdout)?.[0]),
        address_conflicts.length,
        accepted_conflicts.length,
      ];
    };
    const until = new Date(app.clock.now + DAY_MS / 2).toISOString();
    await admin.drift.ignore(id, { reason: 'a test of failover', until });
    assert.deepEqual(await states(), ['accepted', 'accepted', 0, 1]);
    for (const line of ['show 10.9.0.2', 'status', 'why vm1']) {
      assert.match((await run(line)).stdout, /accepted/i, line);
    }
    assert.equal(await check(), 0);
    app.pass(DAY_MS / 2);
    await Promise.all([hv1.report(), hv2.report()]);
    assert.deepEqual(await states(), ['conflict', 'conflict', 1, 0]);
  });

  it("the summary drops the conflict as soon as the VM's record has the right MAC", async (t) => {
    const { admin, run } = await start(t);
    assert.equal((await run(`allocation edit 10.9.0.2 --mac ${macOf(LAPTOP)}`)).code, 0);
    const { critical_drift, address_conflicts } = await admin.summary({});
    assert.deepEqual([critical_drift, address_conflicts], [0, undefined]);
  });
});

describe('a conflict that no agent has seen', () => {
  /** vm1, vm2, and vm3 run on hv1, at 10.9.0.2 and the next addresses. */
  async function startWithoutAgents(t: TestContext) {
    const site = await startSite(t);
    const { admin } = site;
    for (const n of [1, 2, 3]) await admin.ip.allocate({ vm_id: `vm${n}`, host: 'hv1', mac: macOf(n) });
    const { secret } = await admin.tokens.create({ name: 'u', role: 'admin' });
    const run = (line: string) =>
      ippool(line.split(' '), { env: { IPPOOL_SERVER: site.url, IPPOOL_TOKEN: secret }, columns: 300 });
    const list = (ip: string) =>
      admin.reconcile({ host: 'hv2', complete: true, dry_run: false, live: [{ vm_id: 'birch', ip }] });
    return { ...site, run, list };
  }

  it('why names a conflict in a list for both VMs, until it ends', async (t) => {
    const { run, list, admin } = await startWithoutAgents(t);
    await list('10.9.0.2');
    for (const vm of ['vm1', 'birch']) {
      const { code, stdout } = await run(`why ${vm}`);
      assert.equal(code, 1);
      assert.match(stdout, /broken .*hv2 .*birch .*10\.9\.0\.2.*vm1/);
      assert.doesNotMatch(stdout, /no such VM/);
    }
    assert.equal((await run('why vm2')).code, 0);

    await list((await admin.ip.allocate({ vm_id: 'birch', host: 'hv2' })).ip);
    assert.equal((await run('why vm1')).code, 0);
  });

  it("why tells a host's token of its own VM's conflict, but nothing about the other host", async (t) => {
    const { list, clientWith, tokenOf } = await startWithoutAgents(t);
    await list('10.9.0.2');
    const { vms } = clientWith(await tokenOf('hv1'));
    const own = JSON.stringify(await vms.why('vm1'));
    assert.match(own, /address_conflict/);
    assert.doesNotMatch(own, /birch|hv2/);
    assert.doesNotMatch(JSON.stringify(await vms.why('birch')), /conflict|hv2/);
  });

  it('why names a conflict in a lease file for both VMs, and still mentions it once it is accepted', async (t) => {
    const { run, admin } = await startWithoutAgents(t);
    await observeLease(run, '10.9.0.2', macOf(2));
    for (const vm of ['vm1', 'vm2']) {
      assert.match((await run(`why ${vm}`)).stdout, /broken .*10\.9\.0\.2 is used by laptop/);
    }
    assert.match((await run('why vm3')).stdout, /^No problem in ippool's records\.\n/);

    const [{ drift }] = (await admin.summary()).address_conflicts;
    await run(`drift ignore ${drift} --reason failover --until 7d`);
    const { code, stdout } = await run('why vm1');
    assert.equal(code, 0);
    assert.match(stdout, /^Nothing is broken now\. Accepted/);
  });
});

describe('an unknown device at a free address', () => {
  for (const line of [
    'drift decline --kind in_use_but_free --apply',
    'allocate --ip 10.9.0.4 -n lan --hostname printer',
    'reservation add 10.9.0.4 -n lan --reason printer',
  ]) {
    it(`the alarm ends at once after ippool ${line}`, async (t) => {
      const { run, hv1, admin, drift } = await start(t);
      await hv1.see(seen(4, 8));
      await drift();
      assert.equal((await admin.summary({})).critical_drift, 2);
      const { code, stderr } = await run(line);
      assert.equal(code, 0, stderr);
      assert.equal((await admin.summary({})).critical_drift, 1);
    });
  }
});
