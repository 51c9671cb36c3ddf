import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Segment, type SegmentDnsmasq } from '../../../../src/features/hypervisors/agent/segment.ts';
import type { DhcpEntry } from '../../../../src/api/schemas/hosts.ts';
import { isStarting } from '../../../../src/api/values/host-problems.ts';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

const ENTRY = { ip: '10.1.0.2', network: '10.1.0.0/24' } as DhcpEntry;

function booting(t: TestContext, problem?: string) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const sync = () => Promise.resolve(problem);
  const whyUnreached = (cidr: string) => `no address in ${cidr}`;
  const dnsmasq = {
    conflicts: [],
    unwritten: [],
    listeners: { unreached: [ENTRY.network], withoutDns: [], whyUnreached },
    isServing: true,
    sync,
    close: sync,
  };
  const warnings: string[] = [];
  const log = { info: () => undefined, warn: (text: string) => warnings.push(text) };
  const segment = new Segment({ dnsmasq: '/dnsmasq' }, dnsmasq as unknown as SegmentDnsmasq, log);
  t.after(() => segment.keeper.close());
  const pass = async (seconds: number) => {
    for (let ms = 0; ms < seconds * 1000; ms += 250) t.mock.timers.tick(await nextTurn(250));
  };
  return { segment, dnsmasq, warnings, pass };
}

describe('a segment after a boot', () => {
  it('just after a host has booted, the agent delays a VM start briefly until the bridge has an IP address', async (t) => {
    const { segment, dnsmasq, pass } = booting(t);
    const early = segment.confirm([ENTRY]);
    await pass(6);
    const late = segment.confirm([ENTRY]);
    await pass(6);
    dnsmasq.listeners.unreached = [];
    await pass(1);
    assert.equal((await early).text, 'no address in 10.1.0.0/24');
    assert.equal((await early).isTransient, true);
    assert.equal(await late, undefined);
  });

  it('a VM starts if dnsmasq has begun to listen during its wait, but is too slow to answer within it', async (t) => {
    const { segment, dnsmasq, pass } = booting(t);
    const start = segment.confirm([ENTRY]);
    await pass(1);
    const answer = new Promise((resolve) => setTimeout(resolve, 12_000)).then(
      () => void (dnsmasq.listeners.unreached = []),
    );
    dnsmasq.sync = () => answer;
    await pass(14);
    assert.equal(await start, undefined);
  });

  it('a start in a network that dnsmasq does not reach gets its answer before the hook gives up', async (t) => {
    const { segment, dnsmasq, pass } = booting(t);
    let ms = 15_000;
    dnsmasq.sync = () => new Promise((resolve) => setTimeout(resolve, ms));
    const start = segment.confirm([ENTRY]);
    await pass(16);
    ms = 90_000;
    await pass(42);
    assert.deepEqual(await Promise.race([start, nextTurn()]), { text: 'no address in 10.1.0.0/24', isTransient: true });
  });

  for (const [fault, state] of Object.entries({
    'the files are stale': { isBehind: true },
    "the NIC's file could not be written": { unwritten: [ENTRY.ip] },
    "the NIC's MAC has a conflict": { conflicts: [{ displaced: [ENTRY.ip], text: 'conflict' }] },
  })) {
    it(`a missing dnsmasq is more than a delay if ${fault}`, async (t) => {
      const { segment, dnsmasq } = booting(t, 'not running');
      dnsmasq.isServing = false;
      assert.equal((await segment.confirm([ENTRY])).isTransient, true);
      Object.assign(dnsmasq, state);
      assert.equal((await segment.confirm([ENTRY])).isTransient, false);
    });
  }

  it('while dnsmasq is not running, a known VM starts with a warning, but a new or incoming one does not', async (t) => {
    const { url, tokenOf } = await startLan(t);
    const hv1 = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
    const hv2 = await new Hypervisor(t, 'hv2', url, { token: await tokenOf('hv2') }).start();
    assert.match((await hv1.agent.starts.start(hv1.vm(1))).failure, /dnsmasq is not running/);

    await hv1.cutOff();
    const { failure, warning } = await hv1.agent.starts.start(hv1.vm(1));
    assert.equal(failure, undefined);
    assert.match(warning, /gets its lease only when dnsmasq answers: dnsmasq is not running/);

    // libvirt asks twice, and the target has the VM's addresses after the first call.
    await hv2.agent.starts.receive(hv2.vm(1));
    assert.match((await hv2.agent.starts.receive(hv2.vm(1))).failure, /dnsmasq is not running/);
  });

  it('after a host has booted, the agent waits two minutes before it warns that dnsmasq is not running', async (t) => {
    const { segment, warnings, pass } = booting(t, 'not running');
    await segment.keeper.start();
    await pass(119);
    assert.deepEqual(warnings, []);
    await pass(2);
    assert.deepEqual(warnings, ['not running']);
  });

  it('a request for the status notices a dnsmasq that has started since the last sync', async (t) => {
    const { segment, dnsmasq } = booting(t, 'not running');
    await segment.keeper.start();
    Object.assign(dnsmasq, { sync: () => Promise.resolve(undefined), listeners: { unreached: [] } });
    await segment.recheck();
    assert.deepEqual(segment.problems, []);
  });

  it('the agent reports its host as starting until dnsmasq has been missing for two minutes', async (t) => {
    const { segment, pass } = booting(t, 'not running');
    await segment.keeper.start();
    await pass(119);
    assert.match(segment.reportedProblems[0].text, /^not running/);
    assert.ok(isStarting(segment.reportedProblems));
    assert.ok(!isStarting([...segment.reportedProblems, { kind: 'other' }]));
    await pass(2);
    assert.ok(!isStarting(segment.reportedProblems));
  });
});
