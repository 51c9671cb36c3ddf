// A host returns after it was declared dead, with a VM that the pool lacks, as it does after a recovery from an older backup.
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ServiceReconciler } from '../../../../src/features/hypervisors/agent/reconciler.ts';
import { newRecord } from '../../../../src/features/hypervisors/agent/record.ts';
import { StateFolder } from '../../../../src/features/hypervisors/agent/state-folder.ts';
import { DAY_MS } from '../../../../src/base/time-units.ts';
import { ippool } from '../../../cli/in-process.ts';
import { awaitHosts, startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

const RENUMBERED = /VM vm1 \(web1\) has lost the address 10\.9\.0\.2, .*and has 10\.9\.0\.3 instead/;

async function start(t: TestContext, cidr = '10.9.0.0/29') {
  const { app, url, admin, tokenOf, clientWith } = await startLan(t, { cidr });
  const warnings: string[] = [];
  const clock = { aheadMs: 0 };
  const log = { info: () => undefined, warn: (text: string) => void warnings.push(text) };
  const hostOf = async (name: string) => {
    const options = {
      token: await tokenOf(name),
      dnsmasqOf: withoutProcess,
      log,
      now: () => Date.now() + clock.aheadMs,
    };
    return new Hypervisor(t, name, url, options).start();
  };
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  await hv1.boot(1);
  const env = { IPPOOL_TOKEN: (await admin.tokens.create({ name: 'operator', role: 'admin' })).secret };
  const output = async (...words: string[]) => (await ippool([...words, '--server', url], { env })).stdout;
  const die = async () => {
    await hv1.stop();
    await admin.hosts.declareDead('hv1', { force: true });
  };
  const loseAddress = async () => {
    await die();
    await admin.vms.delete('vm1');
    assert.equal(await hv2.boot(2), '10.9.0.2');
  };
  /** The outputs of `status` and `why`, and the agents' logs. */
  const messages = async () => {
    await hv1.agent.reconciler.reconcile('vm1');
    await hv1.agent.reporter.report();
    return [await output('status'), await output('why', 'web1'), warnings.join('\n')];
  };
  return { app, admin, clientWith, hv1, hv2, clock, die, loseAddress, messages, output };
}

describe('a VM whose host returns after it was declared dead', () => {
  it("if a VM's address was given away while its host was declared dead, ippool warns for one day after the host returns", async (t) => {
    const { admin, hv1, clock, loseAddress, messages } = await start(t);
    await hv1.agent.vms.stopped('vm1');
    await loseAddress();
    await hv1.start();
    for (const text of await messages()) assert.match(text, /has lost the address 10\.9\.0\.2[^]*at its next start/);
    await hv1.reconnect();
    assert.equal(await hv1.boot(1), '10.9.0.3');
    for (const text of await messages()) assert.match(text, RENUMBERED);
    assert.equal((await admin.hosts.get('hv1')).in_step, true);
    clock.aheadMs = DAY_MS;
    for (const text of (await messages()).slice(0, 2)) assert.doesNotMatch(text, /has lost/);
  });

  it('ippool warns that a running guest may still use an address that now belongs to another VM, but hides the warning from limited tokens', async (t) => {
    const { admin, clientWith, hv1, clock, loseAddress, messages } = await start(t);
    await loseAddress();
    await hv1.start();
    await messages();
    clock.aheadMs = 2 * DAY_MS;
    for (const text of await messages()) assert.match(text, /10\.9\.0\.2.*may still use it[^]*Stop and start the VM/);
    const { secret } = await admin.tokens.create({ name: 'lan', role: 'viewer', networks: ['lan'] });
    assert.doesNotMatch(JSON.stringify(await clientWith(secret).vms.why('vm1')), /has lost/);
    await hv1.agent.vms.stopped('vm1');
    await hv1.boot(1);
    for (const text of await messages()) assert.match(text, RENUMBERED);
  });

  it("once a guest has stopped, the agent no longer warns that it may use another VM's address, even if the agent's state file is outdated", async (t) => {
    const { hv1, loseAddress, messages } = await start(t);
    await loseAddress();
    await hv1.start();
    await messages();
    await hv1.stop();
    const path = join(hv1.settings.state_dir, 'lost.json');
    const outdated = readFileSync(path);
    await hv1.start();
    assert.match((await messages())[0], /may still use it/);
    await hv1.agent.vms.stopped('vm1');
    await messages();
    await hv1.stop();
    writeFileSync(path, outdated);
    await hv1.start();
    assert.match((await messages())[0], /at its next start/);
  });

  it("if the agent's file of addresses that were taken from its VMs (lost.json) is corrupt, VMs still start, and the log advises deleting it", async (t) => {
    const { hv1, messages } = await start(t);
    await hv1.stop();
    writeFileSync(join(hv1.settings.state_dir, 'lost.json'), '{');
    await hv1.start();
    assert.equal(await hv1.boot(1), '10.9.0.2');
    assert.match((await messages())[2], /Ignoring \S+lost\.json: .* Delete the file/);
  });

  it("ippool warns that a VM's address was given to another VM, even if the VM starts before the agent has synchronized with the service", async (t) => {
    const { hv1, loseAddress, messages } = await start(t);
    await hv1.agent.vms.stopped('vm1');
    await loseAddress();
    t.mock.method(ServiceReconciler.prototype, 'reconcile', async () => undefined);
    await hv1.start();
    assert.equal(await hv1.boot(1), '10.9.0.3');
    for (const text of await messages()) assert.match(text, RENUMBERED);
  });

  it("if too many VMs have lost their addresses to list them all, the agent's report ends with a count of the remaining VMs", async (t) => {
    const { hv1 } = await start(t);
    const { records } = hv1.agent;
    const [entry] = records.find('vm1')!.dhcp;
    for (let number = 10; number < 35; number++) records.lost.add(newRecord(`vm${number}`), entry);
    const { guest_problems } = await hv1.agent.reporter.report();
    assert.match(guest_problems[19], /^Further VMs have lost addresses: 6\./);
  });

  it('if many running VMs have lost their addresses, status lists each once, and why explains each by its name', async (t) => {
    const { admin, hv1, hv2, die, output } = await start(t, '10.9.0.0/26');
    const numbers = Array.from({ length: 18 }, (_, index) => index + 1);
    for (const number of numbers) await hv1.boot(number);
    await die();
    for (const number of numbers) await admin.vms.delete(`vm${number}`);
    for (const number of numbers) await hv2.boot(number + 20);
    await hv1.start();
    await Promise.all(numbers.map((number) => hv1.agent.reconciler.reconcile(`vm${number}`)));
    const { problems } = await hv1.agent.reporter.report();
    assert.deepEqual(
      problems.map((text) => /^VM vm(\d+) .* has lost/.exec(text)?.[1]).sort(),
      numbers.map(String).sort(),
    );
    const { attention } = JSON.parse(await output('status', '--json'));
    assert.deepEqual(
      attention.map(({ kind, severity }) => `${severity} ${kind}`),
      numbers.map(() => 'error guest_problem'),
    );
    for (const name of ['web1', 'web18']) assert.match(await output('why', name), /broken +Allocation .* has lost/);
  });

  it('why fails for a running guest that has lost its address even if the VM has a new one, and status passes after a restart', async (t) => {
    const { admin, hv1, loseAddress, messages, output } = await start(t);
    await loseAddress();
    await admin.vms.set('vm1', {
      host: 'hv1',
      force: true,
      nics: [{ name: 'eth0', networks: ['lan'], mac: macOf(1) }],
    });
    await hv1.start();
    await messages();
    assert.match(await output('status', '--check'), /^error guest_problem: VM vm1 .* has lost/m);
    assert.equal((await admin.vms.why('vm1')).broken, 'allocation');
    await hv1.agent.vms.stopped('vm1');
    await hv1.boot(1);
    await messages();
    assert.equal(await output('status', '--check'), '');
  });

  it("the warning about a lost address does not hide the remedy for a dispute about the VM's new address", async (t) => {
    const { app, admin, hv1, hv2, die, loseAddress, messages } = await start(t);
    const nic = { name: 'eth0', networks: ['lan'], mac: macOf(1) };
    await loseAddress();
    await admin.vms.set('vm1', { host: 'hv1', force: true, nics: [nic] });
    await hv1.start();
    await messages();

    // A restored backup gives vm1 its old address, on another host.
    await die();
    await hv2.agent.vms.release('vm2');
    await admin.vms.delete('vm1');
    await admin.vms.set('vm1', { host: 'hv2', nics: [{ ...nic, ips: ['10.9.0.2'] }] });
    awaitHosts(app, 'hv1');
    await hv1.start();
    const [status] = await messages();
    assert.match(status, /has lost the address 10\.9\.0\.2/);
    assert.match(status, /VM vm1 has 10\.9\.0\.3 .* release 10\.9\.0\.2/);
  });

  for (const fate of ['is still free', 'has moved with it']) {
    it(`when a host that was declared dead returns, ippool does not warn that its VM has lost an address if the address ${fate}`, async (t) => {
      const { admin, hv1, hv2, die, messages } = await start(t);
      await hv1.agent.vms.stopped('vm1');
      await die();
      await (fate === 'is still free' ? admin.vms.delete('vm1') : hv2.boot(1));
      await hv1.start();
      for (const text of await messages()) assert.doesNotMatch(text, /has lost/);
    });
  }
});

it('the agent reads version 2 of lost.json, its list of VMs that have lost an address', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-lost-'));
  t.after(() => rmSync(dir, { recursive: true }));
  copyFileSync(new URL('fixture-v2-lost/lost.json', import.meta.url), join(dir, 'lost.json'));
  const folder = await StateFolder.open(dir, { info: assert.fail, warn: assert.fail });
  const lost = folder.readLost();
  folder.close();
  const place = { vrf: 'default', ip: '10.9.0.2', mac: '52:54:00:00:00:01' };
  assert.deepEqual(lost, [
    { id: 'vm1', hostname: 'web1', ...place, at: 1798700000000, isInUse: true, replacement: '10.9.0.3' },
  ]);
});
