import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../../../src/client/client.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { TIME_LIMITS } from '../../../../src/base/timing/time-limits.ts';
import { LIMIT_MS, timeScaleEnv } from '../../../support/limit.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../../support/programs/etcd.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { eventually, until } from '../../../support/until.ts';
import { machineOf, macOf, nicOf, startSite } from './site.ts';

/** Less than usual, because a test outlasts the limits. */
const SCALE = 5;
const GROUP = { hosts: ['hv1', 'hv2'], vms: ['vm1'] };

/** vm1 runs on hv1. hv2 starts it through another node, and etcd stalls. hv1 answers `answerMs` after the stall. */
async function startDuringStall(t: TestContext, stallMs: number, answerMs: number) {
  const etcd = await startEtcd();
  const nodes: Server[] = [];
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
    await etcd.stop();
  });
  for (const id of 'ab') {
    nodes.push(await startServer({ args: ['--etcd', etcd.endpoints[0], '--node-id', id], env: timeScaleEnv(SCALE) }));
  }
  const [a, b] = nodes.map(({ url }) => new Client({ server: url, timeout: LIMIT_MS }));
  const hv1 = a.hosts.as(machineOf(1));
  const hv2 = b.hosts.as(machineOf(2));
  const bindings = [{ networks: ['lan'] }];
  const start = { reason: 'start', nics: [nicOf(1)] };
  const holds = async () => (await hv1.getVm('hv1', 'vm1')).held.map(({ id }) => id);
  await a.networks.add({ name: 'lan', cidr: '10.9.0.0/24', unique_mac: true });
  await hv1.report('hv1', { bindings });
  await hv2.report('hv2', { bindings });
  await hv1.declareVm('hv1', 'vm1', start);
  await a.fencedGroups.set('ha', GROUP);

  const refusal = hv2.declareVm('hv2', 'vm1', start).then(
    () => 'none',
    ({ code }) => code,
  );
  const hold = await until('hv1 is asked', async () => (await holds())[0]);
  await etcd.members[0].kill('SIGSTOP');
  await sleep(stallMs);
  await etcd.members[0].kill('SIGCONT');
  await sleep(answerMs);
  await eventually(() => hv1.report('hv1', { bindings, confirmed: [hold] }));
  return { refusal: await refusal, host: (await eventually(() => b.vms.get('vm1'))).host };
}

describe('a living host in a fenced group', () => {
  const skip = missingEtcd();

  it(
    'a live host in a high-availability group keeps its VM if the store stalls while another host tries to start the VM',
    { skip },
    async (t) => {
      const { refusal, host } = await startDuringStall(t, SCALE * TIME_LIMITS.takeoverMs + 300, 500);
      assert.deepEqual([refusal, host], ['store_unavailable', 'hv1']);
    },
  );

  it(
    'when timeouts are raised for a slow store, a host has longer to prove that it is alive before its VM fails over to another host',
    { skip },
    async (t) => {
      const { refusal, host } = await startDuringStall(t, 1000, TIME_LIMITS.takeoverMs + 500);
      assert.deepEqual([refusal, host], ['host_mismatch', 'hv1']);
    },
  );

  it('a host has longer to answer while writes are slow, because its answer may be waiting on another node', async (t) => {
    const store = new MemoryStore();
    const { app, admin, register } = await startSite(t, { store });
    const hv1 = await register(1);
    const hv2 = await register(2);
    await hv1.declare(1);
    await admin.fencedGroups.set('ha', GROUP);
    const commit = store.commit.bind(store);
    t.mock.method(store, 'commit').mock.mockImplementationOnce((events) => (app.pass(1000), commit(events)));
    // Each poll catches up once. The answer comes just after the polls of a healthy store have ended.
    const beforeQuestion = app.feed.position;
    let polls = 0;
    t.mock.method(store, 'barrier', async () => {
      if (app.feed.position !== beforeQuestion && ++polls === TIME_LIMITS.takeoverMs / 200 + 3) await hv1.confirm(1);
    });
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch' });
  });

  it('a host in a high-availability group keeps its VM if it proves that it is alive, even if the ippool node sees the proof late', async (t) => {
    const store = new MemoryStore();
    const { app, admin, register } = await startSite(t, { store });
    const hv1 = await register(1);
    const hv2 = await register(2);
    await hv1.declare(1);
    await admin.fencedGroups.set('ha', GROUP);
    const beforeQuestion = app.feed.position;
    const barrier = t.mock.method(store, 'barrier', async () => {
      if (app.feed.position === beforeQuestion) return;
      barrier.mock.restore();
      await hv1.confirm(1);
    });
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch' });
    assert.equal((await admin.vms.get('vm1')).host, 'hv1');
  });

  it('a host whose agent has just restarted keeps its VM until the agent reports that the guest has stopped', async (t) => {
    const { app, admin, register } = await startSite(t);
    const hv1 = await register(1);
    const hv2 = await register(2);
    const [{ vrf, ip }] = (await hv1.declare(1)).dhcp;
    await admin.fencedGroups.set('ha', GROUP);
    // After a recent start, the service would wait for a report anyway.
    app.pass(10_000);
    const answer = async () => {
      const hold = await until('hv1 is asked', async () => (await hv1.held(1))[0]);
      await hv1.report({ confirmed: [hold], reports_guests: true });
    };
    await Promise.all([assert.rejects(hv2.declare(1), { code: 'host_mismatch' }), answer()]);

    const addresses = [{ vrf, ip, mac: macOf(1), guest: 'stopped' as const }];
    const reportGuests = () => hv1.client.hosts.as(machineOf(1)).reportGuests('hv1', { addresses });
    await Promise.all([hv2.declare(1), answer().then(reportGuests)]);
    assert.equal((await admin.vms.get('vm1')).host, 'hv2');
  });

  /** Starts vm1 on `starter`. When `holder` is asked, it answers that it keeps its hold for the reason `by`. */
  async function startWhileKept(starter, holder, by) {
    const [before] = await holder.held(1);
    const answer = async () => {
      const id = await until('the host is asked', async () => (await holder.held(1)).find((each) => each !== before));
      await holder.report({ kept: [{ id, by }], reports_guests: true });
    };
    await Promise.all([starter.declare(1), answer()]);
  }

  /** vm1 has started on hv1 and then on hv2, and has been deleted. Both hosts still have a hold. */
  async function deleteAfterMove(t: TestContext, hosts: string[], nics = [nicOf(1)]) {
    const { app, admin, register } = await startSite(t);
    const hv1 = await register(1);
    const hv2 = await register(2);
    const hv3 = await register(3);
    await hv1.declare(1, { nics });
    app.pass(10_000);
    await hv2.declare(1, { nics, force: true });
    await admin.fencedGroups.set('ha', { ...GROUP, hosts });
    await admin.vms.delete('vm1');
    return { app, admin, hv1, hv2, hv3 };
  }

  it('a host that cannot check its hold does not block a deleted VM that has started elsewhere since', async (t) => {
    const { admin, hv1, hv2 } = await deleteAfterMove(t, GROUP.hosts);
    await startWhileKept(hv2, hv1, 'unchecked');
    assert.equal((await admin.vms.get('vm1')).host, 'hv2');
  });

  it('a host outside the group does not block a deleted VM that has started elsewhere since', async (t) => {
    const { admin, hv3 } = await deleteAfterMove(t, ['hv2', 'hv3']);
    // hv2 is asked, which renews the hold that it shares with hv1, and stays silent.
    await hv3.declare(1);
    assert.equal((await admin.vms.get('vm1')).host, 'hv3');
  });

  it('a host that still runs a deleted VM is asked and blocks it, even if the VM has started elsewhere since', async (t) => {
    const { hv1, hv2 } = await deleteAfterMove(t, GROUP.hosts);
    await assert.rejects(startWhileKept(hv2, hv1, 'running'), { code: 'host_mismatch' });
  });

  for (const by of ['running', 'migration']) {
    it(`a host that reports no guests blocks a deleted VM while it keeps its hold as "${by}"`, async (t) => {
      const { hv1, hv2 } = await deleteAfterMove(t, GROUP.hosts);
      await hv2.confirm(1);
      const [before] = await hv1.held(1);
      const answer = async () => {
        const id = await until('hv1 is asked', async () => (await hv1.held(1)).find((each) => each !== before));
        await hv1.report({ kept: [{ id, by }] });
      };
      await Promise.all([assert.rejects(hv2.declare(1), /still running on host hv1/), answer()]);
    });
  }

  it('a deleted VM starts if its guest stops just after its former host has been asked', async (t) => {
    const { admin, hv1, hv2 } = await deleteAfterMove(t, GROUP.hosts);
    await hv2.confirm(1);
    const [before] = await hv1.held(1);
    const stop = async () => {
      const id = await until('hv1 is asked', async () => (await hv1.held(1)).find((each) => each !== before));
      await hv1.report({ kept: [{ id, by: 'running' }], reports_guests: true });
      // Long enough for the service to see the first answer.
      await sleep(300);
      await hv1.report({ confirmed: [id], reports_guests: true });
    };
    await Promise.all([hv2.declare(1), stop()]);
    assert.equal((await admin.vms.get('vm1')).host, 'hv2');
  });

  it('a host that keeps one hold for a snapshot, and cannot check another, does not block a VM that has left it', async (t) => {
    const nics = [nicOf(1), nicOf(2)];
    const { admin, hv1, hv2 } = await deleteAfterMove(t, GROUP.hosts, nics);
    await hv2.confirm(1);
    const before = await hv1.held(1);
    const answer = async () => {
      const asked = await until('hv1 is asked', async () => (await hv1.held(1)).find((id) => !before.includes(id)));
      const kept = (await hv1.held(1)).map((id) => ({ id, by: id === asked ? 'snapshot' : 'unchecked' }));
      await hv1.report({ kept, reports_guests: true });
    };
    await Promise.all([hv2.declare(1, { nics }), answer()]);
    assert.equal((await admin.vms.get('vm1')).host, 'hv2');
  });

  it('a host blocks a deleted VM that it has started again while it was being asked', async (t) => {
    const { app, admin, hv1, hv2 } = await deleteAfterMove(t, GROUP.hosts);
    await hv2.confirm(1);
    const [before] = await hv1.held(1);
    const startAgain = async () => {
      await until('hv1 is asked', async () => (await hv1.held(1)).find((each) => each !== before));
      app.pass(1000);
      await hv1.declare(1);
      await admin.vms.delete('vm1');
      await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'unchecked' })), reports_guests: true });
    };
    await Promise.all([assert.rejects(hv2.declare(1), { code: 'host_mismatch' }), startAgain()]);
  });

  it('a host that cannot check its hold blocks a deleted VM that has last started there', async (t) => {
    const { admin, register } = await startSite(t);
    const hv1 = await register(1);
    const hv2 = await register(2);
    await hv1.declare(1);
    await admin.fencedGroups.set('ha', GROUP);
    await admin.vms.delete('vm1');

    await assert.rejects(startWhileKept(hv2, hv1, 'unchecked'), { code: 'host_mismatch' });
  });
});
