import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { GuestReporter } from '../../../../../src/features/hypervisors/agent/guests/guest-reporter.ts';

/** A reporter with stopped VMs. A round takes 10 s by default, and resolves with the reports that it has sent. */
function startReporter(t: TestContext, count: number) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const entryOf = (n: number) => ({ vrf: 'default', ip: `10.9.${n >> 8}.${n & 255}`, mac: '52:54:00:00:00:01' });
  const all = Array.from({ length: count }, (_, n) => ({ id: `vm${n}`, state: 'stopped', dhcp: [entryOf(n)] }));
  const reports = [];
  const service = { isDown: false, isHung: false, calls: 0 };
  const records = { all, changes: 0 };
  const expiries = [];
  const segment = { binding: {}, faults: [], includes: () => false, expiries: () => expiries };
  const book = { segments: [segment], userOf: () => undefined };
  const reporter = new GuestReporter({
    hosts: {
      reportGuests: async (_, report) => {
        service.calls++;
        if (service.isDown) throw new Error('down');
        if (service.isHung) await new Promise(() => undefined);
        reports.push(report);
      },
    },
    book,
    records,
    running: { confirmed: () => undefined },
    ports: () => [],
    log: { info: () => undefined, warn: () => undefined },
    now: () => Date.now(),
  });
  void reporter.run(() => true, t.signal);
  const round = async (ms = 10_000) => {
    t.mock.timers.tick(ms);
    await nextTurn();
    return reports.splice(0);
  };
  return { reporter, book, records, expiries, service, round };
}

describe('the reports about guests', () => {
  it('an agent reports the state of thousands of guests in small batches, and afterwards only the changes', async (t) => {
    const { records, expiries, round } = startReporter(t, 3000);
    const sizes = async () => (await round()).map(({ addresses }) => addresses.length);
    assert.deepEqual(await sizes(), Array(15).fill(200));
    assert.deepEqual(await sizes(), []);
    records.all[7].state = 'running';
    records.changes++;
    assert.deepEqual(await sizes(), [1]);
    expiries.push(['default 10.9.0.7', '100']);
    assert.deepEqual(await sizes(), [1]);
  });

  it("an agent reports a guest's state within 2 seconds of its start, even on a host with 5,000 VMs", async (t) => {
    const { records, round } = startReporter(t, 5000);
    await round();
    records.all[7].state = 'running';
    records.changes++;
    const sent = (await round(2000)).flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
    assert.deepEqual(sent, ['10.9.0.7']);
  });

  it('an agent can report a repaired dnsmasq without waiting for a round, and sends nothing while the fault lasts', async (t) => {
    const { reporter, book, service, round } = startReporter(t, 1);
    book.segments[0].faults = [{ subjects: ['10.9.0.0/16'], text: 'dnsmasq is not running' }];
    await round();
    await reporter.reportRepairs();
    assert.equal(service.calls, 1);
    book.segments[0].faults = [];
    await reporter.reportRepairs();
    assert.deepEqual(await round(0), [{ addresses: [], faults: [], refusals: [] }]);
  });

  it('an agent waits 5 s at most for the service to accept the report of a repair', async (t) => {
    const { reporter, book, service, round } = startReporter(t, 1);
    book.segments[0].faults = [{ subjects: ['10.9.0.0/16'], text: 'dnsmasq is not running' }];
    await round();
    book.segments[0].faults = [];
    service.isHung = true;
    let hasEnded = false;
    void reporter.reportRepairs().then(() => (hasEnded = true));
    await round(4999);
    assert.equal(hasEnded, false);
    await round(1);
    assert.equal(hasEnded, true);
  });

  it('an agent sends its guest status reports less often while the service is down', async (t) => {
    const { service, round } = startReporter(t, 1);
    service.isDown = true;
    for (let count = 0; count < 60; count++) await round();
    assert.ok(service.calls >= 10 && service.calls < 30, `${service.calls} calls`);
  });

  it("an agent reports which addresses are served by the router's DHCP server", async (t) => {
    const { book, records, round } = startReporter(t, 1);
    book.userOf = () => ({ ...records.all[0], view: { vm: { nics: [] } } });
    Object.assign(book.segments[0], { isLeftToRouter: () => true, nameFaultAt: () => undefined });
    const sent = async () => (await round()).map(({ addresses: [{ guest, external }] }) => [guest, external]);
    assert.deepEqual(await sent(), [['stopped', true]]);
  });

  it('if an agent refuses a VM start while the service is down, it reports the refusal when the service returns', async (t) => {
    const { reporter, service, round } = startReporter(t, 0);
    service.isDown = true;
    reporter.refused({ id: 'vm1', nics: [] }, 'No service');
    await round();
    assert.equal(reporter.isWorking, false);
    service.isDown = false;
    assert.deepEqual((await round())[0].refusals, [{ vm_id: 'vm1', macs: [], text: 'No service', age: 20 }]);
    assert.deepEqual([reporter.isWorking, await round()], [true, []]);
  });
});
